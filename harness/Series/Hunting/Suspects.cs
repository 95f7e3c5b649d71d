using Testbed.Checker;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Selects the failures in a run's verdict that may indicate a bug in the store.</summary>
internal static class Suspects
{
    /// <summary>
    /// Returns the failures in a run that may be bugs in the store. Definite bugs come first, and each group is ordered
    /// by severity.
    /// </summary>
    public static IEnumerable<Cause> In(Summary run) => run.RootCauses()
        .Where(cause => cause.Blame == Blame.Store && IsSuspect(cause, run))
        .OrderByDescending(IsCertain);

    /// <summary>
    /// Returns one suspected failure per finding name, omitting failures that are consequences of another one.
    /// </summary>
    public static List<Cause> Distinct(Summary run)
    {
        var all = In(run).ToList();
        return [.. all.Where(cause => !all.Exists(other => Follows(cause, other)))
            .DistinctBy(cause => FindingName.Of(cause, run))];
    }

    /// <summary>
    /// Returns true if a repeated run with the same failure confirms that it is a bug. On an overloaded machine,
    /// CPU-starved replicas lag in every run. In that case, replica divergence is confirmed only if a replica keeps
    /// responding but makes no progress.
    /// </summary>
    public static bool Confirms(Summary repeat, Cause cause) =>
        cause.Promise != Promise.Converges || !repeat.IsDisturbed || repeat.Replicas is { StoodStill: true };

    /// <summary>
    /// Returns the details of the node crash or failed start that a failure refers to, or null for any other kind of
    /// failure.
    /// </summary>
    public static Reaction? StopOf(Cause cause, Summary run) => run.Reactions?.FirstOrDefault(
        reaction => reaction.IsStop && reaction.ToCause() with { Detail = cause.Detail } == cause);

    /// <summary>
    /// Returns true if an overloaded machine cannot explain the failure, so it is reported as a bug even if it is never
    /// reproduced.
    /// </summary>
    public static bool IsCertain(Cause cause) => cause
        is { Kind: CauseKind.CorruptRead or CauseKind.Crashed }
        or { Kind: CauseKind.PromiseBroken, Promise: not Promise.Converges };

    private static bool Follows(Cause cause, Cause other) => cause switch
    {
        { Kind: CauseKind.KeysUnanswered } => other.Node is not null,
        { Kind: CauseKind.PromiseBroken } when other.Kind == CauseKind.CorruptRead => true,

        // Scans also see the lost or stale data that gets have revealed.
        { Promise: Promise.LinearizableScans } =>
            other is { Kind: CauseKind.PromiseBroken, Promise: Promise.Linearizable or Promise.NoLostWrites },

        // A violation of one isolation level also violates all stronger levels.
        { Promise: { } broken } when other.Promise is { } also => Promises.LevelOf(also) < Promises.LevelOf(broken),
        _ => false,
    };

    private static bool IsSuspect(Cause cause, Summary run) => IsCertain(cause) || cause.Kind switch
    {
        CauseKind.PromiseBroken or CauseKind.RefusedToStart => true,

        // The node restarted after a fault that left its data intact, but never served requests again.
        CauseKind.AllowedStop => (run.Reactions ?? []).Any(reaction =>
            reaction is { Kind: ReactionKind.RefusedToStart, NeededOthers: false }
            && FaultKinds.Find(reaction.Fault) is { Harm: DataHarm.None, Empties: false, RunsOut: false }),

        // A crash before the first fault gives the run a VOID verdict, but it still indicates a bug in the store.
        CauseKind.NodeEnded or CauseKind.OutOfMemory => run.Check.Operations > 0,

        // Unreadable keys indicate a bug, because a hunt injects only faults that the store should survive. This holds
        // only if every fault was applied and healed as planned.
        CauseKind.KeysUnanswered => run.Faults.Any(fault => fault.AppliedNs is not null)
            && run.Causes.All(other => other.Kind != CauseKind.FaultNotAsPlanned),
        _ => false,
    };
}
