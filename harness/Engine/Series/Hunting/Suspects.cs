using Testbed.Checker;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Selects the causes of a verdict that may indicate a bug in the store.</summary>
internal static class Suspects
{
    /// <summary>Returns a run's suspect causes. Definite bugs come first, and ties are ordered by severity.</summary>
    public static IEnumerable<Cause> In(Summary run) => run.RootCauses()
        .Where(cause => cause.Blame == Blame.Store && IsSuspect(cause, run))
        .OrderByDescending(IsCertain);

    /// <summary>Returns one suspect cause per finding name, without those that are consequences of another.</summary>
    public static List<Cause> Distinct(Summary run)
    {
        var all = In(run).ToList();
        return [.. all.Where(cause => !all.Exists(other => Follows(cause, other)))
            .DistinctBy(cause => FindingName.Of(cause, run))];
    }

    /// <summary>
    /// Returns true if a repeat with the same cause confirms it. On a busy machine, replicas that are starved of CPU
    /// lag in every repeat. Divergence then counts only if a replica keeps responding but makes no progress.
    /// </summary>
    public static bool Confirms(Summary repeat, Cause cause) =>
        cause.Promise != Promise.Converges || !repeat.IsDisturbed || repeat.Replicas is { StoodStill: true };

    /// <summary>Returns the crash or failed start behind a cause, or null for any other kind of cause.</summary>
    public static Reaction? StopOf(Cause cause, Summary run) => run.Reactions?.FirstOrDefault(
        reaction => reaction.IsStop && reaction.ToCause() with { Detail = cause.Detail } == cause);

    /// <summary>
    /// Returns true if a busy machine cannot explain the cause, so it is a finding even if it is never reproduced.
    /// </summary>
    public static bool IsCertain(Cause cause) => cause
        is { Kind: CauseKind.CorruptRead or CauseKind.Crashed }
        or { Kind: CauseKind.PromiseBroken, Promise: not Promise.Converges };

    private static bool Follows(Cause cause, Cause other) => cause switch
    {
        { Kind: CauseKind.KeysUnanswered } => other.Node is not null,
        { Kind: CauseKind.PromiseBroken } when other.Kind == CauseKind.CorruptRead => true,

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

        // A crash before the first fault voids a run, but is as much a bug as a later one.
        CauseKind.NodeEnded or CauseKind.OutOfMemory => run.Check.Operations > 0,

        // A hunt injects only faults that the store should survive, provided that they all went as planned.
        CauseKind.KeysUnanswered => run.Faults.Any(fault => fault.AppliedNs is not null)
            && run.Causes.All(other => other.Kind != CauseKind.FaultNotAsPlanned),
        _ => false,
    };
}
