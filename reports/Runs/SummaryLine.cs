using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Summarizes a run in one line: the verdict, the reason for any problem, and the main metrics.</summary>
public static class SummaryLine
{
    /// <summary>
    /// Returns a line such as <c>VALID  ECC (5,3), workload b: goodput 1,998/s, read p99 0.91 ms</c>.
    /// </summary>
    public static string Of(RunData run)
    {
        Findings findings = new(run);
        Manifest m = run.Manifest;
        string reason = findings.Standing.Look == Look.Good ? "" : $"{RunHeadline.Of(findings).Whole.TrimEnd('.')}; ";
        return TableLayout.Printable($"{findings.Standing.Word}  {reason}{RunWords.Store(m)}, "
            + $"{RunWords.Workload(m)}: {string.Join(", ", Metrics(findings))}");
    }

    private static IEnumerable<string> Metrics(Findings findings)
    {
        if (findings.Total.Count == 0)
        {
            yield return "nothing was measured";
            yield break;
        }

        yield return "goodput " + Units.Rate(findings.Goodput);
        if (findings.Run.Summary.AbortRate is double aborted)
        {
            yield return "aborted " + Units.Percent(aborted);
        }

        if (findings.Run.Summary.Cache?.HitRatio is double hits)
        {
            yield return "hit ratio " + CacheText.Ratio(hits);
        }

        foreach (bool isRead in (bool[])[true, false])
        {
            // Percentiles of different operation types cannot be merged, so show the most frequent type.
            if (findings.Total.Where(o => OperationNames.IsRead(o.Operation) == isRead)
                .MaxBy(o => o.Offered) is { } max)
            {
                yield return $"{max.Operation} p99 {Units.P99InWords(LatencyPoint.P99.Of(max))}";
            }
        }

        // List failed operations only for a successful run. Otherwise the headline already includes them.
        if (findings.Standing.Look == Look.Good && SuccessRule.Failures(findings.Total) is { } failures)
        {
            yield return failures;
        }

        bool areScansJudged = ScanPromise.In(findings.Run.Summary.Promises)?.Held is not null;
        if (findings.Standing.Look == Look.Good && !areScansJudged
            && VerdictText.UncheckedScans(findings.Total) is { } scans)
        {
            yield return scans;
        }

        if (findings.Standing.Look == Look.Good && PoolText.Limit(findings.Run.Summary.PoolWait) is { } limit)
        {
            yield return limit;
        }

        if (findings.Run.Summary.Instrument?.Warning is not null)
        {
            yield return "the load generator may be the bottleneck";
        }

        if (findings.Disturbed.Count > 0)
        {
            yield return "the machine was disturbed";
        }

        if (findings.Standing.Look == Look.Good && findings.Faults.Count == 0
            && OutageText.Total(findings.Outages) is { } outages)
        {
            yield return outages;
        }

        if (findings.Faults.Count > 0)
        {
            yield return $"faults {findings.Faults.Count}";
            string stalls = string.Join(", ", FaultSentences.Stalls(findings));
            if (stalls.Length > 0 && !findings.AreFaultsDisturbed)
            {
                yield return "longest wait: " + stalls;
            }
        }
    }
}
