using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about lost writes and wrong answers.</summary>
internal static class AnswerMessages
{
    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        Summary summary = analysis.Run.Summary;
        CheckMetrics check = summary.Check;
        long lost = analysis.LostWrites ?? 0;
        string whose = summary.App is null ? "" : " in the harness's own load";
        bool isToldAsViolation = summary.Verdict == VerdictKind.Invalid && IsLossInReason(summary);
        if (lost > 0)
        {
            string place = FailoverMessages.PlaceOfLosses(analysis) ?? Place(analysis, lost);
            place += summary.FreshWrites?.Lost == lost ? ", but only over new connections" : "";
            place += summary.KeptWrites?.Lost == lost ? ", but only by a client that stayed connected" : "";
            string text = (check.IsLossExact ? "" : "At least ") + Writes(lost, "acknowledged write")
                + " lost" + whose + place;
            if (!isToldAsViolation || place != "")
            {
                yield return new RunMessage(MessageRank.WrongAnswer, text) { Next = LossAdvice(summary) };
            }
        }

        // Stale reads are certain, and may be all that is behind the possibly lost writes.
        if (lost == 0 && WrongAnswers(summary) is { } wrong)
        {
            yield return wrong;
        }

        if (analysis.PossiblyLostWrites > 0)
        {
            string noun = lost > 0 ? "more write" : "acknowledged write";
            yield return new RunMessage(
                MessageRank.WrongAnswer, Writes(analysis.PossiblyLostWrites, noun) + " possibly lost" + whose)
            {
                Next = LossAdvice(summary),
            };
        }

        bool wasDown = analysis.Downs.Count > 0 || analysis is { Series: not null, CompletedFailovers.Count: > 0 };
        if (wasDown && !check.AllowsMisses && analysis.LostWrites is null)
        {
            yield return new RunMessage(MessageRank.NotTested, "It is not known whether writes were lost");
        }

        // Beside wrong answers or a declared loss, this sentence would read as a denial.
        bool isClean = check.Result == VerdictKind.Valid.Word() && summary.Verdict != VerdictKind.Invalid
            && summary.DeclaredLost is null && analysis.PossiblyLostWrites == 0;
        if (wasDown && analysis.LostWrites == 0 && isClean)
        {
            string text = check.IsLossExact ? "No acknowledged write was lost" : "No lost write was seen";
            text += whose;
            if (summary.FinalState is { Leadership: Leadership.TooManyPrimaries })
            {
                text += " so far, but a primary that steps down will discard those that only it has";
            }

            yield return new RunMessage(MessageRank.Aftermath, text);
        }
    }

    private static string? LossAdvice(Summary summary)
    {
        if (summary.ExitCode == 0 && summary.Limits.Count == 0)
        {
            return "add --limit \"lost <= 0%\" if lost writes should fail the run";
        }

        return summary.Causes.FirstOrDefault(cause => cause.Kind == CauseKind.WritesLost)?.Remedy;
    }

    private static string Writes(long count, string noun) => Units.Count(count, noun) + (count == 1 ? " was" : " were");

    /// <summary>Returns a clause about the lost writes that no outage or stall explains, if there are any.</summary>
    private static string Place(RunAnalysis analysis, long lost)
    {
        // The losses of transactions and declared losses have no time, so no outage has a count.
        if (analysis.Outages.Count == 0 || analysis.Run.Anomalies.Sum(row => row.LostWrites) != lost)
        {
            return "";
        }

        long outside = lost - analysis.Outages.Sum(outage => (outage.LostWrites ?? 0) + outage.LostHereOrLater);
        if (outside == 0)
        {
            return "";
        }

        return outside == lost ? " while the store was serving requests"
            : $", {Units.Count(outside)} of them while the store was serving requests";
    }

    private static bool IsLossInReason(Summary summary)
    {
        if (summary.Causes is not [{ Kind: CauseKind.PromiseBroken, Promise: not Promise.Linearizable }, ..])
        {
            return false;
        }

        return summary.Isolation is not null || summary.Causes.Any(
            cause => cause is { Kind: CauseKind.PromiseBroken, Promise: Promise.NoLostWrites });
    }

    private static RunMessage? WrongAnswers(Summary summary)
    {
        long stale = summary.Check.StaleReads;
        string staleReads = Units.Count(stale, "read") + (stale == 1 ? " was stale" : " were stale");
        if (summary.Verdict == VerdictKind.Invalid)
        {
            // The reason counts the violations of any other promise.
            bool lacksCount = summary.Causes is [{ Promise: Promise.Linearizable }, ..];
            return lacksCount && stale > 0 ? new RunMessage(MessageRank.WrongAnswer, staleReads) : null;
        }

        if (summary.Promises.FirstOrDefault(each => each.Held == false) is not { } first)
        {
            return null;
        }

        string text = stale > 0 ? staleReads : $"The check of {PromiseText.Of(first)} failed: {first.Found}";
        return new RunMessage(MessageRank.WrongAnswer, text);
    }
}
