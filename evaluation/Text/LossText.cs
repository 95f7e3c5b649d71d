using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Describes the loss of acknowledged writes. A history gives only a lower bound on the number lost.</summary>
internal static class LossText
{
    /// <summary>Formats the number of lost writes for a table cell or tile.</summary>
    public static string Count(RunAnalysis analysis) => analysis.LostWrites switch
    {
        null => analysis.Run.Summary.Check.AllowsMisses ? "allowed" : "not known",
        long lost when analysis.Run.Summary.Check.IsLossExact => Units.Count(lost),
        0 when analysis.PossiblyLostWrites > 0 => "possibly " + Units.Count(analysis.PossiblyLostWrites),
        0 => "none seen",
        long lost => "at least " + Units.Count(lost),
    };

    public static string Sentence(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        string acknowledged = Units.Count(summary.Check.AcknowledgedWrites) + " acknowledged";
        if (summary.Check.AllowsMisses)
        {
            return $"{acknowledged}; a cache may evict them, so losses are not counted";
        }

        if (analysis.LostWrites is null)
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
        string lost = $"lost {Count(analysis)} of";
        if (analysis.LostWrites == 0 && !summary.Check.IsLossExact)
        {
            lost = analysis.PossiblyLostWrites > 0 ? "no certain loss among" : "no loss seen among";
        }

        return string.Join("; ", Doubts(summary).Prepend($"{lost} {acknowledged}{beside}"));
    }

    /// <summary>Adds the possibly lost writes to a finding that would otherwise say that none were lost.</summary>
    public static PromiseFinding Qualified(PromiseFinding finding, RunAnalysis analysis) =>
        finding is { Promise: Promise.NoLostWrites, Held: true } && analysis.PossiblyLostWrites > 0
            ? finding with { Found = $"no loss is certain, but {Units.Count(analysis.PossiblyLostWrites)} possibly lost" }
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
