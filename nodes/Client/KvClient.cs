using System.Collections.Concurrent;
using System.Text;
using Testbed.Operations;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Client;

/// <summary>
/// Drives a client core with operations submitted from any thread, frames from one stream per node, and timer ticks.
/// See <see cref="OwnerLoop"/> for the threading model. External submissions are handed to the loop's dedicated thread,
/// so that a load generator is never delayed by processing responses.
/// </summary>
internal sealed class KvClient : OwnerLoop, IKvClient, IClientOutput, ILinkOwner
{
    private const int FramesPerBatch = 64;
    private const int SubmissionsPerBatch = 1024;

    // Once this many operations are queued, start them before handling more responses, so that nodes do not sit idle.
    private const int MaxWaiting = 64;
    private const long OutgoingLimitBytes = 256L * 1024 * 1024;

    // The dedicated thread ticks when the core's next timer is due, clamped to this range.
    private const long ShortestRestMicros = 1_000;
    private const long LongestRestMicros = 1_000_000;

    private readonly IClientCore _core;
    private readonly TimeProvider _time;
    private readonly FrameBuffers _pool = new();
    private readonly ByteCounters _network = new();
    private readonly ByteCounters _traffic = new();
    private readonly KvClientOptions _options;
    private readonly LinkSettings _linkSettings;

    // Guarded by its own lock. Grows as nodes are added to the cluster, up to Limits.Nodes.
    private readonly List<Task> _links = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<Input> _inbox = new();
    private readonly ConcurrentQueue<KvOperation> _submitted = new();

    // The fields below are accessed only by the thread that runs the event loop.
    private readonly Queue<KvOperation> _waiting = new();
    private readonly KvOperation?[] _slots;
    private readonly Stack<int> _freeSlots;
    private readonly SendWindow _window;
    private readonly Outbox?[] _outboxes;
    private readonly List<Outbox> _dirty = [];
    private byte[] _scratch = new byte[4096];
    private Outbox? _writing;

    // The sender of the last handled frame. Null for ECC without a gateway, where a result comes from several nodes.
    private int? _answering;
    private long _batchMicros;
    private long _framesReceived;
    private long _refused;
    private bool _closed;

    private int _disposed;
    private volatile string? _fault;
    private IReadOnlyDictionary<string, long> _counters = new Dictionary<string, long>();

    public KvClient(KvClientOptions options, IClientCore core, TimeProvider time)
        : base("testbed client", time)
    {
        _core = core;
        _time = time;
        _slots = new KvOperation?[options.MaxInFlight];
        _freeSlots = new Stack<int>(Enumerable.Range(0, options.MaxInFlight).Reverse());
        _window = new SendWindow(options.MaxInFlight);
        _outboxes = new Outbox?[Limits.Nodes];
        _options = options;
        _linkSettings = new LinkSettings
        {
            Pool = _pool,
            Network = _network,
            Traffic = _traffic,
            OutgoingLimitBytes = OutgoingLimitBytes,
            Seed = options.Seed,
            Certificate = SharedCertificate.Load(options.Certificates),
            UsesGrpc = options.UsesGrpc,
            Distances = new NodeDistances(options.NodeRoundTrips),
        };
        StartThread();
        for (var node = 0; node < options.Nodes.Count; node++)
        {
            Open(node, options.Nodes[node]);
        }
    }

    public string? Fault => _fault;

    protected override bool HasInput => !_inbox.IsEmpty || !_submitted.IsEmpty || _waiting.Count > 0;

    /// <summary>False for ECC without a gateway, whose requests are rounds of messages to several nodes.</summary>
    private bool AsksOneNode => _options.DataElements == 0 || _options.PinnedNode is not null;

    public IEnumerable<Type> PrepareForFaults()
    {
        CodecWarmUp.Run(_options);
        return [GetType(), _core.GetType(), .. typeof(Outbox).Assembly.GetTypes()];
    }

    public void Submit(KvOperation operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        operation.DeadlineMicros = NowMicros() + operation.TimeoutMicros;
        operation.Sends = 0;
        operation.WasShed = false;
        if (IsOwner)
        {
            // Called from a completion callback on the event loop's thread, so no synchronization is needed.
            _waiting.Enqueue(operation);
            return;
        }

        _submitted.Enqueue(operation);
        if (Volatile.Read(ref _disposed) != 0)
        {
            // The client's thread is stopping or has stopped, so fail the remaining operations on this thread.
            RunHere();
            return;
        }

        Wake();
    }

    public IReadOnlyDictionary<string, long> Counters()
    {
        if (Volatile.Read(ref _disposed) == 0 && !IsOwner)
        {
            var done = new ManualResetEventSlim();
            _inbox.Enqueue(new Input(InputKind.Report, null, default, null, done));
            Wake();
            done.Wait(TimeSpan.FromSeconds(30));
        }

        return _counters;
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _stop.CancelAsync();
        Task[] links;
        lock (_links)
        {
            links = [.. _links];
        }

        await Task.WhenAll(links);

        // A link whose node has just closed it ends on the socket event thread, where the caller must not continue.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        StopThread();
        _inbox.Enqueue(new Input(InputKind.Close, null, default, null, null));
        while (HasInput)
        {
            RunHere();
        }

        _stop.Dispose();
    }

