using System.Collections.Concurrent;
using System.Text;
using Testbed.Node.Disk;
using Testbed.Node.Server;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node;

/// <summary>
/// The event loop of a node. It feeds frames, link changes, log completions and clock ticks to the core in batches. At
/// the end of each batch it submits the core's log records and then sends its messages.
/// </summary>
internal sealed class NodeLoop : OwnerLoop, ICoreOutput, ILinkOwner
{
    private const int InputsPerBatch = 256;
    private const long BytesPerBatch = 1024 * 1024;

    // The loop's thread sleeps until the core's next deadline, clamped to this range.
    private const long ShortestRestMicros = 5_000;
    private const long LongestRestMicros = 100_000;

    private readonly INodeCore _core;
    private readonly INodeLog _log;
    private readonly TimeProvider _time;
    private readonly Action<Exception> _fault;
    private readonly ConcurrentQueue<Input> _inbox = new();

    // Guarded by locking _namedPeers.
    private readonly Dictionary<NodeId, string> _namedPeers = [];
    private Action<NodeId, string>? _named;

    // The fields below are accessed only by the thread that owns the loop.
    private readonly Dictionary<int, Outbox> _clients = [];
    private readonly Outbox?[] _peers = new Outbox?[Limits.Nodes];
    private readonly StreamLink?[] _links = new StreamLink?[Limits.Nodes];
    private readonly List<Outbox> _dirty = [];
    private readonly List<FramePart> _taken = [];
    private readonly Queue<Held> _held = new();
    private Outbox? _writing;
    private Outbox? _refusing;
    private byte[] _scratch = new byte[4096];
    private long _announced;
    private bool _partSigned;
    private ReadOnlyMemory<byte> _partNote;
    private bool _isLost;
    private (ulong Term, NodeId? Leader) _reign;

    public NodeLoop(INodeCore core, INodeLog log, TimeProvider time, Action<Exception> fault)
        : base("testbed node", time)
    {
        _core = core;
        _log = log;
        _time = time;
        _fault = fault;
        _announced = log.Durable.Value;
    }

    /// <summary>
    /// Subscribes <paramref name="named"/> to the addresses of added nodes, and calls it immediately for those already
    /// known. The callback must not call into the loop.
    /// </summary>
    public void TellPeersTo(Action<NodeId, string> named)
    {
        lock (_namedPeers)
        {
            _named = named;
            foreach (var (node, address) in _namedPeers)
            {
                named(node, address);
            }
        }
    }

    /// <summary>
    /// If true, the core gets a fresh clock reading after each batch's input. Leases must be checked and granted with a
    /// time no older than that input, and the process may have been paused since the batch began.
    /// </summary>
    public bool ReadsClockBeforeFlush { get; init; }

    /// <summary>
    /// Called on the event loop when the core first participates in a cluster, and whenever the recovery metadata that
    /// it needs to persist changes. The callback runs before the batch's messages are sent.
    /// </summary>
    public Action<ReadOnlyMemory<byte>>? TookPart { get; init; }

    /// <summary>
    /// Called with true when the core detects that too many nodes have lost their data (the LOST state), and with false
    /// when the cluster recovers.
    /// </summary>
    public Action<bool>? Lost { get; init; }

    /// <summary>Called on the loop for each new term or leader. The leader is null if it is not known yet.</summary>
    public Action<ulong, NodeId?>? NewReign { get; init; }

    /// <summary>Called on the loop when a peer opens a stream to this node.</summary>
    public Action<NodeId>? PeerConnected { get; set; }

    /// <summary>Test only: an optional artificial CPU load.</summary>
    public Slowdown? Slowdown { get; init; }

    /// <summary>A histogram of the durations of batches that handled input. Any thread may read it.</summary>
    public TimeBuckets BatchTimes { get; } = new();

    protected override bool HasInput =>
        (!_inbox.IsEmpty && !_log.IsFull) || _log.Durable.Value > Volatile.Read(ref _announced)
        || _log.IsKeptWaiting;

