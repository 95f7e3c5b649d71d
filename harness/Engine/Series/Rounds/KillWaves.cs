using Testbed.Faults;
using Testbed.Harness.Runs;
using Testbed.Harness.Runs.Specs;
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
    private const long FirstKillNanos = 100 * Milli;
    private const long BetweenKillsNanos = 50 * Milli;

    /// <summary>The load after a catch-up: the second that the checks need, and room for a slower catch-up.</summary>
    private const long RecoveredNanos = 1_300 * Milli;

    private const long MinCatchUpNanos = 200 * Milli;
    private const long MaxCatchUpNanos = 5_000 * Milli;

    /// <summary>
    /// Plans one wave of minimal length, for a schedule that waits for the successor and the recovery. With a shorter
    /// pause, the outages of two waves would count as one.
    /// </summary>
    public static KillWaves Shortest(int kills) =>
        new(1, (100 * Milli) + (kills * BetweenKillsNanos), Outage.CalmNanos + BetweenKillsNanos);

    /// <summary>
    /// Plans a single wave of kills that keeps the nodes down long enough to measure degraded performance.
    /// </summary>
    /// <param name="isQuick">True if an election and a restart take well under a second.</param>
    public static KillWaves Single(int kills, bool isQuick)
    {
        var degradedNanos = (isQuick ? 700 : 6_000) * Milli;
        var downNanos = PhaseTracker.TransientNanos + (kills * BetweenKillsNanos) + degradedNanos;
        return new KillWaves(1, downNanos, (isQuick ? 500 : 2_000) * Milli);
    }

    /// <summary>Plans a gate's kill of followers, whose load goes on after they have caught up.</summary>
    /// <param name="kills">The number of followers to kill.</param>
    /// <param name="catchUpNanos">The expected time from the restart until they have caught up.</param>
    public static KillWaves UntilRecovered(int kills, long catchUpNanos) =>
        Single(kills, isQuick: true) with { PauseNanos = Math.Max(MinCatchUpNanos, catchUpNanos) + RecoveredNanos };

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

    /// <summary>Returns true if writes resumed within a second of every kill in the round.</summary>
    public static bool ElectsQuickly(IEnumerable<FinishedRun> round) =>
        round.SelectMany(run => run.Summary.Faults).All(kill => kill.WriteStallNs < 1_000 * Milli);

    /// <summary>
    /// Adds the kills to a spec. The leader is killed last, because followers can be identified only while there is a
    /// leader.
    /// </summary>
    public RunSpec AddTo(RunSpec healthy, RunOptions run, bool killsLeader)
    {
        var kills = run.Faults.Kill;
        List<string> faults = [];
        for (var wave = 0; wave < Count; wave++)
        {
            for (var i = 0; i < kills; i++)
            {
                var role = killsLeader && i == kills - 1 ? "leader" : "follower";
                var target = run.System.Facts.HasLeader ? role : "any";
                var at = DurationText.Format(FirstKillNanos + (wave * PeriodNanos(kills)) + (i * BetweenKillsNanos));

                // The first wave is still a sample if the cluster does not recover in time for another.
                var condition = wave == 0 ? "" : " if possible";
                faults.Add($"kill:{target}@{at} for {DurationText.Format(DownNanos)}{condition}");
            }
        }

        return healthy.WithFaults(faults).With(Flags.Duration, FirstKillNanos + (Count * PeriodNanos(kills)));
    }

    private long PeriodNanos(int kills) => ((kills - 1) * BetweenKillsNanos) + DownNanos + PauseNanos;
}
