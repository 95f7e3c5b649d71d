using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about which faults a run had, and what they cost its operations.</summary>
internal static class FaultMessages
{
    /// <summary>Says what was done to the store. A series of failovers has its own sentence.</summary>
    public static IEnumerable<RunMessage> Injected(RunAnalysis analysis)
    {
        RunMessage? container = ContainerMessages.Target(analysis).FirstOrDefault();
        FaultRow[] applied = [.. analysis.Run.Faults.Where(fault => fault.AppliedNs is not null)];
        if (applied.Length > 0 && analysis.Series is null && analysis.Run.Summary.Verdict.Counts())
        {
            string text = container?.Text ?? FaultSentences.Applied(applied, analysis);
            yield return new RunMessage(MessageRank.Faults, text) { IsContext = true };
        }
        else if (container is not null)
        {
            yield return container;
        }
    }

    /// <summary>Gives the failures and the longest wait, as far as the sentences about outages do not.</summary>
    public static IEnumerable<RunMessage> Cost(RunAnalysis analysis)
    {
        if (analysis is not { Question: RunQuestion.Faults or RunQuestion.Sites, Faults.Count: > 0, Good: > 0 }
            || !analysis.Run.Summary.Verdict.Counts() || RunHeadline.FailedShare(analysis) is not null)
        {
            yield break;
        }

        bool hasOutage = analysis.Downs.Count > 0 || analysis.FaultOutages.Count > 0;
        string? longest = hasOutage ? null : StallText.Clause(analysis);
        if (SuccessRule.Failures(analysis.Total) is { } failures)
        {
            string wait = longest is null ? "" : $", and the longest wait for a success {longest}";
            MessageRank rank = analysis.Downs.Count > 0 ? MessageRank.Outage : MessageRank.Stall;
            yield return new RunMessage(rank, failures + wait);
        }
        else if (analysis.Downs.Count == 0)
        {
            string wait = longest is null ? "" : $", and the longest wait {longest}";
            yield return new RunMessage(MessageRank.Faults, NoneFailed(analysis) + wait);
        }
    }

    private static string NoneFailed(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        long start = analysis.Clock.Nanos(0);
        long end = start + summary.MeasuredNs;
        bool areAllMeasured = !summary.Operations.Any(each => each.Answered < each.Offered)
            && !analysis.Run.Faults.Any(fault => fault.AppliedNs < start || fault.AppliedNs > end);
        string noun = summary.AbortRate is null ? "operation" : "transaction";
        string text = areAllMeasured ? $"No {noun} failed" : $"No measured {noun} failed";
        if (summary.AbortRate > 0)
        {
            text += " except by a conflict";
        }

        long retried = analysis.Total.Sum(each => each.AnsweredAfterRetry);
        return retried == 0 ? text : $"{text} ({Units.Count(retried)} needed a retry)";
    }
}
