using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Derives verdict causes from the promise results, for runs and for <c>harness check</c>.</summary>
public static class PromiseCauses
{
    /// <param name="store">The store's display name.</param>
    /// <param name="excuse">The reason why broken promises do not count in this run, or null if they count.</param>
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

    /// <summary>
    /// Returns true if the promise was made. After a power failure that left durability in doubt, no-lost-writes is
    /// included even if the store does not promise it.
    /// </summary>
    private static bool IsAsked(PromiseFinding finding, PromiseCheck judged) =>
        finding.IsPromised || (finding.Promise == Promise.NoLostWrites && judged.Scope.DurabilityDoubt is not null);

    /// <summary>
    /// Returns true if the verdict requires a result for this promise. A promise may go unjudged only if there is no
    /// evidence against the store and the user did not request it.
    /// </summary>
    private static bool MustBeJudged(Promise promise, PromiseCheck judged)
    {
        if (judged.Scope.ArePromisesRequested && judged.Promises.Has(promise))
        {
            return true;
        }

        // A cache that always misses never returns a wrong value, but that proves nothing.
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

        // Stale reads put convergence in doubt. Equal final reads through all nodes resolve the doubt, as far as this
        // client can observe.
        bool agreeInTheEnd = judged.Replicas is { AgreeWithoutLocalReads: true, Gaps: [] };
        return hasSilentNode || (hasWrongReads && !agreeInTheEnd);
    }
}