    /// <summary>Starts the core and the loop. The core must already have replayed its log.</summary>
    public void Start()
    {
        _inbox.Enqueue(new Input(InputKind.Start, default));
        RunHere();
        StartThread();
    }

    /// <summary>
    /// Stops the loop. After this returns, no more input is handled and the caller may use the log writer.
    /// </summary>
    public void Stop()
    {
        StopThread();
        TakeForGood();
    }

    public void LogAdvanced() => RunHere();

    /// <summary>Registers an incoming stream before its first frame.</summary>
    public void Opened(ServerStream stream) =>
        Bring(new Input(InputKind.Opened, stream.Endpoint) { Stream = stream });

    /// <summary>Unregisters an incoming stream after its last frame.</summary>
    public void Closed(ServerStream stream) =>
        Bring(new Input(InputKind.Closed, stream.Endpoint) { Stream = stream });

    /// <summary>
    /// Enqueues a well-formed frame. The caller must have added its size to the stream's unhandled bytes.
    /// </summary>
    public void Received(ServerStream stream, ReadOnlyMemory<byte> frame) =>
        Bring(new Input(InputKind.Frame, stream.Endpoint) { Stream = stream, Frame = frame });

    /// <summary>
    /// Registers the outbox for replies to the host's own requests. Must be called before <see cref="Start"/>.
    /// </summary>
    public void Register(int client, Outbox outbox) => _clients.Add(client, outbox);

    /// <summary>
    /// Enqueues a request on behalf of a unary call. Calls that arrive together form one batch, and share one log
    /// record, one append per peer and one read round.
    /// </summary>
    public void Request(int client, ReadOnlyMemory<byte> frame)
    {
        _inbox.Enqueue(new Input(InputKind.Frame, Endpoint.Client(client)) { Frame = frame });
        RunAfterOthers();
    }

    public Task ReportAsync(IStatusSink sink) => VisitAsync(core => core.Report(sink));

