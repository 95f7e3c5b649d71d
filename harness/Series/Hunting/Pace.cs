namespace Testbed.Harness.Series.Hunting;

/// <summary>
/// The time scale of a run's faults, derived from the store's measured failover and restart times and clamped to a
/// practical range.
/// </summary>
internal sealed record Pace(long FailoverNanos, long RestartNanos, long RunNanos)
{
    private const long Milli = 1_000_000;
    private const long Second = 1_000 * Milli;
    private const long MinFailoverNanos = 300 * Milli;

    /// <summary>The approximate number of failovers and restarts that should fit in a run.</summary>
    private const int RecoveriesPerRun = 12;

    /// <summary>
    /// The minimum run duration as a multiple of the failover time, so that a complete fault scenario fits even for a
    /// slow store.
    /// </summary>
    private const int MinFailoversPerRun = 6;

    /// <summary>A wait for a successor leaves room for a few elections with split votes.</summary>
    private const int FailoversPerWait = 4;

    /// <summary>
    /// The longest extra time for which a killed leader waits for its successor. It is 0 unless a failover was seen or
    /// declared, because a store without automatic failover would spend the budget waiting.
    /// </summary>
    public long FailoverWaitNanos { get; init; }

    public static Pace Of(StoreKnowledge known, HuntCluster cluster)
    {
        var nodes = cluster.Limits.Nodes;
        var failover = nodes == 1 ? MinFailoverNanos
            : Math.Clamp(known.Failovers.MedianNanos ?? Second, MinFailoverNanos, 60 * Second);
        var restart = Math.Clamp(known.RestartNanos ?? known.StartNanos ?? (Second / 2), 100 * Milli, 10 * Second);
        var seconds = Math.Clamp(RecoveriesPerRun * (failover + restart) / Second, 6, nodes == 1 ? 10 : 16);
        seconds = Math.Max(seconds, MinFailoversPerRun * failover / Second);
        var wait = known.Failovers.MedianNanos is null ? cluster.MaxFailoverNanos ?? 0 : FailoversPerWait * failover;
        return new Pace(failover, restart, seconds * Second) { FailoverWaitNanos = cluster.HasElections ? wait : 0 };
    }
}
