using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Evaluates thresholds against a run's results.</summary>
public static class ThresholdCheck
{
    private const string LostName = "lost";

    /// <summary>
    /// Adds the threshold results to the summary. If a valid run fails a threshold, its exit code and reason reflect
    /// that. Thresholds are not evaluated for other runs, whose metrics are unreliable. A threshold is also skipped if
    /// a fault that ran too long or too short may have changed its result. The run is then VOID, unless it failed
    /// another threshold.
    /// </summary>
    public static Summary Judge(Summary run, IReadOnlyList<Threshold> thresholds)
    {
        bool counts = VerdictTable.AllowsThresholds(run.Causes);
        List<ThresholdFinding> findings = [.. run.Limits];
        List<Cause> missed = [];
        List<Cause> unjudged = [];
        List<Cause> excused = [];
        foreach (Threshold threshold in thresholds)
        {
            (ThresholdFinding finding, string? why) = threshold.Hold(run);
            if (counts && threshold.Phase != PhaseNames.Steady && DistortingFault(run, isMet: why is null) is { } fault)
            {
                string reason = WrongLength(fault);
                findings.Add(finding with { IsMet = null });
                unjudged.Add(new Cause(CauseKind.FaultNotAsPlanned, $"{reason}, so \"{finding.Limit}\" was not evaluated")
                {
                    Threshold = finding.Limit,
                });
                continue;
            }

            findings.Add(counts ? finding : finding with { IsMet = null });
            if (counts && why is not null)
            {
                missed.Add(new Cause(CauseKind.ThresholdMissed, why) { Threshold = finding.Limit });
            }
            else if (counts && finding.IsMet is null)
            {
                string detail = $"the limit \"{finding.Limit}\" was not judged, because {threshold.WhyNotJudged(run)}";
                excused.Add(new Cause(CauseKind.NotShown, detail) { Threshold = finding.Limit });
            }
        }

        if (excused.Count > 0)
        {
            string reason = string.Join("; ", excused.Select(cause => cause.Detail).Prepend(run.VerdictReason));
            run = run.WithCauses(excused) with { VerdictReason = reason };
        }

        if (missed.Count == 0 && unjudged.Count > 0)
        {
            return run.WithCauses(unjudged) with { Limits = findings, VerdictReason = unjudged[0].Detail };
        }

        if (missed.Count == 0)
        {
            return run with { Limits = findings };
        }

        string details = string.Join(" and ", missed.Select(cause => cause.Detail));
        return run.WithCauses(missed) with { Limits = findings, VerdictReason = $"{run.VerdictReason}, but {details}" };
    }

    /// <summary>
    /// Fails a test of failovers that lost writes of the load or the application. A threshold on those writes decides
    /// instead, if there is one.
    /// </summary>
    public static Summary JudgeLosses(Summary run, IReadOnlyList<Threshold> thresholds)
    {
        if (run.Failovers is not { Planned: > 0 } || !VerdictTable.AllowsThresholds(run.Causes))
        {
            return run;
        }

        List<Cause> causes = [];
        if (PhaseValues.Lost(run).Value > 0 && !IsLimited(LostName))
        {
            causes.Add(Lost("acknowledged writes were lost", LostName));
        }

        if (run.App?.Losses is { Lost: > 0 } && !IsLimited(AppLimits.LostName))
        {
            causes.Add(Lost("writes of the application were lost", AppLimits.LostName));
        }

        return run.WithCauses(causes);

        bool IsLimited(string metric) => thresholds.Any(threshold => threshold.Metric.Name == metric);

        static Cause Lost(string detail, string metric) => new(CauseKind.WritesLost, detail)
        {
            Remedy = $"if some loss is acceptable, allow it, as with --limit \"{metric} < 1%\"",
        };
    }

    /// <summary>
    /// Finds a fault whose duration may have changed a threshold's result: one that ran too long if the threshold
    /// failed, or too short if it passed. Deviations are ignored if their average over all faults of the same type is
    /// small, as in a soak test.
    /// </summary>
    private static FaultMetrics? DistortingFault(Summary run, bool isMet)
    {
        const double NegligibleMeanError = 0.05;
        foreach (var kind in run.Faults.Where(fault => fault.AppliedNs is not null).GroupBy(fault => fault.Kind))
        {
            var wrong = kind.Where(fault => fault.Deviation is { } plan && (isMet ? plan.IsShorter : plan.IsLonger));
            if (wrong.Sum(fault => fault.Deviation!.RelativeError) > NegligibleMeanError * kind.Count())
            {
                return wrong.First();
            }
        }

        return null;
    }

    private static string WrongLength(FaultMetrics fault) =>
        $"{fault.Kind} of {fault.Node} lasted {Units.Nanos(fault.Deviation?.ActualForNs)} "
        + $"instead of the planned {Units.Nanos(fault.Deviation?.PlannedForNs)}"
        + (fault.Deviation?.Because is { } why ? $" (because {why})" : "");
}
