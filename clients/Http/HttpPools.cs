using Testbed.Clients.Connections;

namespace Testbed.Clients.Http;

/// <summary>
/// Limits the concurrent requests to each node, and so its connections. A request that the store dropped holds its
/// connection until it times out, so a fixed limit would prolong an outage until then. A silent node therefore gets an
/// occasional request on a spare connection, and the requests that one overtakes no longer count. Thread-safe.
/// </summary>
/// <param name="size">The number of concurrent requests to a node that keeps responding.</param>
/// <param name="spare">The number of further requests to a node that is or was silent.</param>
internal sealed class HttpPools(int size, int spare, TimeProvider time)
{
    public const string WaitsCounter = "pool_waits";

    /// <summary>
    /// The fraction of operations that must wait for a connection to trigger a warning. Fewer waits do not affect the
    /// 99th percentile.
    /// </summary>
    private const double MinShare = 0.01;

    /// <summary>
    /// The silence must grow by this factor between two spare connections. An outage is then overestimated by at most
    /// 3 %, and five seconds of silence take about 180 connections at any rate.
    /// </summary>
    private const double Growth = 1.03;

    private static readonly TimeSpan MinSilence = TimeSpan.FromMilliseconds(25);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Pool> _pools = new(StringComparer.Ordinal);
    private long _waits;

    public int MaxConnections => size + spare;

    /// <summary>
    /// The number of requests that waited because a pool was persistently full. Requests that queue for a silent node
    /// are not counted, because more connections would not help.
    /// </summary>
    public long Waits => Interlocked.Read(ref _waits);

    public ConnectionUse Use { get; } = new();

    /// <summary>Returns a warning if enough operations waited to distort the latencies, and null otherwise.</summary>
    public static string? Warning(IReadOnlyDictionary<string, long> counters, long operations)
    {
        var waits = counters.GetValueOrDefault(WaitsCounter);
        if (waits <= operations * MinShare)
        {
            return null;
        }

        return FormattableString.Invariant($"WARNING: {waits:N0} requests waited in the harness for a connection, ")
            + "which adds to their latency; raise the client setting 'pool_size'";
    }

    /// <summary>Waits until a request may be sent. The caller must pass the lease to <see cref="Leave"/>.</summary>
    public async ValueTask<Lease> EnterAsync(string node, CancellationToken cancel)
    {
        Pool? pool;
        lock (_lock)
        {
            if (!_pools.TryGetValue(node, out pool))
            {
                pool = _pools[node] = new Pool(size);
            }

            if (pool.Permits.CurrentCount > 0)
            {
                pool.AnswersWhileFull = 0;
            }
            else if (pool.Spares < spare && Silence(pool) is var silence && silence >= pool.NextSpareAfter)
            {
                pool.NextSpareAfter = silence * Growth;
                pool.Spares++;
                Use.Enter();
                return new Lease(node, Generation: null, time.GetTimestamp());
            }
            else if (pool.AnswersWhileFull >= size)
            {
                Interlocked.Increment(ref _waits);
            }
        }

        await pool.Permits.WaitAsync(cancel).ConfigureAwait(false);
        lock (_lock)
        {
            if (pool.Holders + pool.Spares == 0)
            {
                EndSilence(pool);
            }

            pool.Holders++;
            Use.Enter();
            return new Lease(node, pool.Generation, time.GetTimestamp());
        }
    }

    public void Leave(Lease lease, bool isAnswered)
    {
        lock (_lock)
        {
            var pool = _pools[lease.Node];
            Use.Leave();
            if (lease.Generation == pool.Generation)
            {
                pool.Holders--;
                pool.Permits.Release();
            }
            else
            {
                pool.Spares--;
            }

            pool.AnswersWhileFull = isAnswered ? pool.AnswersWhileFull + 1 : 0;
            if (!isAnswered)
            {
                return;
            }

            // This request was sent well into a silence and answered first, so the others were probably dropped.
            var hasOvertaken = time.GetElapsedTime(pool.SilentSince, lease.SentAt) >= MinSilence;
            if (hasOvertaken && pool.Holders > 0 && pool.Spares + pool.Holders <= spare)
            {
                pool.Permits.Release(pool.Holders);
                pool.Spares += pool.Holders;
                pool.Holders = 0;
                pool.Generation++;
            }

            EndSilence(pool);
        }
    }

    private TimeSpan Silence(Pool pool) =>
        pool.Holders + pool.Spares == 0 ? TimeSpan.Zero : time.GetElapsedTime(pool.SilentSince);

    private void EndSilence(Pool pool)
    {
        pool.SilentSince = time.GetTimestamp();
        pool.NextSpareAfter = MinSilence;
    }

    /// <summary>The permission to send one request. It has no generation if it began on a spare connection.</summary>
    internal readonly record struct Lease(string Node, long? Generation, long SentAt);

    private sealed class Pool(int permits)
    {
        public SemaphoreSlim Permits { get; } = new(permits);

        /// <summary>The requests that hold a permit. Their leases have the current generation.</summary>
        public int Holders { get; set; }

        /// <summary>The requests in flight that hold no permit.</summary>
        public int Spares { get; set; }

        public long Generation { get; set; }

        /// <summary>The timestamp of the last response, or of the first request after an idle period.</summary>
        public long SilentSince { get; set; }

        /// <summary>The length of silence after which the next spare connection may be used.</summary>
        public TimeSpan NextSpareAfter { get; set; } = MinSilence;

        public long AnswersWhileFull { get; set; }
    }
}