    /// <summary>Runs an action on the core between two inputs. The task completes when the action returns.</summary>
    public Task VisitAsync(Action<INodeCore> visit)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Bring(new Input(InputKind.Visit, default) { Visit = visit, Done = done });
        return done.Task;
    }

    void ILinkOwner.LinkUp(StreamLink link, Outbox outbox) =>
        Bring(new Input(InputKind.PeerUp, Endpoint.Peer(link.Target)) { Link = link, Outbox = outbox });

    void ILinkOwner.LinkDown(StreamLink link, string reason) =>
        Bring(new Input(InputKind.PeerDown, Endpoint.Peer(link.Target)) { Link = link });

    // Peers reply over their own outgoing links, so any frame here after the handshake is a protocol error.
    void ILinkOwner.Received(StreamLink link, ReadOnlyMemory<byte> frame)
    {
        link.Unhandled.Leave(frame.Length);
        link.Drop();
    }

    Span<byte> ICoreOutput.Begin(Endpoint to, int maxBytes) => Begin(to, maxBytes, held: false);

    // If all appended records are durable, no earlier message is waiting for the log, so this one can be sent
    // immediately. At durability level "memory", messages never wait.
    Span<byte> ICoreOutput.BeginAfterDurable(Endpoint to, int maxBytes) =>
        Begin(to, maxBytes, held: _log.Appended.Value > _announced && !_log.IsVolatile);

    void ICoreOutput.End(int writtenBytes)
    {
        if (_refusing is { } full)
        {
            _refusing = null;
            Refuse(full, _scratch.AsMemory(0, writtenBytes));
            return;
        }

        _writing?.End(writtenBytes);
    }

    LogSequence ICoreOutput.Append(byte recordType, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body) =>
        _log.Append(recordType, head, body);

    void ICoreOutput.Peer(NodeId node, ReadOnlySpan<byte> address) =>
        Named(node, Encoding.ASCII.GetString(address));

    void ICoreOutput.Release(LogSequence upTo) => _log.Release(upTo);

    protected override void RunBatch()
    {
        var begunMicros = LoopClock.MonotonicMicros(_time);
        _core.Tick(new CoreTime(begunMicros, LoopClock.WallMicros(_time)), this);
        AnnounceDurable();
        var bytes = 0L;
        var inputs = 0;
        for (; inputs < InputsPerBatch && bytes < BytesPerBatch && !_log.IsFull; inputs++)
        {
            if (!_inbox.TryDequeue(out var input))
            {
                break;
            }

            bytes += input.Frame.Length;
            Handle(input);
        }

        if (ReadsClockBeforeFlush)
        {
            _core.Tick(new CoreTime(LoopClock.MonotonicMicros(_time), LoopClock.WallMicros(_time)), this);
        }

        _core.Flush(this);
        if (_log.IsVolatile && _log.Durable.Value > _announced)
        {
            // Report durability now to avoid an extra batch.
            AnnounceDurable();
            _core.Flush(this);
        }

        NoteStanding();
        if (inputs > 0)
        {
            Slowdown?.CatchUp();
        }

        _log.HandOver();
        Publish();
        if (inputs > 0)
        {
            BatchTimes.Record(LoopClock.MonotonicMicros(_time) - begunMicros);
        }

        TickAt(begunMicros + (_core.HasWorkLeft ? ShortestRestMicros
            : Math.Clamp(_core.DueMicros - begunMicros, ShortestRestMicros, LongestRestMicros)));
    }

    private void NoteStanding()
    {
        if (TookPart is not null && _core.HasPart
            && _core.PartNote is var note && (!_partSigned || !note.Equals(_partNote)))
        {
            TookPart(note);
            (_partSigned, _partNote) = (true, note);
        }

        if (_core.IsLost != _isLost)
        {
            _isLost = !_isLost;
            Lost?.Invoke(_isLost);
        }

        // Losing contact with a leader and finding it again is not a leader change.
        var reign = _core.Reign;
        if (reign.Term != _reign.Term || (reign.Leader is not null && reign.Leader != _reign.Leader))
        {
            _reign = reign;
            NewReign?.Invoke(reign.Term, reign.Leader);
        }
    }

    protected override bool Survives(Exception fault)
    {
        _fault(fault);
        return false;
    }

    private Span<byte> Begin(Endpoint to, int maxBytes, bool held)
    {
        _writing = to.Kind == EndpointKind.Peer
            ? (uint)to.Id < (uint)_peers.Length ? _peers[to.Id] : null
            : _clients.GetValueOrDefault(to.Id);
        _refusing = null;
        if (_writing is { } outbox && !outbox.HasRoom(maxBytes))
        {
            _refusing = outbox;
            _writing = null;
        }

        if (_writing is null)
        {
            if (_scratch.Length < maxBytes)
            {
                _scratch = new byte[maxBytes];
            }

            return _scratch.AsSpan(0, maxBytes);
        }

        MarkDirty(_writing);
        return _writing.Begin(maxBytes, held);
    }

    // Handles a full outbox. A key-value reply is replaced with Busy, so the client may retry. Other messages have no
    // such status, so the stream is aborted.
    private void Refuse(Outbox outbox, ReadOnlyMemory<byte> message)
    {
        if (outbox.IsClosed || message.IsEmpty)
        {
            return;
        }

        if (KvReply.TryRead(message, out var reply))
        {
            var busy = KvReply.Overloaded(reply.CorrelationId);
            outbox.End(busy.Write(outbox.Begin(busy.MaxBytes, held: false)));
            MarkDirty(outbox);
            return;
        }

        outbox.Abort();
    }

    private void MarkDirty(Outbox outbox)
    {
        if (!outbox.IsDirty)
        {
            outbox.IsDirty = true;
            _dirty.Add(outbox);
        }
    }

    private void Named(NodeId node, string address)
    {
        lock (_namedPeers)
        {
            _namedPeers[node] = address;
            _named?.Invoke(node, address);
        }
    }

    private void Bring(Input input)
    {
        _inbox.Enqueue(input);
        RunHere();
    }

    private void Handle(Input input)
    {
        switch (input.Kind)
        {
            case InputKind.Frame:
                HandleFrame(input);
                break;
            case InputKind.Opened when input.Stream!.Outbox is { } outbox:
                _clients.Add(input.From.Id, outbox);
                _core.LinkUp(input.From, this);
                break;
            case InputKind.Opened when input.From.Kind == EndpointKind.Peer:
                PeerConnected?.Invoke(input.From.Node);
                break;
            case InputKind.Closed when input.Stream!.Outbox is not null:
                _clients.Remove(input.From.Id);
                _core.LinkDown(input.From, this);
                break;
            case InputKind.PeerUp:
                // Report any previous link as down, because messages sent to the old address may be lost.
                PeerDown(input.From);
                (_links[input.From.Id], _peers[input.From.Id]) = (input.Link, input.Outbox);
                _core.LinkUp(input.From, this);
                break;
            case InputKind.PeerDown when _links[input.From.Id] == input.Link:
                PeerDown(input.From);
                break;
            case InputKind.Visit:
                input.Visit!(_core);
                input.Done!.SetResult();
                break;
            case InputKind.Start:
                _core.Start(new CoreTime(LoopClock.MonotonicMicros(_time), LoopClock.WallMicros(_time)),
                    this);
                break;
            default:
                // Closing a peer's incoming stream is ignored. Link state follows the outgoing stream.
                break;
        }
    }

    private void PeerDown(Endpoint peer)
    {
        if (_links[peer.Id] is not null)
        {
            (_links[peer.Id], _peers[peer.Id]) = (null, null);
            _core.LinkDown(peer, this);
        }
    }

    private void HandleFrame(in Input input)
    {
        _core.Expect(input.Frame);
        var messages = new FrameReader(input.Frame);
        while (input.Stream?.Failure is null && messages.TryNext(out var message))
        {
            if (!_core.Receive(input.From, message, this))
            {
                input.Stream?.Fail("malformed message");
            }
        }

        input.Stream?.Unhandled.Leave(input.Frame.Length);
    }

    // Sends the messages that were waiting for the disk and then notifies the core. This order keeps them ahead of any
    // new messages from the core.
    private void AnnounceDurable()
    {
        var durable = _log.Durable;
        if (durable.Value <= _announced)
        {
            return;
        }

        Volatile.Write(ref _announced, durable.Value);
        while (_held.TryPeek(out var held) && held.After <= durable.Value)
        {
            _held.Dequeue();
            held.Outbox.Release(held.Part);
            MarkDirty(held.Outbox);
        }

        _core.StorageDone(durable, this);
    }

    private void Publish()
    {
        foreach (var outbox in _dirty)
        {
            outbox.IsDirty = false;
            outbox.TakeHeld(_taken);
            foreach (var part in _taken)
            {
                _held.Enqueue(new Held(_log.Appended.Value, outbox, part));
            }

            _taken.Clear();
            outbox.Publish();
        }

        _dirty.Clear();
    }

    private enum InputKind : byte
    {
        Start,
        Frame,
        Opened,
        Closed,
        PeerUp,
        PeerDown,
        Visit,
    }

    /// <summary>A frame part that is held until the log is durable up to record <c>After</c>.</summary>
    private readonly record struct Held(long After, Outbox Outbox, FramePart Part);

    private readonly record struct Input(InputKind Kind, Endpoint From)
    {
        public ServerStream? Stream { get; init; }

        public ReadOnlyMemory<byte> Frame { get; init; }

        public StreamLink? Link { get; init; }

        public Outbox? Outbox { get; init; }

        public Action<INodeCore>? Visit { get; init; }

        public TaskCompletionSource? Done { get; init; }
    }
}
