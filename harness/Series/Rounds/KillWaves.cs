using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Schedules the kills of one round in waves. Each wave kills the number of nodes given by <c>--kill</c>.
/// </summary>
/// <param name="DownNanos">The time from a kill to the restart.</param>
/// <param name="PauseNanos">The time from a wave's last restart to the next wave or the end of the round.</param>
internal sealed record KillWaves(int Count, long DownNanos, long PauseNanos)
{
    private const long Milli = 1_000_000;
    private const long StepNanos = 50 * Milli;
    private const long BetweenKillsNanos = 50 * Milli;

    /// <summary>The load after a catch-up: the second that the checks need, and room for a slower catch-up.</summary>
    private const long RecoveredNanos = 1_300 * Milli;

    private const long MinCatchUpNanos = 200 * Milli;
    private const long MaxCatchUpNanos = 5_000 * Milli;
    private const long MaxElectionNanos = 6_800 * Milli;

    /// <summary>The load that measures a cluster once it has adapted to the loss of its nodes.</summary>
    private const long DegradedNanos = 700 * Milli;

    /// <summary>The load after a node has caught up, which shows a stall at its return.</summary>
    private const long ReturnNanos = 500 * Milli;

    private const long MaxReturnNanos = 2_000 * Milli;

    /// <summary>The time that is allowed for the first catch-up under load, before any has been measured.</summary>
    private const long FirstCatchUpNanos = 1_500 * Milli;

    /// <summary>The healthy time before the first wave.</summary>
    private long FirstKillNanos { get; init; } = 100 * Milli;

    /// <summary>
    /// Plans one wave of minimal length, for a schedule that waits for the successor and the recovery. With a shorter
    /// pause, the outages of two waves would count as one.
    /// </summary>
    public static KillWaves Shortest(int kills) =>
        new(1, (100 * Milli) + (kills * BetweenKillsNanos), Outage.CalmNanos + BetweenKillsNanos);

    /// <summary>Plans one wave whose nodes stay down until the cluster has been measured without them.</summary>
    /// <param name="kills">The number of nodes to kill.</param>
    /// <param name="failoverNanos">The expected time without writes, or null if it is unknown.</param>
    /// <param name="catchUpNanos">The expected time from a restart until the node has caught up.</param>
    public static KillWaves Single(int kills, long? failoverNanos, long catchUpNanos)
    {
        if (failoverNanos is not { } expected)
        {
            return OneWave(kills, MaxElectionNanos, MaxReturnNanos);
        }

        // Elections take a random time, so the next one may be slower. It must fill less than half of the degraded
        // phase, or that phase's median latency would measure the election instead of the new leader.
        var overrunNanos = Math.Max(0, (expected * 3 / 2) - PlannedPhases.TransientNanos);
        var electionNanos = Math.Min(PlannedPhases.TransientNanos + (2 * overrunNanos), MaxElectionNanos);

        // A store that is slow to notice a death may be as slow to notice the return.
        var returnNanos = overrunNanos > 0 ? MaxReturnNanos : Math.Min(catchUpNanos + ReturnNanos, MaxReturnNanos);
        return OneWave(kills, electionNanos, returnNanos);
    }

    /// <summary>Like <see cref="Single"/>, but also measures the healthy cluster and the whole rebuild.</summary>
    public static KillWaves ThroughStates(int kills, long? failoverNanos, long catchUpNanos)
    {
        var wave = Single(kills, failoverNanos, catchUpNanos);
        var rebuildNanos = RoundUp((catchUpNanos > 0 ? catchUpNanos : FirstCatchUpNanos) + ReturnNanos);
        return wave with { FirstKillNanos = DegradedNanos, PauseNanos = Math.Max(wave.PauseNanos, rebuildNanos) };
    }

    /// <summary>Plans a gate's kill of followers, whose load goes on after they have caught up.</summary>
    /// <param name="kills">The number of followers to kill.</param>
    /// <param name="catchUpNanos">The expected time from the restart until they have caught up.</param>
    public static KillWaves UntilRecovered(int kills, long catchUpNanos) =>
        OneWave(kills, PlannedPhases.TransientNanos, Math.Max(MinCatchUpNanos, catchUpNanos) + RecoveredNanos);

    /// <summary>Returns the round's longest catch-up that is short enough to wait for, or 0 if there is none.</summary>
    public static long LongestCatchUpNanos(IEnumerable<FinishedRun> round)
    {
        var catchUps =
            from run in round
            from row in run.Run.Faults
            from kill in run.Summary.Faults
            where kill.Id == row.Id
            select kill.CaughtUpNs - row.HealRequestedNs;
        return catchUps.Where(nanos => nanos <= MaxCatchUpNanos).Max() ?? 0;
    }

    /// <summary>Returns the round's longest time without writes, or null if that of any kill is unknown.</summary>
    public static long? LongestFailoverNanos(IEnumerable<FinishedRun> round)
    {
        var stalls = round.SelectMany(run => run.Summary.Faults).Select(kill => kill.WriteStallNs).ToList();
        return stalls.Contains(null) ? null : stalls.Max();
    }

    /// <summary>
    /// Adds the kills to a spec. The leader is killed last, because followers can be identified only while there is a
    /// leader.
    /// </summary>
    public RunSpec AddTo(RunSpec healthy, int kills, bool hasLeader, bool killsLeader)
    {
        List<string> faults = [];
        for (var wave = 0; wave < Count; wave++)
        {
            for (var i = 0; i < kills; i++)
            {
                var role = killsLeader && i == kills - 1 ? "primary" : "replica";
                var target = hasLeader ? role : "any";
                var at = DurationText.Format(FirstKillNanos + (wave * PeriodNanos(kills)) + (i * BetweenKillsNanos));

                // The first wave is still a sample if the cluster does not recover in time for another.
                var condition = wave == 0 ? "" : " if possible";
                faults.Add($"kill:{target}@{at} for {DurationText.Format(DownNanos)}{condition}");
            }
        }

        return healthy.WithFaults(faults).With(Flags.Duration, FirstKillNanos + (Count * PeriodNanos(kills)));
    }

    private static KillWaves OneWave(int kills, long transientNanos, long pauseNanos) =>
        new(1, (kills * BetweenKillsNanos) + RoundUp(transientNanos) + DegradedNanos, RoundUp(pauseNanos));

    /// <summary>Rounds a measured time, because it appears in the command that reproduces a round.</summary>
    private static long RoundUp(long nanos) => (nanos + StepNanos - 1) / StepNanos * StepNanos;

    private long PeriodNanos(int kills) => ((kills - 1) * BetweenKillsNanos) + DownNanos + PauseNanos;
}
