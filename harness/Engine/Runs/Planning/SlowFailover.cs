using Testbed.Faults;
using Testbed.Harness.Runs.Specs;

namespace Testbed.Harness.Runs.Planning;

/// <summary>Chooses <c>--failover-wait</c> for a store whose failover may outlast a kill of default length.</summary>
internal static class SlowFailover
{
    public static RunRequest Resolve(RunRequest run, StoreFacts store, FaultPlan plan)
    {
        if (run.Spec.Has(Flags.FailoverWait) || !MayKillLeaderForDefaultTime(run.Faults.Request, store)
            || run.System.MaxFailoverNanos is not { } limit
            || plan.Faults.All(kill => kill.HealAtNanos - kill.AtNanos >= limit))
        {
            return run;
        }

        var note = $"a killed leader stays down until it has a successor, for up to {DurationText.Format(limit)} "
            + "longer than planned (--failover-wait)";
        return run.With(run.Spec.Derive(Flags.FailoverWait, limit).WithNotes([.. run.Spec.Notes, note]));
    }

    private static bool MayKillLeaderForDefaultTime(FaultRequest faults, StoreFacts store) =>
        faults is { Kill: > 0, RestartAtNanos: null, NoRestart: false, Pause: 0, Faults: [], KillRole: not "follower" }
        && faults.Kill <= store.MaxDown && store.MayFailOver;
}
