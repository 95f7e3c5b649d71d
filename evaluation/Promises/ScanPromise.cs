using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Evaluates and describes the guarantee <c>linearizable-scans</c>.</summary>
internal static class ScanPromise
{
    /// <summary>Returns whether the guarantee held, and the violations or the reason why it was not judged.</summary>
    public static (bool? Held, string Found) Judge(HistoryCheck check, ScanCheck scans)
    {
        if (scans.IsViolated)
        {
            return (false, string.Join(" and ", Violations(scans.Counts)));
        }

        if (check.AllowsMisses)
        {
            return (null, "a cache may miss");
        }

        if ((scans.Missing ?? check.Missing) is { } missing)
        {
            return (null, missing);
        }

        return scans.ContestedKeys > 0 ? (null, LossText.Contested(scans.ContestedKeys)) : (true, "");
    }

    public static PromiseFinding? In(IEnumerable<PromiseFinding> findings) =>
        findings.FirstOrDefault(finding => finding is { Promise: Promise.LinearizableScans, IsOutOfScope: false });

    /// <summary>Returns the result as a clause, or null if the history has no scans.</summary>
    public static string? Clause(IEnumerable<PromiseFinding> findings, ScanMetrics? counts)
    {
        if (counts is null || In(findings) is not { } finding)
        {
            return null;
        }

        string scans = Units.Count(counts.Answered, "scan");
        return finding.Held switch
        {
            true => $"{scans} {(counts.Answered == 1 ? "is" : "are")} linearizable key by key",
            false => finding.Found,
            null => $"scans were not judged: {finding.Found}",
        };
    }

    private static IEnumerable<string> Violations(ScanMetrics counts)
    {
        if (counts.Malformed > 0)
        {
            yield return Units.Count(counts.Malformed, "malformed scan result");
        }

        if (counts.InvalidKeys > 0)
        {
            yield return "wrong scan results for " + Units.Count(counts.InvalidKeys, "key");
        }
    }
}
