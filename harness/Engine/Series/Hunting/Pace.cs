namespace Testbed.Harness.Series.Hunting;

/// <summary>The times by which a run's faults are paced: what the store has shown, within sane bounds.</summary>
internal sealed record Pace(long FailoverNanos, long RestartNanos, long RunNanos)
{
    private const long Milli = 1_000_000;
    private const long Second = 1_000 * Milli;
    private const long MinFailoverNanos = 300 * Milli;

    /// <summary>A run has room for about so many failovers and restarts.</summary>
    private const int RecoveriesPerRun = 12;

    /// <summary>However slow the store is, a run has room for a whole episode.</summary>
    private const int MinFailoversPerRun = 6;

    public static Pace Of(StoreKnowledge known, int nodes)
    {
        var failover = nodes == 1 ? MinFailoverNanos
            : Math.Clamp(known.Failovers.MedianNanos ?? Second, MinFailoverNanos, 10 * Second);
        var restart = Math.Clamp(known.RestartNanos ?? (Second / 2), 100 * Milli, 4 * Second);
        var seconds = Math.Clamp(RecoveriesPerRun * (failover + restart) / Second, 6, nodes == 1 ? 10 : 16);
        seconds = Math.Max(seconds, MinFailoversPerRun * failover / Second);
        return new Pace(failover, restart, seconds * Second);
    }
}
