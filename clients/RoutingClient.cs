using System.Globalization;
using System.Net.Sockets;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Operations;

namespace Testbed.Clients;

/// <summary>
/// An operation with copies of its buffers, because a library may still send a request after it timed out.
/// </summary>
internal sealed class StoreCall(KvOperation operation, Deadline deadline)
{
    public Deadline Deadline => deadline;

    public RequestKind Kind { get; } = operation.Kind;

    public byte[] Key { get; } = operation.Key.ToArray();

    public byte[] Value { get; } =
        operation.Kind is RequestKind.Put or RequestKind.CompareAndSet ? operation.Value.ToArray() : [];

    /// <summary>The value that a compare-and-set expects, or null if the key must be absent.</summary>
    public byte[]? Expected { get; } = operation.ExpectsValue ? operation.Expected.ToArray() : null;

    /// <summary>The records of a batch, which are not copied. Null for an operation on one key.</summary>
    public IReadOnlyList<KvEntry>? Batch { get; } =
        operation is BatchWrite { Records.Count: > 1 } batch ? batch.Records : null;

    public int ScanLimit { get; } = operation.ScanLimit;

    public int TimeoutMillis { get; } = (int)Math.Clamp(operation.TimeoutMicros / 1000, 1, int.MaxValue);

    public IReadOnlyList<ListStep> Steps { get; } = operation.Steps;

    public bool IsRead { get; } = operation.IsRead;

    public bool ReadsReplica { get; } = operation is { IsRead: true, ReadsReplica: true };

    /// <inheritdoc cref="KvOperation.IsWorkload"/>
    public bool IsWorkload { get; } = operation.IsWorkload;

    /// <inheritdoc cref="KvOperation.IsAlone"/>
    public bool IsAlone { get; } = operation.IsAlone;

    /// <summary>
    /// True if the write may have reached the server. Set just before the write is passed to the client library.
    /// </summary>
    public bool IsWritten { get; set; }

    /// <summary>Records that the request is being passed to an open connection.</summary>
    public void CountSend() => operation.Sends++;
}

/// <summary>
/// The base class for clients that use one node until it fails or falls silent, and then probe all nodes to find a
/// healthy one. During an outage, operations wait for this shared search instead of each trying the nodes on its own. A
/// write is retried only after an error that proves it had no effect.
/// </summary>
internal abstract class RoutingClient : ExternalClient
{
    public const string DatabaseSetting = "database";
    public const string PoolSetting = "pool_size";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly StoreFault Late = new("no answer before the deadline");

    private readonly CancellationTokenSource _stop = new();
    private readonly DriverCalls _calls;
    private readonly SilenceWatch _silence;
    private readonly ExternalClientOptions _options;

    // The reason why each node last failed a request or a probe. Null if it has not failed since it last served.
    private readonly StoreFault?[] _lastFaults;
    private TaskCompletionSource<int> _server = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasServed;
    private volatile bool _hasMetStandby;
    private uint _turn;
    private long _repeats;
    private long _connections;

    protected RoutingClient(ExternalClientOptions options)
        : base(options)
    {
        _options = options.Nodes.Count > 0 ? options
            : throw new ExternalClientException("the client needs the address of at least one node");
        _calls = new DriverCalls(AnswerInTimeAsync, (operation, answer) => End(operation, answer));
        _silence = new SilenceWatch(Time, options.RoundTrip);
        _lastFaults = new StoreFault?[options.Nodes.Count];
    }

    /// <summary>True once any node has passed a probe.</summary>
    protected bool HasServed => _hasServed;

    /// <summary>The error of the latest attempt, or null if it had none.</summary>
    protected StoreFault? LastFault { get; private set; }

    /// <summary>The failure reason for an operation that found only standbys.</summary>
    protected abstract string NoServer { get; }

    /// <summary>True if replica reads avoid the primary.</summary>
    protected virtual bool PrefersStandbys => false;

    /// <summary>Describes a node for which <see cref="ServesAsync"/> returned false.</summary>
    protected virtual string NotServing => "the node is a standby";

    /// <summary>True if every node forwards requests, so that a pinned client never needs another node.</summary>
    protected abstract bool NodesForward { get; }

    /// <summary>
    /// True if a node may silently drop probes. In that case, the client sends the next probe without waiting for the
    /// previous one to time out, which would inflate the measured downtime.
    /// </summary>
    protected virtual bool DropsProbes => false;

