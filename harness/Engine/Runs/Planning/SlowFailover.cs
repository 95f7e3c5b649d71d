using Testbed.Faults;
using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Runs.Planning;

/// <summary>Chooses <c>--failover-wait</c> for a store whose failover may outlast a kill of default length.</summary>
internal static class SlowFailover
{
    public static RunOptions Resolve(RunOptions run, FaultPlan plan)
    {
        UsageException.ThrowIf(
            run.FailoverWaitNanos > FaultPlan.MaxFailoverWaitNanos, "--failover-wait must be at most 1h",
            Flags.FailoverWait);
        if (run.Spec.Has(Flags.FailoverWait) || !MayKillLeaderForDefaultTime(run)
            || run.System.MaxFailoverNanos is not { } limit
            || plan.Faults.All(kill => kill.HealAtNanos - kill.AtNanos >= limit))
        {
            return run;
        }

        var note = $"a killed leader stays down until it has a successor, for up to {DurationText.Format(limit)} "
            + "longer than planned (--failover-wait)";
        return run.With(run.Spec.Derive(Flags.FailoverWait, limit).WithNotes([.. run.Notes, note]));
    }

    private static bool MayKillLeaderForDefaultTime(RunOptions run) =>
        run.Faults is { Kill: > 0, RestartAtNanos: null, NoRestart: false, Pause: 0, Faults: [] }
        && run.Faults.KillRole != "follower" && run.Faults.Kill <= run.Tolerance && run.System.Facts.HasLeader;
}