    void ILinkOwner.LinkUp(StreamLink link, Outbox outbox) =>
        Bring(new Input(InputKind.LinkUp, link, default, outbox, null));

    void ILinkOwner.LinkDown(StreamLink link, string reason) =>
        Bring(new Input(InputKind.LinkDown, link, default, null, null));

    void ILinkOwner.Received(StreamLink link, ReadOnlyMemory<byte> frame) =>
        Bring(new Input(InputKind.Frame, link, frame, null, null));

    void IClientOutput.Node(NodeId node, ReadOnlySpan<byte> address) =>
        Open(node.Index, Encoding.ASCII.GetString(address));

    Span<byte> IClientOutput.Begin(NodeId to, int maxBytes)
    {
        _writing = _outboxes[to.Index];
        if (_writing is null)
        {
            if (_scratch.Length < maxBytes)
            {
                _scratch = new byte[maxBytes];
            }

            return _scratch.AsSpan(0, maxBytes);
        }

        if (!_writing.IsDirty)
        {
            _writing.IsDirty = true;
            _dirty.Add(_writing);
        }

        return _writing.Begin(maxBytes, held: false);
    }

    void IClientOutput.End(int writtenBytes) => _writing?.End(writtenBytes);

    void IClientOutput.Complete(int slot, in ClientResult result)
    {
        var operation = _slots[slot]
            ?? throw new InvariantViolation("the client completed the same operation twice");
        _slots[slot] = null;
        _freeSlots.Push(slot);
        _window.Leave(operation, result.Outcome, _batchMicros);
        operation.Sends = AsksOneNode ? result.Rounds : result.Sends;
        End(operation, result);
    }

    protected override void RunBatch()
    {
        _batchMicros = NowMicros();
        if (!_closed)
        {
            _core.Tick(new CoreTime(_batchMicros, LoopClock.WallMicros(_time)), this);
        }

        for (var inputs = 0; inputs < FramesPerBatch && (inputs == 0 || _waiting.Count < MaxWaiting)
            && _inbox.TryDequeue(out var input); inputs++)
        {
            Handle(input);
        }

        for (var begun = 0; begun < SubmissionsPerBatch
            && (_waiting.TryDequeue(out var operation) || _submitted.TryDequeue(out operation)); begun++)
        {
            Begin(operation);
        }

        if (!_closed && _window.HeldCount > 0)
        {
            ServeHeld();
        }

        foreach (var outbox in _dirty)
        {
            outbox.IsDirty = false;
            outbox.Publish();
        }

        _dirty.Clear();
        var dueMicros = _closed ? long.MaxValue : Math.Min(_core.DueMicros, _window.DueMicros);
        TickAt(_batchMicros + Math.Clamp(dueMicros - _batchMicros, ShortestRestMicros, LongestRestMicros));
    }

    // On an unexpected exception, close the client instead of crashing the process, which may be a user's test runner.
    // The protocol core is not called again, and its output from this batch is discarded.
    protected override bool Survives(Exception fault)
    {
        var where = fault.StackTrace?.Split('\n')[0].Trim();
        _fault ??= $"internal client error: {fault.Message.ReplaceLineEndings(" ")} ({where})";
        _closed = true;
        _dirty.Clear();
        _inbox.Enqueue(new Input(InputKind.Close, null, default, null, null));
        return true;
    }

    private void Open(int node, string address)
    {
        lock (_links)
        {
            // An operator may have added a member with an invalid address.
            if (_stop.IsCancellationRequested
                || !Uri.IsWellFormedUriString("http://" + address, UriKind.Absolute))
            {
                return;
            }

            var link = new StreamLink(this, _linkSettings, address, Hello(_options, node));
            _links.Add(Task.Run(() => link.RunAsync(_stop.Token)));
        }
    }

    private static FrameHello Hello(KvClientOptions options, int node) => new(
        FrameHello.CurrentVersion, options.Strategy,
        (byte)(options.Founders > 0 ? options.Founders : options.Nodes.Count),
        (byte)options.DataElements, EndpointKind.Client, default,
        new NodeId((byte)node));

    private void Bring(Input input)
    {
        _inbox.Enqueue(input);
        RunHere();
    }

    private void Handle(in Input input)
    {
        switch (input.Kind)
        {
            case InputKind.LinkUp or InputKind.LinkDown when _closed:
                break;
            case InputKind.Frame:
                HandleFrame(input.Link!, input.Frame);
                break;
            case InputKind.LinkUp:
                _outboxes[input.Link!.Target.Index] = input.Outbox;
                _core.LinkUp(input.Link.Target, this);
                break;
            case InputKind.LinkDown:
                _outboxes[input.Link!.Target.Index] = null;
                _core.LinkDown(input.Link.Target, this);
                break;
            case InputKind.Report:
                Report();
                input.Done!.Set();
                break;
            default:
                Close();
                break;
        }
    }

