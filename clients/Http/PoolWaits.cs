using Testbed.Clients.Connections;

namespace Testbed.Clients.Http;

/// <summary>
/// Counts the requests that wait because a node's connection pool is persistently full. Requests that queue for an
/// unresponsive node are not counted, because more connections would not help. Thread-safe.
/// </summary>
internal sealed class PoolWaits(int poolSize)
{
    public const string Counter = "pool_waits";

    /// <summary>
    /// The fraction of operations that must wait for a connection to trigger a warning. Fewer waits do not affect the
    /// 99th percentile.
    /// </summary>
    private const double MinShare = 0.01;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Pool> _pools = new(StringComparer.Ordinal);
    private long _count;

    public long Count => Interlocked.Read(ref _count);

    public ConnectionUse Use { get; } = new();

    /// <summary>Returns a warning if enough operations waited to distort the latencies, and null otherwise.</summary>
    public static string? Warning(IReadOnlyDictionary<string, long> counters, long operations)
    {
        var waits = counters.GetValueOrDefault(Counter);
        if (waits <= operations * MinShare)
        {
            return null;
        }

        return FormattableString.Invariant($"WARNING: {waits:N0} requests waited in the harness for a connection, ")
            + "which adds to their latency; raise the client setting 'pool_size'";
    }

    public void Enter(string node)
    {
        lock (_lock)
        {
            var pool = _pools.GetValueOrDefault(node);
            if (pool.InFlight < poolSize)
            {
                pool.AnswersWhileFull = 0;
                Use.Enter();
            }
            else if (pool.AnswersWhileFull >= poolSize)
            {
                Interlocked.Increment(ref _count);
            }

            pool.InFlight++;
            _pools[node] = pool;
        }
    }

    public void Leave(string node, bool isAnswered)
    {
        lock (_lock)
        {
            var pool = _pools[node];
            pool.InFlight--;
            if (pool.InFlight < poolSize)
            {
                Use.Leave();
            }

            pool.AnswersWhileFull = isAnswered ? pool.AnswersWhileFull + 1 : 0;
            _pools[node] = pool;
        }
    }

    private record struct Pool(int InFlight, long AnswersWhileFull);
}
