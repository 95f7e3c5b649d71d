using Testbed.Checker;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Which causes of a verdict may be a bug of the store. Pure.</summary>
internal static class Suspects
{
    /// <summary>The suspect causes of a run: first those that are certain, and else the gravest.</summary>
    public static IEnumerable<Cause> In(Summary run) => run.RootCauses()
        .Where(cause => cause.Blame == Blame.Store && IsSuspect(cause, run))
        .OrderByDescending(IsCertain);

    /// <summary>The same without those that only follow from another, and one of each name.</summary>
    public static List<Cause> Distinct(Summary run)
    {
        var all = In(run).ToList();
        return [.. all.Where(cause => !all.Exists(other => Follows(cause, other)))
            .DistinctBy(cause => FindingName.Of(cause, run))];
    }

    /// <summary>
    /// Whether a repeat that shows the cause confirms it. Replicas that get little CPU time stay behind in every repeat
    /// on a busy machine. But one that answers all the time and never moves is not merely slow.
    /// </summary>
    public static bool Confirms(Summary repeat, Cause cause) =>
        cause.Promise != Promise.Converges || !repeat.IsDisturbed || repeat.Replicas is { StoodStill: true };

    /// <summary>The crash or failed start that a cause stands for; null: it is of another kind.</summary>
    public static Reaction? StopOf(Cause cause, Summary run) => run.Reactions?.FirstOrDefault(
        reaction => reaction.IsStop && reaction.ToCause() with { Detail = cause.Detail } == cause);

    /// <summary>No busy machine brings this about, so it is a finding even if no repeat shows it.</summary>
    public static bool IsCertain(Cause cause) => cause
        is { Kind: CauseKind.CorruptRead or CauseKind.Crashed }
        or { Kind: CauseKind.PromiseBroken, Promise: not Promise.Converges };

    private static bool Follows(Cause cause, Cause other) => cause switch
    {
        { Kind: CauseKind.KeysUnanswered } => other.Node is not null,
        { Kind: CauseKind.PromiseBroken } when other.Kind == CauseKind.CorruptRead => true,

        // What breaks a level of isolation breaks all stronger ones.
        { Promise: { } broken } when other.Promise is { } also => Promises.LevelOf(also) < Promises.LevelOf(broken),
        _ => false,
    };

    private static bool IsSuspect(Cause cause, Summary run) => IsCertain(cause) || cause.Kind switch
    {
        CauseKind.PromiseBroken or CauseKind.RefusedToStart => true,

        // A node that runs after a plain kill, and never serves again.
        CauseKind.AllowedStop => (run.Reactions ?? []).Any(reaction =>
            reaction is { Kind: ReactionKind.RefusedToStart, NeededOthers: false }
            && FaultKinds.Find(reaction.Fault) is { Harm: DataHarm.None, Empties: false, RunsOut: false }),

        // A crash before the first fault voids a run, but is as much a bug as a later one.
        CauseKind.NodeEnded or CauseKind.OutOfMemory => run.Check.Operations > 0,

        // A hunt gives only faults that the store should survive, unless one has gone otherwise than planned.
        CauseKind.KeysUnanswered => run.Faults.Any(fault => fault.AppliedNs is not null)
            && run.Causes.All(other => other.Kind != CauseKind.FaultNotAsPlanned),
        _ => false,
    };
}
