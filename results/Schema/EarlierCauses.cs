using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// Derives causes for summaries written before 0.3.0, which have none. The derived causes yield the recorded verdict.
/// </summary>
internal static class EarlierCauses
{
    public static IReadOnlyList<Cause> Of(Summary run)
    {
        var causes = OfVerdict(run);
        if (run.Verdict == VerdictKind.Unchecked || run.ExitCode == VerdictTable.InterruptedExitCode)
        {
            causes.Add(new Cause(CauseKind.Interrupted, "interrupted"));
        }

        foreach (var missed in run.Limits.Where(threshold => threshold.IsMet == false))
        {
            causes.Add(new Cause(CauseKind.ThresholdMissed, missed.Found) { Threshold = missed.Limit });
        }

        return VerdictTable.Sorted(causes);
    }

    private static List<Cause> OfVerdict(Summary run) => run.Verdict switch
    {
        VerdictKind.Invalid => Violations(run),
        VerdictKind.Void when run.Nodes.FirstOrDefault(node => node.IsDown) is { } down =>
            [new Cause(CauseKind.NodeEnded, run.VerdictReason) { Node = down.Node }],
        VerdictKind.Void => [new Cause(CauseKind.NotRecorded, run.VerdictReason)],
        VerdictKind.Unknown when run.ReadBack is { UnansweredKeys: > 0 } =>
            [new Cause(CauseKind.KeysUnanswered, run.VerdictReason)],
        VerdictKind.Unknown => [new Cause(CauseKind.CheckUndecided, run.VerdictReason)],
        VerdictKind.Found => [new Cause(CauseKind.AllowedAnomaly, run.VerdictReason)],
        _ => [],
    };

    private static List<Cause> Violations(Summary run)
    {
        List<Cause> causes = [];
        if (run.Check.CorruptReads > 0)
        {
            causes.Add(new Cause(CauseKind.CorruptRead, run.VerdictReason));
        }

        foreach (var broken in run.Promises.Where(finding => finding is { IsPromised: true, Held: false }))
        {
            causes.Add(new Cause(CauseKind.PromiseBroken, broken.Found) { Promise = broken.Promise });
        }

        causes.AddRange((run.Reactions ?? []).Where(reaction => reaction.IsUnfair).Select(stop => stop.ToCause()));
        if (causes.Count == 0)
        {
            // Release 0.1.0 checked only linearizability.
            causes.Add(new Cause(CauseKind.PromiseBroken, run.VerdictReason) { Promise = Promise.Linearizable });
        }

        return causes;
    }
}
