using Testbed.Checker;

namespace Testbed.Results;

/// <summary>
/// Brings the manifests and summaries of earlier releases into today's form when they are read. A field is derived
/// only from what the run recorded, and otherwise stays null. Today's files pass unchanged.
/// </summary>
public static class ResultUpgrade
{
    /// <summary>Release 0.1.0 stored its one label as an option.</summary>
    public static Manifest Of(Manifest run) =>
        run.Labels.Count == 0 && run.Options.GetValueOrDefault("label") is { Length: > 0 } label
            ? run with { Labels = [label] } : run;

    public static Summary Of(Summary run) => run with
    {
        Causes = run.Causes.Count > 0 ? run.Causes : CausesOf(run),
        Recoveries = run.HasRecoveries ? run.Recoveries : [.. RecoveriesOf(run).OrderBy(each => each.StartNs)],
        Operations = [.. run.Operations.Select(WithOfferedLatencies)],
    };

    /// <summary>Summaries before 0.3.0 have no causes. The derived ones yield the recorded verdict.</summary>
    private static IReadOnlyList<Cause> CausesOf(Summary run)
    {
        var causes = OfVerdict(run);
        if (run.Verdict == VerdictKind.Unchecked || run.ExitCode == VerdictTable.InterruptedExitCode)
        {
            var detail = run.Verdict == VerdictKind.Unchecked ? run.VerdictReason : "interrupted";
            causes.Add(new Cause(CauseKind.Interrupted, detail));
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

    /// <summary>Summaries before 0.9.0 have only the times of recoveries, in their spikes and faults.</summary>
    private static IEnumerable<RecoveryMetrics> RecoveriesOf(Summary run)
    {
        foreach (var spike in run.Spikes ?? [])
        {
            var state = spike switch
            {
                { RecoveryNs: not null } => RecoveryState.Recovered,
                { IsMeasured: false, ObservedNs: < RecoveryMetrics.MinObservedNanos } => RecoveryState.TooShort,
                { IsMeasured: false } => RecoveryState.NoBaseline,
                { IsGoodputBack: true } => RecoveryState.LatencyHigh,
                _ => RecoveryState.GoodputDown,
            };
            yield return new RecoveryMetrics(
                null, spike.StartNs, spike.EndNs, spike.ObservedNs, state, spike.RecoveryNs);
        }

        var start = run.Phases.FirstOrDefault(phase => PhaseNames.IsMeasured(phase.Name))?.StartNs ?? 0;
        var end = start + run.MeasuredNs;
        var faults = run.Faults.Where(fault => fault.AppliedNs >= start && fault.AppliedNs < end).ToList();
        var hasBaseline = faults.Min(fault => fault.AppliedNs) - start > RecoveryMetrics.MinBaselineNanos;
        var observed = end - faults.Max(fault => fault.CaughtUpNs ?? fault.HealedNs ?? fault.AppliedNs) ?? 0;
        foreach (var fault in faults)
        {
            var state = fault switch
            {
                { FullRecoveryNs: not null } => RecoveryState.Recovered,
                _ when !hasBaseline => RecoveryState.NoBaseline,
                _ when observed < RecoveryMetrics.MinObservedNanos => RecoveryState.TooShort,
                _ => RecoveryState.NotRecovered,
            };
            var applied = fault.AppliedNs!.Value;
            yield return new RecoveryMetrics(fault.Id, applied, applied, observed, state, fault.FullRecoveryNs);
        }
    }

    /// <summary>
    /// Release 0.1.0 lacks most percentiles of all offered operations. Each gets the closest percentile of the
    /// successful operations that is an upper bound.
    /// </summary>
    private static OperationSummary WithOfferedLatencies(OperationSummary metrics)
    {
        return metrics with
        {
            OfferedP50Us = metrics.OfferedP50Us ?? Bound(500),
            OfferedP90Us = metrics.OfferedP90Us ?? Bound(900),
            OfferedP95Us = metrics.OfferedP95Us ?? Bound(950),
            OfferedP99Us = metrics.OfferedP99Us ?? Bound(990),
            OfferedP999Us = metrics.OfferedP999Us ?? Bound(999),
        };

        double? Bound(int perMille)
        {
            var rank = LatencyPoint.Rank(metrics.Offered, perMille);
            var isAllAnswered = metrics.Answered == metrics.Offered;
            var bounds = LatencyPoint.All.Where(each =>
                (isAllAnswered && each.PerMille == perMille) || rank * 1000 <= metrics.Answered * each.PerMille);
            return bounds.Min(each => each.Good(metrics));
        }
    }
}
