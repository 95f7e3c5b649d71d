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

    /// <summary>
    /// The same where they can confirm a finding. Replicas that get no CPU time stay behind while the machine is busy,
    /// in every repeat.
    /// </summary>
    public static IEnumerable<Cause> Confirming(Summary run) =>
        In(run).Where(cause => IsCertain(cause) || cause.Kind != CauseKind.PromiseBroken || !run.IsDisturbed);

    /// <summary>No busy machine brings this about, so it is a finding even if no repeat shows it.</summary>
    public static bool IsCertain(Cause cause) => cause
        is { Kind: CauseKind.CorruptRead or CauseKind.Crashed }
        or { Kind: CauseKind.PromiseBroken, Promise: not Promise.Converges };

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
