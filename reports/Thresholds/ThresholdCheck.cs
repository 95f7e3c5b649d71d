using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Evaluates thresholds against a run's results.</summary>
public static class ThresholdCheck
{
    /// <summary>
    /// Adds the threshold results to the summary. If a valid run misses a threshold, its exit code and reason reflect
    /// that. Thresholds are not judged for other runs, whose metrics are unreliable.
    /// </summary>
    public static Summary Judge(Summary run, IReadOnlyList<Threshold> thresholds)
    {
        bool counts = VerdictTable.AllowsThresholds(run.Causes);
        List<ThresholdFinding> findings = [.. run.Limits];
        List<Cause> missed = [];
        foreach (Threshold threshold in thresholds)
        {
            (ThresholdFinding finding, string? why) = threshold.Hold(run);
            findings.Add(counts ? finding : finding with { IsMet = null });
            if (counts && why is not null)
            {
                missed.Add(new Cause(CauseKind.ThresholdMissed, why) { Threshold = finding.Limit });
            }
        }

        if (missed.Count == 0)
        {
            return run with { Limits = findings };
        }

        string details = string.Join(" and ", missed.Select(cause => cause.Detail));
        return run.WithCauses(missed) with { Limits = findings, VerdictReason = $"{run.VerdictReason}, but {details}" };
    }
}
