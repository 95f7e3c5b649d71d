using Testbed.Operations;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Summarizes a run in one line: the verdict, the reason for any problem, and the main metrics.</summary>
public static class SummaryLine
{
    /// <summary>
    /// Returns a line such as <c>VALID  ECC (5,3), workload b: goodput 1,998/s, read p99 0.91 ms</c>.
    /// </summary>
    public static string Of(RunData run)
    {
        RunAnalysis analysis = new(run);
        Manifest m = run.Manifest;
        string reason = analysis.Status.Look == Look.Good ? "" : $"{RunHeadline.Of(analysis).Whole.TrimEnd('.')}; ";
        return TableLayout.Printable($"{analysis.Status.Word}  {reason}{RunWords.Store(m)}, "
            + $"{RunWords.Workload(m)}: {string.Join(", ", Metrics(analysis))}");
    }

    private static IEnumerable<string> Metrics(RunAnalysis analysis)
    {
        if (analysis.Total.Count == 0)
        {
            yield return "nothing was measured";
            yield break;
        }

        yield return "goodput " + Units.Rate(analysis.Goodput);
        if (analysis.Run.Summary.AbortRate is double aborted)
        {
            yield return "aborted " + Units.Percent(aborted);
        }

        if (analysis.Run.Summary.Cache?.HitRatio is double hits)
        {
            yield return "hit ratio " + CacheText.Ratio(hits);
        }

        foreach (bool isRead in (bool[])[true, false])
        {
            // Percentiles of different operation types cannot be merged, so show the most frequent type.
            if (analysis.Total.Where(o => OperationNames.IsRead(o.Operation) == isRead)
                .MaxBy(o => o.Offered) is { } max)
            {
                yield return $"{max.Operation} p99 {Units.P99InWords(LatencyPoint.P99.Of(max))}";
            }
        }

        // List failed operations only for a successful run. Otherwise the headline already includes them.
        if (analysis.Status.Look == Look.Good && SuccessRule.Failures(analysis.Total) is { } failures)
        {
            yield return failures;
        }

        bool areScansJudged = ScanPromise.In(analysis.Run.Summary.Promises)?.Held is not null;
        if (analysis.Status.Look == Look.Good && !areScansJudged
            && VerdictText.UncheckedScans(analysis.Total) is { } scans)
        {
            yield return scans;
        }

        if (analysis.Status.Look == Look.Good && PoolText.Limit(analysis.Run.Summary.PoolWait) is { } limit)
        {
            yield return limit;
        }

        if (analysis.Run.Summary.Instrument?.Warning is not null)
        {
            yield return "the load generator may be the bottleneck";
        }

        if (analysis.Disturbed.Count > 0)
        {
            yield return "the machine was disturbed";
        }

        if (analysis.Status.Look == Look.Good && analysis.Faults.Count == 0
            && OutageText.Total(analysis.Outages) is { } outages)
        {
            yield return outages;
        }

        if (analysis.Faults.Count > 0)
        {
            yield return $"faults {analysis.Faults.Count}";
            string stalls = string.Join(", ", StallText.ByKind(analysis));
            if (stalls.Length > 0 && !analysis.AreFaultsDisturbed)
            {
                yield return "longest wait: " + stalls;
            }
        }
    }
}
