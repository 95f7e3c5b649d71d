using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Clients.Resp;
using Testbed.Faults;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;
using Testbed.Reports;

namespace Testbed.Harness.Runs;

/// <summary>
/// Keeps the harness's records from pushing the user's keys out of an attached Redis. A full Redis with an eviction
/// policy accepts every write, and deletes other keys without an error.
/// </summary>
internal sealed class EvictionGuard : IDisposable
{
    /// <summary>The memory for connections and requests in flight, which count against the limit too.</summary>
    private const double BufferBytes = 1 << 20;

    /// <summary>A generous bound for the speed at which a client fills one Redis: 2 GiB per second.</summary>
    private const long FillBytesPerMilli = 2 << 20;

    private const long MaxIntervalMillis = 100;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly WritePlan _plan;
    private readonly List<Server> _servers = [];
    private int _shards = 1;

    private EvictionGuard(WritePlan plan) => _plan = plan;

    /// <summary>Says what the guard could not find out, or that a store that never evicts will be full.</summary>
    public string? Warning { get; private set; }

    /// <summary>True if a server would evict keys.</summary>
    public bool IsNeeded => _servers.Exists(server => server.Before.Evicts);

    /// <summary>Reads the memory of the servers. For other stores, the result guards nothing.</summary>
    public static async Task<EvictionGuard> OpenAsync(RunOptions options, WritePlan plan, CancellationToken cancel)
    {
        var guard = new EvictionGuard(plan);
        if (options is { Kind: ClusterKind.Attach, System.File: { } file } && plan.AddsRecords
            && file.Client.Kind.Server is { MayEvict: true } && !options.AllowsEvictions)
        {
            await guard.AddAsync(file, options.AttachTo, cancel);
        }

        return guard;
    }

    /// <summary>
    /// Returns true if inserts without a limit must stop. On a small server, they could pass through the last quarter
    /// of the free memory between two readings, so the growth since the previous reading also counts.
    /// </summary>
    public static bool IsNearlyFull(long freeAtStart, long free, long growth) =>
        free < Math.Max(freeAtStart / 4, 2 * growth);

    /// <summary>Returns a time between two readings in which inserts cannot fill the free memory.</summary>
    public static TimeSpan IntervalFor(long free) =>
        TimeSpan.FromMilliseconds(Math.Clamp(free / FillBytesPerMilli, 1, MaxIntervalMillis));

    /// <summary>Throws <see cref="UsageException"/> if a server would have to evict keys for the records.</summary>
    public void RequireRoom()
    {
        var share = _plan.RedisBytes / _shards;
        var needed = share + Math.Min(share, BufferBytes);
        foreach (var (address, _, info) in _servers.Where(server => server.Before.MaxBytes > 0))
        {
            var free = Math.Max(0, info.MaxBytes!.Value - info.UsedBytes);
            var lack = $"the records need about {Units.Bytes(needed)} at {address}, which has {Units.Bytes(free)} left of "
                + $"maxmemory {Units.Bytes(info.MaxBytes.Value)}";
            UsageException.ThrowIf(needed >= free && info.Evicts,
                $"{lack} and would evict other keys ({info.Policy}); use fewer --records, a smaller --value-size or a larger server");
            if (needed >= free)
            {
                Warning = $"WARNING: {lack}; once it is full, it also refuses the writes of other clients";
            }
        }
    }

    /// <summary>
    /// Watches the servers until the work ends, and cancels the work if it must stop. Returns the reason, or null.
    /// </summary>
    public async Task<string?> WatchAsync(Task work, CancellationTokenSource stop)
    {
        var isLast = !IsNeeded;
        while (!isLast)
        {
            var pause = Task.Delay(_servers.Min(IntervalOf), CancellationToken.None);
            isLast = await Task.WhenAny(work, pause) == work;
            var reasons = await Task.WhenAll(_servers.Select(WhyStopAsync));
            if (reasons.FirstOrDefault(reason => reason is not null) is { } why)
            {
                await stop.CancelAsync();
                return why;
            }
        }

        return null;
    }

    public void Dispose() => _servers.ForEach(server => server.Queries.Dispose());

    private async Task AddAsync(SystemFile file, IEnumerable<string> addresses, CancellationToken cancel)
    {
        var pending = new Queue<string>(addresses);
        HashSet<string> seen = [.. pending];
        while (pending.TryDequeue(out var address))
        {
            var queries = file.Values(NodePlace.Of([address])).OpenQueries();
            var text = await TryAsync(queries, "INFO", cancel);
            if (text is null)
            {
                queries.Dispose();
                Warning = $"WARNING: {address} does not answer INFO, so the harness cannot tell whether its records will evict other keys; allow it with ACL SETUSER NAME +info";
                continue;
            }

            _servers.Add(new Server(address, queries, new RespInfo(text)));
            if (_servers[^1].Before.IsCluster && _shards == 1)
            {
                var nodes = await TryAsync(queries, "CLUSTER NODES", cancel);
                var primaries = HashSlots.Parse(nodes ?? "", HostAndPort.Parse(address, 6379))
                    .Select(slots => StoreAddress(slots.Primary)).Distinct().ToList();
                _shards = Math.Max(1, primaries.Count);
                primaries.FindAll(seen.Add).ForEach(pending.Enqueue);
            }
        }
    }

    private TimeSpan IntervalOf(Server server)
    {
        if (_plan.IsOpenEnded && server.HasAnswered && server.Before is { Evicts: true, MaxBytes: long max })
        {
            return IntervalFor(max - server.LastUsedBytes);
        }

        return TimeSpan.FromMilliseconds(MaxIntervalMillis);
    }

    private async Task<string?> WhyStopAsync(Server server)
    {
        var (address, queries, before) = server;
        var text = before.Evicts ? await TryAsync(queries, "INFO", CancellationToken.None) : null;
        server.HasAnswered = text is not null;
        if (text is null)
        {
            return null;
        }

        var now = new RespInfo(text);
        if (now.EvictedKeys > before.EvictedKeys)
        {
            return $"{address} reached maxmemory and evicted {Units.Count(now.EvictedKeys - before.EvictedKeys, "key")} "
                + $"({now.Policy}), which may include keys of other applications";
        }

        var growth = now.UsedBytes - server.LastUsedBytes;
        server.LastUsedBytes = now.UsedBytes;
        var isNearlyFull = now.MaxBytes is > 0 and { } max
            && IsNearlyFull((before.MaxBytes ?? max) - before.UsedBytes, max - now.UsedBytes, growth);
        return _plan.IsOpenEnded && isNearlyFull
            ? $"the inserts were filling the free memory at {address}, which would soon have evicted other keys ({now.Policy})"
            : null;
    }

    private static string StoreAddress(System.Net.DnsEndPoint node) => FormattableString.Invariant(
        $"{(node.Host.Contains(':', StringComparison.Ordinal) ? $"[{node.Host}]" : node.Host)}:{node.Port}");

    /// <summary>Returns null if the server denies the command, or is down.</summary>
    private static async Task<string?> TryAsync(INodeQueries queries, string query, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Patience);
        try
        {
            return await queries.PollAsync(query, limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    private sealed record Server(string Address, INodeQueries Queries, RespInfo Before)
    {
        public long LastUsedBytes { get; set; } = Before.UsedBytes;

        public bool HasAnswered { get; set; } = true;
    }
}
