using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Evaluation;

namespace Testbed.Harness.Attached.Survey;

/// <summary>
/// Keeps the harness from filling an attached store, which would harm the applications that use it. It reads the space
/// of the servers before the first write, and watches it afterwards.
/// </summary>
internal sealed class SpaceGuard : IDisposable
{
    /// <summary>A generous bound for the speed at which a client fills one server: 2 GiB per second.</summary>
    private const long FillBytesPerMilli = 2 << 20;

    private const long UsualIntervalMillis = 100;
    private const long MaxIntervalMillis = 5000;

    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly List<(ServerSpace Before, INodeQueries Queries)> _watched = [];
    private readonly TimeProvider _time;

    private SpaceGuard(TimeProvider time) => _time = time;

    public SpaceSurvey Survey { get; private set; } = new([]);

    /// <summary>Reads the space of the servers, and of the other shards that they name.</summary>
    /// <param name="open">Connects to a server. Null if the store's client has no queries.</param>
    /// <param name="allowsEvictions">True to leave out the servers that evict, and not to doubt the others.</param>
    public static async Task<SpaceGuard> OpenAsync(
        IReadOnlyList<string> addresses, Func<string, INodeQueries>? open, bool allowsEvictions, TimeProvider time,
        CancellationToken cancel)
    {
        var guard = new SpaceGuard(time);
        try
        {
            var pending = new Queue<string>(addresses);
            HashSet<string> seen = [.. addresses];
            while (pending.TryDequeue(out var address))
            {
                var shards = await guard.AddAsync(address, open?.Invoke(address), allowsEvictions, cancel);
                shards.Where(seen.Add).ToList().ForEach(pending.Enqueue);
            }

            return guard;
        }
        catch
        {
            guard.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns true if writes without a limit must stop. On a small server, they could pass through the reserve between
    /// two readings, so the growth since the previous reading also counts.
    /// </summary>
    public static bool IsNearlyFull(long reserve, long free, long growth) => free < Math.Max(reserve, 2 * growth);

    /// <summary>Returns a time between two readings in which writes cannot fill the free space.</summary>
    /// <param name="evicts">True if the server evicts keys, which must be noticed soon whatever the cause.</param>
    public static TimeSpan IntervalFor(long free, bool evicts, bool isOpenEnded)
    {
        var shortest = isOpenEnded ? 1 : UsualIntervalMillis;
        var longest = evicts ? UsualIntervalMillis : MaxIntervalMillis;
        return TimeSpan.FromMilliseconds(Math.Clamp(free / FillBytesPerMilli, shortest, longest));
    }

    /// <summary>
    /// Watches the servers until the work ends, and cancels the work if it must stop. Returns the reason, or null.
    /// </summary>
    public async Task<string?> WatchAsync(WritePlan plan, Task work, CancellationTokenSource stop)
    {
        var reasons = await Task.WhenAll(
            _watched.Select(each => WatchAsync(each.Before, each.Queries, plan, work, stop)));
        return Array.Find(reasons, reason => reason is not null);
    }

    public void Dispose() => _watched.ForEach(server => server.Queries.Dispose());

    private async Task<string?> WatchAsync(
        ServerSpace before, INodeQueries queries, WritePlan plan, Task work, CancellationTokenSource stop)
    {
        var cost = before.Space.CostOf(plan.Record);
        var last = before.Space;
        Dictionary<string, StoreSpace> firstReadings = new() { [last.Process] = last };
        var responds = true;
        string? shortage = null;
        while (true)
        {
            var evicts = last.Limit?.WhenFull == WhenFull.Evicts;
            var interval = IntervalFor(last.FreeBytes ?? long.MaxValue, evicts, responds && plan.IsOpenEnded(cost));
            var isLast = await Task.WhenAny(work, Task.Delay(interval, _time, CancellationToken.None)) == work;
            var now = await TryAsync(queries.SpaceAsync, Patience, CancellationToken.None);
            responds = now?.UsedBytes is not null;
            if (responds && now!.Process != last.Process)
            {
                // After a failover or a restart, the address leads to a process with counters of its own.
                firstReadings.TryAdd(now.Process, now);
                before = before with { Space = firstReadings[now.Process] };
                last = now;
            }

            if (responds && HarmOf(before, now!) is { } harm)
            {
                await stop.CancelAsync();
                return harm;
            }

            if (isLast)
            {
                return shortage;
            }

            // The watch goes on after a stop, because the operations in flight may still fill the server.
            if (responds && shortage is null && MustStop(before, last, now!, plan))
            {
                shortage = $"{before.Address} has only {ServerSpace.Describe(now!)}";
                await stop.CancelAsync();
            }

            last = responds ? now! : last;
        }
    }

    private static string? HarmOf(ServerSpace before, StoreSpace now)
    {
        if (now.Alarm is not null)
        {
            return $"{before.Address} {now.Alarm}";
        }

        var evicted = now.Evicted - before.Space.Evicted;
        return evicted <= 0 ? null : $"{before.Address} was full ({now.Limit?.Name}) and evicted "
            + $"{Units.Count(evicted, now.EvictionUnit)}, which may include those of other applications";
    }

    private static bool MustStop(ServerSpace before, StoreSpace last, StoreSpace now, WritePlan plan)
    {
        var cost = now.CostOf(plan.Record);
        var growsStore = plan.Records > 0 || plan.BytesPerOperation(cost) > 0;
        if (now.FreeBytes is not { } free || !growsStore)
        {
            return false;
        }

        // A plan that was admitted ends by itself, and its estimate may be a little low.
        if (!plan.IsOpenEnded(cost))
        {
            return free < before.ReserveBytes / 2;
        }

        // A stopped run deletes its records, so their tombstones must still fit.
        var operations = (now.UsedBytes - before.Space.UsedBytes ?? 0) / plan.BytesPerOperation(cost);
        var tombstones = (long)((plan.Records + (Math.Max(0, operations) * plan.InsertShare)) * cost.Delete);
        var growth = now.UsedBytes - last.UsedBytes ?? 0;
        return IsNearlyFull(before.ReserveBytes, free - tombstones - ServerSpace.UnreportedBytes(plan, cost), growth);
    }

    /// <summary>Returns null if the server is down or refuses. The run itself reports such errors.</summary>
    private async Task<T?> TryAsync<T>(
        Func<CancellationToken, Task<T>> ask, TimeSpan patience, CancellationToken cancel)
        where T : class
    {
        using var limit = new TimeLimit(patience, _time, cancel);
        try
        {
            return await ask(limit.Token);
        }
        catch (Exception e) when (e is not OutOfMemoryException && !cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Adds a server to the survey, and takes over its connection. Returns the shards that it names.</summary>
    private async Task<IReadOnlyList<string>> AddAsync(
        string address, INodeQueries? queries, bool allowsEvictions, CancellationToken cancel)
    {
        if (queries is null)
        {
            Add(StoreSpace.Unknown("its client cannot ask for it"));
            return [];
        }

        var isKept = false;
        try
        {
            var space = await TryAsync(queries.SpaceAsync, FirstPatience, cancel);
            var asksForShards = space is not null && Survey.Shards == 1;
            var shards = !asksForShards ? null : await TryAsync(queries.ShardsAsync, FirstPatience, cancel);
            Survey = Survey with { Shards = Math.Max(Survey.Shards, shards?.Count ?? 1) };
            if (Add(space ?? StoreSpace.Unknown("it did not respond")) is { Space.UsedBytes: not null } server)
            {
                _watched.Add((server, queries));
                isKept = true;
            }

            return shards ?? [];
        }
        finally
        {
            if (!isKept)
            {
                queries.Dispose();
            }
        }

        ServerSpace? Add(StoreSpace space)
        {
            if (allowsEvictions && space.Limit?.WhenFull == WhenFull.Evicts)
            {
                return null;
            }

            var server = new ServerSpace(address, allowsEvictions ? space with { Doubt = null } : space);
            Survey = Survey with { Servers = [.. Survey.Servers, server] };
            return server;
        }
    }
}
