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

    /// <summary>Returns a note if the user's <c>--failover-wait</c> cannot wait for a successor, or null.</summary>
    public static string? WhyNoWait(RunRequest run, StoreFacts store)
    {
        if (!run.Context.IsSingle || !run.Spec.IsMeant(Flags.FailoverWait) || run.Spec.Get(Flags.FailoverWait) == 0)
        {
            return null;
        }

        if (!run.Faults.AreAsked)
        {
            return "--failover-wait has no effect, because the run has no faults; add --failovers N";
        }

        var lack = store.System.Facts.HasLeader ? "no node that could take over" : "no known primary";
        return store.MayFailOver ? null : $"--failover-wait waits only for recoveries, because {store.Name} has {lack}";
    }

    private static bool MayKillLeaderForDefaultTime(FaultRequest faults, StoreFacts store) =>
        faults is { Kill: > 0, RestartAtNanos: null, NoRestart: false, Pause: 0, Faults: [], KillRole: not "follower" }
        && faults.Kill <= store.MaxDown && store.MayFailOver;
}
