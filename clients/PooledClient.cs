using Testbed.Clients.Connections;

namespace Testbed.Clients;

/// <summary>The base class for clients whose drivers carry one request at a time on each connection.</summary>
internal abstract class PooledClient<T>(ExternalClientOptions options) : RoutingClient(options)
    where T : PooledConnection
{
    private readonly ExternalClientOptions _options = options;
    private readonly ConnectionUse _use = new();
    private PooledNode<T>[] _nodes = [];
    private SingleLogin<T>? _single;

    public override IEnumerable<string> Warnings
    {
        get
        {
            if (_nodes.Select(node => node.Pool.Refusal).FirstOrDefault(fault => fault is not null) is { } refusal)
            {
                yield return $"WARNING: the server refused connections ({Phrase(refusal.Reason, refusal.Words)}), so "
                    + "operations shared the open ones; raise its limit, or use fewer connections";
            }

            foreach (var (index, _) in _nodes.Index().Where(node => node.Item.IsMixed))
            {
                yield return $"{_options.Nodes[index]} led both to the primary and to a standby; the client kept its "
                    + "connections to the primary";
            }
        }
    }

    protected override string NoServer => "no primary";

    public override IReadOnlyDictionary<string, long> Counters() => new Dictionary<string, long>(base.Counters())
    {
        [ConnectionUse.Counter] = _use.Peak,
        [ConnectionUse.WaitsCounter] = _use.Waits,
    };

    internal override async Task OpenAsync(Opening opening, CancellationToken cancel)
    {
        if (PoolSize.Chosen(_options) is null)
        {
            var size = PoolSize.Of(_options.MaxConnections ?? PoolSize.DefaultTotal, opening.ForReads);
            Array.ForEach(_nodes, node => node.Pool.Resize(size));
        }

        var primary = await FindServerAsync(cancel);
        var replicas = opening.ReadsReplicas ? _options.OwnNodes : [];
        await Task.WhenAll(_nodes.Select(async (node, index) =>
        {
            var servesReads = replicas.Contains(_options.Nodes[index]);
            if (index == primary || servesReads)
            {
                var count = index == primary ? opening.Count : (opening.Count / replicas.Count) + 1;
                await node.Pool.OpenAsync(count);
                await node.Pool.TestIdleAsync(PrepareAsync);
            }
        })).WaitAsync(cancel);
    }

    internal override Task SettleAsync() => _single?.SettleAsync() ?? Task.CompletedTask;

    internal override async Task<bool> StaysConnectedAsync() =>
        _single is not null && LastFault is { NothingDone: true, IsStandby: false } && await _single.SettleAsync();

    internal override void CloseIdle() => Array.ForEach(_nodes, node => node.Pool.Shrink(int.MaxValue));

    /// <summary>
    /// Creates the pools and starts the search for the primary. Call it last in a derived constructor.
    /// </summary>
    protected void Start(Func<int, CancellationToken, Task<T>> logIn)
    {
        if (_options.IsSingleUse)
        {
            _single = new SingleLogin<T>(cancel => CountLoginAsync(logIn(0, cancel)));
            Search();
            return;
        }

        _nodes =
        [
            .. _options.Nodes.Select((address, node) => new PooledNode<T>(
                address, cancel => CountLoginAsync(logIn(node, cancel)), Classify, _options, _use, Time)
            {
                IsPrimaryKnown = () => _nodes.Where((_, other) => other != node).Any(each => each.Leads),
            }),
        ];
        Search();
    }

    /// <summary>Prepares a connection so that its first request is as fast as later ones. Returns true.</summary>
    protected virtual Task<bool> PrepareAsync(T connection) => Task.FromResult(true);

    /// <summary>
    /// Checks that a primary serves the client's data, and creates the table if it is missing. Returns the reason if it
    /// does not serve, and otherwise null.
    /// </summary>
    protected abstract Task<StoreFault?> CheckAsync(T connection, CancellationToken cancel);

    /// <summary>
    /// Makes one attempt, and returns either a result or an error. Must return promptly when cancelled.
    /// </summary>
    protected abstract Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        T connection, int node, StoreCall call, CancellationToken cancel);

    protected sealed override async Task<bool> ServesAsync(int node, CancellationToken cancel)
    {
        var refusal = await _nodes[node].RoleAsync(cancel);
        if (refusal is { IsStandby: true } && OnlyNode is not null)
        {
            return true;
        }

        if (refusal is null)
        {
            var check = _nodes[node].SendAsync(isRead: true, needsPrimary: true, deadline: null, Check, cancel);
            refusal = (await check).Fault;
        }

        // One read-only node among several is no mistake, since another may be the primary.
        if (_nodes.Length > 1 && refusal is { IsReadOnly: true })
        {
            refusal = refusal with { Mistake = null };
        }

        return refusal is null ? true : throw new StoreFaultException(refusal);

        async Task<(ClientAnswer?, StoreFault?)> Check(T connection, CancellationToken token) =>
            (null, await CheckAsync(connection, token));
    }

    protected sealed override Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
        int node, StoreCall call, CancellationToken cancel)
    {
        return _single?.SendAsync(Send, cancel)
            ?? _nodes[node].SendAsync(call.IsRead, !call.ReadsReplica, call.Deadline, Send, cancel);

        Task<(ClientAnswer?, StoreFault?)> Send(T connection, CancellationToken token) =>
            SendAsync(connection, node, call, token);
    }

    protected override ValueTask ReleaseAsync()
    {
        Array.ForEach(_nodes, node => node.Dispose());
        _single?.Dispose();
        return base.ReleaseAsync();
    }
}
