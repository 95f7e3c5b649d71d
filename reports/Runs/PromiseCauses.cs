using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The causes of a verdict that follow from the promises, for a run and for <c>harness check</c>.</summary>
public static class PromiseCauses
{
    /// <param name="store">What sentences call the store.</param>
    /// <param name="excuse">Why broken promises do not count in this run; null: they do.</param>
    public static IEnumerable<Cause> Of(PromiseCheck judged, string store, string? excuse = null)
    {
        HistoryCheck check = judged.Check;
        if (check.CorruptReads > 0)
        {
            yield return new Cause(CauseKind.CorruptRead, judged.CorruptReads);
        }

        if (judged.Broken.Count > 0 && excuse is null)
        {
            foreach (PromiseFinding broken in judged.Broken)
            {
                string detail = $"{PromiseText.Of(broken)} is broken: {broken.Found}";
                yield return new Cause(CauseKind.PromiseBroken, detail) { Promise = broken.Promise };
            }
        }
        else if (judged.HasAnomalies && check.CorruptReads == 0)
        {
            yield return new Cause(
                CauseKind.AllowedAnomaly, $"{judged.Anomalies()}; {excuse ?? judged.WhyNotBroken(store)}");
        }

        if (check.Verdict == VerdictKind.Unknown)
        {
            yield return new Cause(CauseKind.CheckUndecided, judged.WhyUndecided);
            yield break;
        }

        foreach (PromiseFinding open in judged.Findings.Where(each => each.Held is null && IsAsked(each, judged)))
        {
            bool isExcused = excuse is not null && judged.HasAnomalies;
            CauseKind kind = open.IsPromised && !isExcused && MustBeJudged(open.Promise, judged)
                ? CauseKind.PromiseNotJudged
                : CauseKind.PartlyJudged;
            string detail = $"{PromiseText.Of(open)} could not be judged: {open.Found}";
            yield return new Cause(kind, detail) { Promise = open.Promise };
        }
    }

    /// <summary>A power failure asks for lost writes, whatever the store promises.</summary>
    private static bool IsAsked(PromiseFinding finding, PromiseCheck judged) =>
        finding.IsPromised || (finding.Promise == Promise.NoLostWrites && judged.Scope.DurabilityDoubt is not null);

    /// <summary>
    /// A verdict does without a promise only where nothing speaks against the store, and nobody asked for that promise.
    /// </summary>
    private static bool MustBeJudged(Promise promise, PromiseCheck judged)
    {
        if (judged.Scope.ArePromisesRequested && judged.Promises.Has(promise))
        {
            return true;
        }

        // A cache that always misses gives no wrong answer, and has shown nothing.
        if (promise == Promise.Cache)
        {
            return true;
        }

        if (promise != Promise.Converges)
        {
            return judged.Check.Verdict != VerdictKind.Valid;
        }

        bool hasSilentNode = judged.Replicas?.Gaps.Any(gap => gap.Kind == ReplicaGapKind.Silent) == true;
        bool hasWrongReads = judged.Isolation is null && judged.Check.Verdict != VerdictKind.Valid;

        // Stale reads raise a doubt, which equal answers through all nodes settle as far as this client can see.
        bool agreeInTheEnd = judged.Replicas is { AgreeWithoutLocalReads: true, Gaps: [] };
        return hasSilentNode || (hasWrongReads && !agreeInTheEnd);
    }
}
