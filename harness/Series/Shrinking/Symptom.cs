using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>The failure in the original run that shrinking tries to reproduce.</summary>
/// <param name="Text">The description shown to the user.</param>
internal sealed record Symptom(Cause Cause, string Text)
{
    /// <summary>True if any wrong result reproduces the symptom, so that a run can stop at the first one.</summary>
    public bool AllowsFailFast => Cause is { Kind: CauseKind.PromiseBroken, Promise: Promise.Linearizable };

    /// <summary>
    /// Returns the most severe cause that faults could have produced, preferring failures of the store. Returns null if
    /// there is none.
    /// </summary>
    public static Symptom? Of(Summary run)
    {
        foreach (var cause in run.RootCauses().OrderByDescending(IsStoresFailure))
        {
            if (Describe(cause, run) is { } text)
            {
                return new Symptom(cause, text);
            }
        }

        return null;
    }

    /// <summary>
    /// Compares two causes. Ignores which node was affected, since each run may elect a different leader.
    /// </summary>
    public static bool AreSame(Cause one, Cause other) =>
        KindOf(one) == KindOf(other) && one.Promise == other.Promise && one.Threshold == other.Threshold;

    public bool IsIn(Summary run) => run.RootCauses().Any(cause => AreSame(cause, Cause));

    private static bool IsStoresFailure(Cause cause) =>
        cause.Blame == Blame.Store && !VerdictTable.VerdictOf(cause).Counts();

    /// <summary>
    /// Returns the cause type to use for comparison. A node exit in a run without faults is treated as a crash, so that
    /// the symptom still matches after all faults have been removed.
    /// </summary>
    private static CauseKind KindOf(Cause cause) => cause.Kind == CauseKind.NodeEnded ? CauseKind.Crashed : cause.Kind;

    private static string? Describe(Cause cause, Summary run) => cause.Kind switch
    {
        CauseKind.CorruptRead => "corrupt values",
        CauseKind.PromiseBroken when cause.Promise is null or Promise.Linearizable => "wrong answers",
        CauseKind.PromiseBroken => "a broken promise: "
            + string.Concat(run.Promises.Where(each => each.Promise == cause.Promise).Select(PromiseText.Of)),
        CauseKind.Crashed => "a node that crashed",
        CauseKind.RefusedToStart => "a node that refused to start",
        CauseKind.NodeEnded or CauseKind.AllowedStop => "a node that exited unexpectedly or did not come back",
        CauseKind.OutOfMemory => "a node that ran out of memory",
        CauseKind.FaultNotAsPlanned => "a fault that did not go as planned",
        CauseKind.KeysUnanswered => "keys that cannot be read",
        CauseKind.CheckUndecided or CauseKind.PromiseNotJudged => "an undecided verdict",
        CauseKind.AllowedAnomaly => "wrong answers that break no promise",
        CauseKind.ThresholdMissed => "a missed threshold: " + cause.Threshold,
        _ => null,
    };
}