    /// <summary>The node that this client leaves only if it is a standby, or null if it fails over.</summary>
    protected int? OnlyNode => NodesForward && !_hasMetStandby ? _options.PinnedNode : null;

    /// <summary>The number of connections that the driver opens for a successful login.</summary>
    protected virtual int ConnectionsPerLogin => 1;

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>
    {
        ["resends"] = Interlocked.Read(ref _repeats),
        [ClientCounterNames.Connections] = Interlocked.Read(ref _connections),
    };

    internal override Task OpenAsync(Opening opening, CancellationToken cancel) => FindServerAsync(cancel);

    /// <summary>
    /// Returns true if a node currently accepts writes. Creates the table or bucket if it is missing. May throw
    /// <see cref="StoreFaultException"/> to say why the node does not serve.
    /// </summary>
    protected abstract Task<bool> ServesAsync(int node, CancellationToken cancel);

    /// <summary>
    /// Makes one attempt, and returns either a result or an error. Must return promptly when cancelled.
    /// Calls <see cref="StoreCall.CountSend"/> if it sends the request.
    /// </summary>
    protected abstract Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel);

    /// <summary>Classifies an exception from the client library.</summary>
    protected abstract StoreFault FaultOf(Exception exception);

    public static int? CountOf(ExternalClientOptions options, string setting) =>
        !options.Settings.TryGetValue(setting, out var text) ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count > 0 ? count
        : throw new ExternalClientException($"the client setting '{setting}' must be a positive integer; got '{text}'");

    /// <summary>Starts searching for a healthy node in the background. Call it last in a derived constructor.</summary>
    protected void Search()
    {
        var server = _server;
        if (_options.IsSingleUse)
        {
            // A probe could create a lost table again.
            server.TrySetResult(0);
            return;
        }

        foreach (var node in Candidates())
        {
            _ = Task.Run(() => ProbeUntilFoundAsync(node, server));
        }
    }

    /// <summary>Waits for the current search, and returns the node that serves.</summary>
    protected Task<int> FindServerAsync(CancellationToken cancel) => Volatile.Read(ref _server).Task.WaitAsync(cancel);

    protected override void Begin(KvOperation operation) => _calls.Begin(operation);

    protected override async ValueTask CloseAsync() => await _stop.CancelAsync();

    protected override ValueTask ReleaseAsync()
    {
        _stop.Dispose();
        return ValueTask.CompletedTask;
    }

    protected StoreFault Classify(Exception exception) => exception switch
    {
        OperationCanceledException => Late,
        StoreFaultException known => known.Fault,
        _ => FaultOf(exception),
    };

    /// <summary>
    /// Counts the connections of a login. Drivers hide their sockets, so a login counts from its start, and is taken
    /// back if it turns out that it never reached the server.
    /// </summary>
    protected async Task<T> CountLoginAsync<T>(Task<T> login)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            var connection = await login;
            Interlocked.Add(ref _connections, ConnectionsPerLogin - 1);
            return connection;
        }
        catch (Exception e) when (IsUnreachable(e))
        {
            Interlocked.Decrement(ref _connections);
            throw;
        }
    }

    private bool IsUnreachable(Exception error)
    {
        if (error.GetBaseException() is not SocketException { SocketErrorCode: var code })
        {
            return Classify(error).IsUnreachable;
        }

        return code is not (SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.Shutdown);
    }

    /// <summary>Lets the nodes take turns. If standbys are preferred, the primary comes only after them.</summary>
    private int NextReplica(Task<int> server, int attempt)
    {
        var turn = Interlocked.Increment(ref _turn);
        var nodes = _options.Nodes.Count;
        if (!PrefersStandbys || !server.IsCompletedSuccessfully)
        {
            return (int)(turn % nodes);
        }

        var primary = server.Result;
        return attempt % nodes == 0 ? primary : (primary + 1 + (int)(turn % (nodes - 1))) % nodes;
    }

    private async Task<ClientAnswer> AnswerInTimeAsync(KvOperation operation)
    {
        using var deadline = new Deadline(operation.TimeoutMicros, Time, _stop.Token);
        return deadline.Report(await AnswerAsync(new StoreCall(operation, deadline)));
    }

    private async Task<ClientAnswer> AnswerAsync(StoreCall call)
    {
        var deadline = call.Deadline.Token;
        for (var attempt = 1; ; attempt++)
        {
            var server = Volatile.Read(ref _server);
            if (!(call.ReadsReplica && _hasServed))
            {
                await ((Task)server.Task.WaitAsync(deadline))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (deadline.IsCancellationRequested)
            {
                return new ClientAnswer(Outcome.Failed, IsClosed ? "client closed" : WhyNoServer());
            }

            var node = !call.ReadsReplica ? await server.Task
                : _options.PinnedNode ?? NextReplica(server.Task, attempt);
            if (!call.ReadsReplica && _options.Nodes.Count > 1 && _silence.IsSilent(node, call.IsRead))
            {
                Doubt(node, Late, server);
                continue;
            }

            var (answer, fault) = await AttemptAsync(node, call, deadline);
            _silence.Ended(node, call.IsRead);
            LastFault = fault;
            if (fault is null)
            {
                return answer.GetValueOrDefault();
            }

            if (fault.DoubtsNode && !call.ReadsReplica)
            {
                Doubt(node, fault, server);
            }

            call.IsWritten &= !fault.NothingDone;
            var repeats = !call.IsWritten && fault.IsTransient && !(fault.IsBusy && call.IsWorkload)
                && !_options.IsSingleUse;
            await Task.Delay(repeats ? Pause : TimeSpan.Zero, Time, deadline)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!repeats || deadline.IsCancellationRequested)
            {
                var outcome = call.IsWritten ? Outcome.Unknown : Outcome.Failed;
                return new ClientAnswer(outcome, IsClosed ? "client closed" : fault.Reason)
                {
                    IsDenied = fault.Mistake is not null, Words = IsClosed ? null : fault.Words,
                };
            }

            Interlocked.Increment(ref _repeats);
        }
    }

    private async Task<(ClientAnswer? Answer, StoreFault? Fault)> AttemptAsync(
        int node, StoreCall call, CancellationToken deadline)
    {
        try
        {
            return await SendAsync(node, call, deadline);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return (null, call.Deadline.EndedInQueue ? Deadline.PoolFull : Classify(e));
        }
    }

    /// <summary>Starts a new search, unless the client is pinned or another operation has already done so.</summary>
    private void Doubt(int node, StoreFault fault, TaskCompletionSource<int> server)
    {
        if (fault.IsStandby)
        {
            _hasMetStandby = true;
        }

        if (OnlyNode is null && server == Interlocked.CompareExchange(
            ref _server, new(TaskCreationOptions.RunContinuationsAsynchronously), server))
        {
            _lastFaults[node] = fault;
            Search();
        }
    }

    /// <summary>Explains an unfinished search by the last error of each node.</summary>
    private string WhyNoServer()
    {
        var faults = Candidates().Select(node => (Node: node, Fault: _lastFaults[node] ?? Late)).ToList();
        if (faults.TrueForAll(each => each.Fault.IsStandby))
        {
            return Phrase(NoServer, faults.Select(each => each.Fault.Words).FirstOrDefault(words => words is not null));
        }

        var groups = faults.GroupBy(each => Phrase(each.Fault.Reason, each.Fault.Words), each => $"n{each.Node}").ToList();
        return groups is [var all] ? all.Key
            : string.Join("; ", groups.Select(nodes => $"{string.Join(", ", nodes)}: {nodes.Key}"));
    }

    private IEnumerable<int> Candidates() => OnlyNode is { } only ? [only] : Enumerable.Range(0, _options.Nodes.Count);

    private async Task ProbeUntilFoundAsync(int node, TaskCompletionSource<int> server)
    {
        while (!IsClosed && !server.Task.IsCompleted)
        {
            var probe = ProbeAsync(node, server);

            // The first search creates the table or bucket, so its probes must not overlap.
            if (!DropsProbes || !_hasServed)
            {
                await probe;
            }

            await Task.Delay(ProbePause, Time, CancellationToken.None);
        }
    }

    private async Task ProbeAsync(int node, TaskCompletionSource<int> server)
    {
        var limit = ProbeTimeout + ConnectionPolicy.LoginTravel(_options.RoundTrip);
        using var timeout = new CancellationTokenSource(limit, Time);
        try
        {
            if (await ServesAsync(node, timeout.Token))
            {
                _hasServed = true;
                _lastFaults[node] = null;
                server.TrySetResult(node);
            }
            else
            {
                _lastFaults[node] = new StoreFault(NotServing) { IsStandby = true };
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var fault = Classify(e);
            _lastFaults[node] = fault;
            if (!_hasServed && fault.Mistake is { } line)
            {
                ReportFault($"{_options.Nodes[node]} {line}");
            }
        }
    }
}
