using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;

namespace Testbed.Harness.Planning;

/// <summary>Chooses how long to wait for a failover that may outlast a kill, or for a Pod's replacement.</summary>
internal static class SlowFailover
{
    /// <summary>
    /// An operator may set a grace period of half an hour that its servers never use. CloudNativePG's take this long.
    /// </summary>
    private const long LongestShutdownNanos = 180_000_000_000;

    public static Adjustment? Resolve(FaultSettings faults, StoreFacts store, FaultPlan plan)
    {
        if (faults.GivenWaitNanos is not null || !MayKillLeaderForDefaultTime(faults.Request, store)
            || store.System.MaxFailoverNanos is not { } limit
            || plan.Faults.All(kill => kill.HealAtNanos - kill.AtNanos >= limit))
        {
            return null;
        }

        var note = $"a killed primary stays down until it has a successor, for up to {DurationText.Format(limit)} "
            + "longer than planned (--failover-wait)";
        return Adjustment.Of(Flags.FailoverWait, limit, note);
    }

    /// <summary>A deleted primary may keep its role for the whole grace period of its Pod.</summary>
    public static Adjustment? OfGracePeriod(FaultSettings faults, StoreFacts store)
    {
        if (faults.Failovers == 0 || store.Containers?.Pods is not { } pods
            || (faults.Trigger is null && faults.FailoverBy != FaultKinds.Delete))
        {
            return null;
        }

        var whole = (long)pods.GracePeriod.TotalNanoseconds;
        var grace = Math.Min(whole, LongestShutdownNanos);
        var period = $"the Pods' grace period of {DurationText.Format(whole)}";
        if (faults.IsWaitMeant)
        {
            return faults.FailoverWaitNanos > grace ? null
                : new Adjustment($"WARNING: --failover-wait may expire before {period} does");
        }

        var wait = WaitWithGrace(store, pods.GracePeriod);
        var part = grace < whole ? $"{DurationText.Format(grace)} of " : "";
        return Adjustment.Of(Flags.FailoverWait, Math.Max(wait, faults.FailoverWaitNanos), $"each wait allows for {part}{period}");
    }

    /// <summary>Lets the schedule wait after each deletion, unless <c>--failover-wait</c> is 0.</summary>
    public static FaultPlan WithReadyWaits(FaultPlan plan, FaultSettings faults, StoreFacts store)
    {
        if (store.Containers?.Pods is not { } pods)
        {
            return plan;
        }

        var wait = faults.GivenWaitNanos ?? WaitWithGrace(store, pods.GracePeriod);
        return plan with { Faults = [.. plan.Faults.Select(WithWait)] };

        PlannedFault WithWait(PlannedFault fault) =>
            fault.Kind == FaultKinds.Delete && fault.Phase == FaultPhase.Measured
                ? fault with { ReadyWaitNanos = wait } : fault;
    }

    /// <summary>Returns a note if the user's <c>--failover-wait</c> cannot wait for a successor, or null.</summary>
    public static string? WhyNoWait(FaultSettings faults, StoreFacts store)
    {
        if (!faults.IsWaitMeant || faults.GivenWaitNanos == 0)
        {
            return null;
        }

        if (!faults.AreAsked)
        {
            return faults.HasApp ? null : "--failover-wait has no effect, because the run has no faults; add --failovers N";
        }

        var lack = store.System.Facts.HasLeader ? "no node that could take over" : "no known primary";
        return store.MayFailOver ? null : $"--failover-wait waits only for recoveries, because {store.Name} has {lack}";
    }

    private static long WaitWithGrace(StoreFacts store, TimeSpan gracePeriod)
    {
        var grace = Math.Min((long)gracePeriod.TotalNanoseconds, LongestShutdownNanos);
        return Math.Min(FailoverPlan.DefaultWaitNanos(store) + grace, FaultPlan.MaxFailoverWaitNanos);
    }

    private static bool MayKillLeaderForDefaultTime(FaultRequest faults, StoreFacts store) =>
        faults is { Kill: > 0, RestartAtNanos: null, NoRestart: false, Pause: 0, Faults: [], KillRole: not "replica" }
        && faults.Kill <= store.MaxDown && store.MayFailOver;
}
