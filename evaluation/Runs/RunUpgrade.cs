using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The figures that a run did not measure, as far as its windows show them.</summary>
/// <param name="WhileDown">The operations while the most nodes were down. Only their counts are known.</param>
/// <param name="ReadStallNs">The longest stall of reads around the faults. It may include a timeout.</param>
internal sealed record Estimates(WhileDownMetrics? WhileDown, long? ReadStallNs = null, long? WriteStallNs = null);

/// <summary>
/// Completes a run that an earlier release made, or whose harness was killed. It continues <see cref="ResultUpgrade"/>
/// with all that needs the run's tables, so that no report has to know the run's release.
/// </summary>
internal static class RunUpgrade
{
    /// <summary>Completes the summary when the run is loaded.</summary>
    public static RunData Of(RunData run)
    {
        Summary summary = ResultUpgrade.Of(run.Summary);
        return run with
        {
            Summary = summary with
            {
                CheckReason = summary.CheckReason ?? CheckReasonOf(summary),
                Failovers = summary.Failovers ?? FailoversOf(run),
            },
        };
    }

    /// <summary>Before 0.9.0, only the samples of the nodes had roles. They are many, and are read on demand.</summary>
    public static RoleTimeline RolesOf(RunData run) =>
        run.RoleRows.Count > 0 ? new(run.RoleRows.Select(row => row.ToSpan())) : RoleTimeline.OfSamples(run.Nodes);

    /// <summary>Estimates stay outside the summary, so that no limit or rule takes them for measurements.</summary>
    public static Estimates EstimatesOf(RunData run)
    {
        Estimates estimates = new(run.Summary.WhileDown is null ? CountWhileDown(run) : null);
        ReportClock clock = ReportClock.Of(run.Summary);

        // Before 0.6.0, no outages were listed.
        if (run.Summary.Outages is not null || Downtime.Spans(run, clock) is not [_, ..] faults)
        {
            return estimates;
        }

        double from = faults.Min(fault => fault.Start);
        double until = faults.Max(fault => fault.End) + (Incident.AfterHealNanos / 1e9);
        return estimates with
        {
            ReadStallNs = Stall(OperationNames.IsRead, run.Summary.KeyOutage?.ReadNs),
            WriteStallNs = Stall(OperationNames.IsWrite, run.Summary.KeyOutage?.WriteNs),
        };

        long? Stall(Func<string, bool> isOfKind, long? ofOneKey) =>
            LongestStall(WindowSeries.Of(run, clock, isOfKind), from, until) is long ofWindows
                ? Math.Max(ofWindows, ofOneKey ?? 0) : null;
    }

    /// <summary>Before 0.11.0, the result of the check was only a part of the verdict's reason.</summary>
    private static string CheckReasonOf(Summary run)
    {
        if (run.Verdict != VerdictKind.Valid)
        {
            return run.VerdictReason;
        }

        string?[] otherParts = [.. run.Causes.Select(cause => cause.Detail), SuccessRule.Failures(run.Operations)];
        return otherParts.OfType<string>()
            .Aggregate(run.VerdictReason, (reason, part) => reason.Replace("; " + part, "", StringComparison.Ordinal));
    }

    /// <summary>Before 0.8.0, no failovers were listed. The samples still show those that failed.</summary>
    private static FailoverMetrics? FailoversOf(RunData run)
    {
        if (run.RoleRows.Count > 0 || run.Faults.Count == 0)
        {
            return null;
        }

        List<Failover> failed =
        [
            .. from kill in LeaderKills.WithoutSuccessor(run)
               let attempt = new Failover(kill.Id, kill.Node, kill.AppliedNs!.Value, FailoverOutcome.NobodyTookOver)
               select FailoverAnalysis.WithOutages(attempt, run.Summary),
        ];
        return failed.Count == 0 ? null : new FailoverMetrics(Planned: 0, failed);
    }

    private static WhileDownMetrics? CountWhileDown(RunData run)
    {
        Func<string, bool> takesAway = Downtime.TakesAway(run.Manifest.FaultPlan);
        WhileDownMetrics? down = Downtime.WhileDown(
            run.Summary, [.. run.Faults.Where(row => takesAway(row.Kind))], run.Manifest.Nodes,
            () => OperationTimes.Of(run.Windows));
        return down is null ? null
            : down with { Operations = [.. down.Operations.Select(each => each with { OfferedP99Us = null })] };
    }

    /// <summary>
    /// Returns the longest series of windows in which every operation failed, or the highest latency if that is longer.
    /// Returns null if no operation was due in the given seconds.
    /// </summary>
    internal static long? LongestStall(WindowSeries series, double from, double until)
    {
        long? longest = null;
        int? firstFailed = null;
        for (int i = 0; i < series.Seconds.Length; i++)
        {
            bool overlaps = series.Seconds[i] >= from - (WindowSeries.WindowNs / 1e9) && series.Seconds[i] < until;
            if (overlaps && series.All[i] > 0)
            {
                firstFailed = series.Answered[i] > 0 ? null : firstFailed ?? i;
                long failing = (i - firstFailed + 1) * WindowSeries.WindowNs ?? 0;
                long slowest = double.IsNaN(series.MaxUs[i]) ? 0 : (long)(series.MaxUs[i] * 1e3);
                longest = Math.Max(longest ?? 0, Math.Max(failing, slowest));
            }
        }

        return longest;
    }
}