    private void HandleFrame(StreamLink link, ReadOnlyMemory<byte> frame)
    {
        _framesReceived++;
        _answering = AsksOneNode ? link.Target.Index : null;
        link.Unhandled.Leave(frame.Length);
        var messages = new FrameReader(frame);
        while (!_closed && messages.TryNext(out var message))
        {
            if (!_core.Receive(link.Target, message, this))
            {
                link.Drop();
                break;
            }
        }
    }

    private void Begin(KvOperation operation)
    {
        if (Refusal(operation) is { } refusal)
        {
            Fail(operation, refusal);
        }
        else if (_window.TryEnter(operation, _batchMicros))
        {
            Send(operation);
        }
    }

    private void ServeHeld()
    {
        foreach (var operation in _window.TakeRefused(_batchMicros))
        {
            _refused++;

            // An operation is held until its deadline only if the cluster has stopped answering.
            operation.WasShed = _batchMicros < operation.DeadlineMicros;
            Fail(operation, "not sent, because too many earlier requests were unanswered");
        }

        while (_window.TryRelease(_batchMicros, out var operation))
        {
            Send(operation);
        }
    }

    private void Fail(KvOperation operation, string reason) =>
        End(operation, new ClientResult { Outcome = Outcome.Failed, Reason = reason });

    private void Send(KvOperation operation)
    {
        var slot = _freeSlots.Pop();
        _slots[slot] = operation;
        _core.Submit(slot, new ClientOperation((KvKind)operation.Kind, operation.Key, operation.Value,
            operation.ScanLimit, operation.DeadlineMicros)
        {
            ExpectsValue = operation.ExpectsValue,
            Expected = operation.Expected,
            SparesBusyNodes = operation.IsWorkload,
            BorrowsValue = !operation.RetainsResult,
        }, this);
    }

    private string? Refusal(KvOperation operation) => operation switch
    {
        _ when _closed => "client closed",
        _ when _freeSlots.Count == _window.HeldCount => "client full",
        { Kind: RequestKind.Transaction } => "transactions are not supported",
        { Key.Length: > Limits.KeyBytes } => "key too long",
        { Key.Length: 0, Kind: not RequestKind.Scan } => "key empty",
        { Value.Length: > Limits.ValueBytes } => "value too large",
        { Kind: RequestKind.CompareAndSet }
            when operation.Expected.Length > Limits.ValueBytes - operation.Value.Length => "values too large",
        { Kind: RequestKind.Scan, ScanLimit: < 1 or > Limits.ScanKeys } => "scan limit out of range",
        _ => null,
    };

    private void End(KvOperation operation, in ClientResult result)
    {
        operation.Outcome = result.Outcome;
        operation.Result = result.Value;
        operation.Entries = result.Entries;
        operation.Reason = result.Reason;
        operation.Node = result.Outcome is Outcome.Failed or Outcome.Unknown ? _options.PinnedNode : _answering;
        operation.Rounds = result.Rounds;
        operation.Degraded = result.Degraded;
        operation.OnCompleted();
    }

    // Outstanding writes may have reached a node, so their outcome is unknown. Reads have no effect, so they fail.
    private void Close()
    {
        _closed = true;
        foreach (var held in _window.TakeAll())
        {
            Fail(held, "client closed");
        }

        for (var slot = 0; slot < _slots.Length; slot++)
        {
            if (_slots[slot] is not { } operation)
            {
                continue;
            }

            _slots[slot] = null;
            _freeSlots.Push(slot);
            End(operation, new ClientResult
            {
                Outcome = operation.IsRead ? Outcome.Failed : Outcome.Unknown,
                Reason = "client closed",
            });
        }
    }

    private void Report()
    {
        var sink = new CounterSink();
        sink.Counter("network_rx_bytes", _network.Received);
        sink.Counter("network_tx_bytes", _network.Sent);
        sink.Counter("frames_rx", _framesReceived);
        sink.Counter("frames_rx_bytes", _traffic.Received);
        sink.Counter("frames_tx_bytes", _traffic.Sent);
        sink.Gauge("outstanding", _slots.Length - _freeSlots.Count + _window.HeldCount);
        sink.Counter(ClientCounterNames.Refused, _refused);
        sink.Counter(ClientCounterNames.Connections, _network.Connections);
        if (_fault is null)
        {
            _core.Report(sink);
        }

        _counters = sink.Values;
    }

    private long NowMicros() => LoopClock.MonotonicMicros(_time);

    private enum InputKind : byte
    {
        Frame,
        LinkUp,
        LinkDown,
        Report,
        Close,
    }

    private readonly record struct Input(
        InputKind Kind, StreamLink? Link, ReadOnlyMemory<byte> Frame, Outbox? Outbox,
        ManualResetEventSlim? Done);

    private sealed class CounterSink : IStatusSink
    {
        public Dictionary<string, long> Values { get; } = new(StringComparer.Ordinal);

        public void Gauge(string name, long value) => Values[name] = value;

        public void Counter(string name, long value) => Values[name] = value;

        public void Text(string name, string value)
        {
            // The client reports only numeric counters. Text fields are used by nodes.
        }
    }
}
