using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Describes the loss of acknowledged writes. A history gives only a lower bound on the number lost.</summary>
internal static class LossText
{
    /// <summary>Formats the number of lost writes for a table cell or tile.</summary>
    public static string Count(Findings findings) => findings.LostWrites switch
    {
        null => findings.Run.Summary.Check.AllowsMisses ? "allowed" : "not known",
        long lost when findings.Run.Summary.Check.IsLossExact => Units.Count(lost),
        0 when findings.PossiblyLostWrites > 0 => "possibly " + Units.Count(findings.PossiblyLostWrites),
        0 => "none seen",
        long lost => "at least " + Units.Count(lost),
    };

    public static string Sentence(Findings findings)
    {
        Summary summary = findings.Run.Summary;
        string acknowledged = Units.Count(summary.Check.AcknowledgedWrites) + " acknowledged";
        if (summary.Check.AllowsMisses)
        {
            return $"{acknowledged}; a cache may evict them, so losses are not counted";
        }

        if (findings.LostWrites is null)
        {
            string why = summary.Check.ContestedKeys > 0
                ? "other runs' values could hide a loss" : "no key was read back";
            return $"{acknowledged}; {why}, so losses are unknown";
        }

        string beside = summary.DeclaredLost is { LostWrites: > 0 }
            ? ", including the data declared LOST"
            : summary.DeclaredLost is not null ? ", excluding the data declared LOST"
            : summary.ReadBack is { UnansweredKeys: > 0 } read
                ? $", but only {Units.Count(read.AnsweredKeys)} of "
                    + $"{Units.Count(read.AnsweredKeys + read.UnansweredKeys)} keys could be read back"
                : "";
        string lost = $"lost {Count(findings)} of";
        if (findings.LostWrites == 0 && !summary.Check.IsLossExact)
        {
            lost = findings.PossiblyLostWrites > 0 ? "no certain loss among" : "no loss seen among";
        }

        return string.Join("; ", Doubts(summary).Prepend($"{lost} {acknowledged}{beside}"));
    }

    /// <summary>Adds the possibly lost writes to a finding that would otherwise say that none were lost.</summary>
    public static PromiseFinding Qualified(PromiseFinding finding, Findings findings) =>
        finding is { Promise: Promise.NoLostWrites, Held: true } && findings.PossiblyLostWrites > 0
            ? finding with { Found = $"no loss is certain, but {Units.Count(findings.PossiblyLostWrites)} possibly lost" }
            : finding;

    /// <summary>Explains why a run on a data set cannot rule out lost writes.</summary>
    public static string Contested(long keys) =>
        $"on {Units.Count(keys, "key")}, a value from a killed, concurrent or failing run could hide a lost write; "
        + "a new data set gives an exact check";

    /// <summary>Describes the additional writes that may have been lost.</summary>
    public static IEnumerable<string> Doubts(Summary summary)
    {
        CheckMetrics check = summary.Check;
        if (check.SuspectWrites > 0)
        {
            yield return $"{Units.Count(check.SuspectWrites.Value)} possibly lost (reads saw only an older value)";
        }

        if (check.UnreadWrites > 0)
        {
            yield return Units.Count(check.UnreadWrites.Value)
                + (summary.ReadBack is { UnansweredKeys: 0 } ? " overwritten before a read could check them"
                    : " never read");
        }
    }
}
