using Testbed.Checker;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Shrinking;

/// <summary>A cause of a run's verdict that other runs are to show again.</summary>
/// <param name="Text">What it is called on the screen.</param>
internal sealed record Symptom(Cause Cause, string Text)
{
    /// <summary>Any wrong answer shows it, so a run can stop at the first one.</summary>
    public bool AllowsFailFast => Cause is { Kind: CauseKind.PromiseBroken, Promise: Promise.Linearizable };

    /// <summary>The gravest cause that faults could bring about, the store's failures first; null: none.</summary>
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

    /// <summary>Nodes may differ between two runs, since each elects its own leader.</summary>
    public static bool AreSame(Cause one, Cause other) =>
        KindOf(one) == KindOf(other) && one.Promise == other.Promise && one.Threshold == other.Threshold;

    public bool IsIn(Summary run) => run.RootCauses().Any(cause => AreSame(cause, Cause));

    private static bool IsStoresFailure(Cause cause) =>
        cause.Blame == Blame.Store && !VerdictTable.VerdictOf(cause).Counts();

    /// <summary>A crash that still happens once all faults are left out is the same crash.</summary>
    private static CauseKind KindOf(Cause cause) => cause.Kind == CauseKind.NodeEnded ? CauseKind.Crashed : cause.Kind;

    private static string? Describe(Cause cause, Summary run) => cause.Kind switch
    {
        CauseKind.CorruptRead => "corrupt values",
        CauseKind.PromiseBroken when cause.Promise is null or Promise.Linearizable => "wrong answers",
        CauseKind.PromiseBroken => "a broken promise: "
            + string.Concat(run.Promises.Where(each => each.Promise == cause.Promise).Select(PromiseText.Of)),
        CauseKind.Crashed => "a node that crashed",
        CauseKind.RefusedToStart => "a node that refused to start",
        CauseKind.NodeEnded or CauseKind.AllowedStop => "a node that ended by itself or did not come back",
        CauseKind.OutOfMemory => "a node that ran out of memory",
        CauseKind.FaultNotAsPlanned => "a fault that did not go as planned",
        CauseKind.KeysUnanswered => "keys that give no answer",
        CauseKind.CheckUndecided or CauseKind.PromiseNotJudged => "an undecided verdict",
        CauseKind.AllowedAnomaly => "wrong answers that break no promise",
        CauseKind.ThresholdMissed => "a missed threshold: " + cause.Threshold,
        _ => null,
    };
}
