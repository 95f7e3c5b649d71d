using Testbed.Clients.Connections;

namespace Testbed.Clients.Http;

/// <summary>
/// Limits the concurrent requests to each node, and so its connections. A request that the store dropped holds its
/// connection until it times out, so a fixed limit would prolong an outage until then. A silent node therefore gets an
/// occasional request on a spare connection, and the requests that one overtakes no longer count. Thread-safe.
/// </summary>
/// <param name="size">The number of concurrent requests to a node that keeps responding.</param>
/// <param name="spare">The number of further requests to a node that is or was silent.</param>
internal sealed class HttpPools(int size, int spare, TimeProvider time, TimeSpan roundTrip = default)
{
    /// <summary>
    /// The silence must grow by this factor between two spare connections. An outage is then overestimated by at most
    /// 3 %, and five seconds of silence take about 180 connections at any rate.
    /// </summary>
    private const double Growth = 1.03;

    private static readonly TimeSpan MinSilence = TimeSpan.FromMilliseconds(25);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Pool> _pools = new(StringComparer.Ordinal);

    public int MaxConnections => size + spare;

    public ConnectionUse Use { get; } = new();

    /// <summary>Waits until a request may be sent. The caller must pass the lease to <see cref="Leave"/>.</summary>
    /// <param name="deadline">Is told how long the request waited, and why. May be null.</param>
    public async ValueTask<Lease> EnterAsync(string node, Deadline? deadline, CancellationToken cancel)
    {
        var queuedAt = time.GetTimestamp();
        Pool? pool;
        lock (_lock)
        {
            if (!_pools.TryGetValue(node, out pool))
            {
                pool = _pools[node] = new Pool(size, new ServiceWatch(roundTrip, time));
            }

            var isFull = pool.Permits.CurrentCount == 0;
            if (isFull && pool.Spares < spare && Silence(pool) is var silence && silence >= pool.NextSpareAfter)
            {
                pool.NextSpareAfter = silence * Growth;
                pool.Spares++;
                pool.Service.Sent();
                Use.Enter();
                return new Lease(node, Generation: null, time.GetTimestamp());
            }
        }

        var permit = pool.Permits.WaitAsync(cancel);
        if (!permit.IsCompleted)
        {
            await permit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            EndWait(pool, queuedAt, deadline, hasTimedOut: permit.IsCanceled);
            if (permit.IsCompletedSuccessfully && cancel.IsCancellationRequested)
            {
                // The request timed out just as its turn came, so it must not count as unanswered.
                pool.Permits.Release();
                cancel.ThrowIfCancellationRequested();
            }
        }

        await permit;
        lock (_lock)
        {
            if (pool.Holders + pool.Spares == 0)
            {
                EndSilence(pool);
            }

            pool.Holders++;
            pool.Service.Sent();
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

            pool.Service.Ended(lease.SentAt, isAnswered);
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

    private void EndWait(Pool pool, long queuedAt, Deadline? deadline, bool hasTimedOut)
    {
        lock (_lock)
        {
            if (pool.Service.EndWait(queuedAt, deadline?.Timeout ?? TimeSpan.MaxValue) is not { } wait)
            {
                return;
            }

            deadline?.AddWait(wait);
            if (wait.BlamesPool(hasTimedOut))
            {
                Use.AddWait();
            }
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

    private sealed class Pool(int permits, ServiceWatch service)
    {
        public ServiceWatch Service => service;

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
    }
}
