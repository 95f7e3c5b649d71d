namespace Testbed.Harness.Series.Hunting;

/// <summary>The times by which a run's faults are paced: what the store has shown, within sane bounds.</summary>
internal sealed record Pace(long FailoverNanos, long RestartNanos, long RunNanos)
{
    private const long Milli = 1_000_000;
    private const long Second = 1_000 * Milli;
    private const long MinFailoverNanos = 300 * Milli;

    /// <summary>A run has room for about so many failovers and restarts.</summary>
    private const int RecoveriesPerRun = 12;

    public static Pace Of(StoreKnowledge known, int nodes)
    {
        var failover = nodes == 1 ? MinFailoverNanos
            : Math.Clamp(known.FailoverNanos ?? Second, MinFailoverNanos, 4 * Second);
        var restart = Math.Clamp(known.RestartNanos ?? (Second / 2), 100 * Milli, 4 * Second);
        var seconds = Math.Clamp(RecoveriesPerRun * (failover + restart) / Second, 6, nodes == 1 ? 10 : 16);
        return new Pace(failover, restart, seconds * Second);
    }
}
