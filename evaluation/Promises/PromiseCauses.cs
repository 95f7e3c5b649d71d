using Testbed.Checker;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Converts the results of checking a store's guarantees into causes for the verdict. Used for runs and for <c>harness
/// check</c>.
/// </summary>
public static class PromiseCauses
{
    /// <param name="store">The store's display name.</param>
    /// <param name="excuse">The reason why violations are tolerated in this run, or null if they fail the run.</param>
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
            string why = excuse ?? judged.WhyNotBroken(store);
            yield return new Cause(CauseKind.AllowedAnomaly, $"{judged.Anomalies()}; {why}") { Excuse = why };
        }

        if (check.Verdict == VerdictKind.Unknown)
        {
            yield return new Cause(CauseKind.CheckUndecided, judged.WhyUndecided);
            yield break;
        }

        PromiseFinding[] unjudged = [.. judged.Findings.Where(each => each.Held is null && IsAsked(each, judged))];
        foreach (PromiseFinding open in unjudged)
        {
            bool isExcused = excuse is not null && judged.HasAnomalies;
            CauseKind kind = open.IsPromised && !isExcused && MustBeJudged(open.Promise, judged)
                ? CauseKind.PromiseNotJudged
                : CauseKind.PartlyJudged;

            // Promises with the same reason share one sentence, so that the verdict gives the reason once.
            string[] alike =
                [.. unjudged.Where(each => each.Found == open.Found).Select(each => $"'{PromiseText.Of(each)}'")];
            string noun = alike.Length == 1 ? "the promise" : "the promises";
            string detail = $"{noun} {string.Join(", ", alike)} could not be checked: {open.Found}";
            yield return new Cause(kind, detail) { Promise = open.Promise };
        }
    }

    /// <summary>
    /// Returns true if the store declares the guarantee. If a simulated power failure could not determine which data
    /// was durable, or other writers could hide a loss, also returns true for an undeclared <c>no-lost-writes</c>.
    /// </summary>
    private static bool IsAsked(PromiseFinding finding, PromiseCheck judged)
    {
        bool mayHideLoss = judged.Scope.DurabilityDoubt is not null || judged.Check.ContestedKeys > 0;
        return finding.IsPromised || (finding.Promise == Promise.NoLostWrites && mayHideLoss);
    }

    /// <summary>
    /// Returns true if the verdict requires a result for this guarantee. A guarantee may be left unchecked only if
    /// nothing suggests a violation and the user did not request it explicitly.
    /// </summary>
    private static bool MustBeJudged(Promise promise, PromiseCheck judged)
    {
        if (judged.Scope.ArePromisesRequested && judged.Promises.Has(promise))
        {
            return true;
        }

        // A cache that always misses would pass vacuously, so the cache guarantee always requires a result.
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

        // Stale reads suggest that the replicas may not converge. If the final reads through all nodes agree, the
        // replicas have converged as far as this client can observe.
        bool agreeInTheEnd = judged.Replicas is { AgreeWithoutLocalReads: true, Gaps: [] };
        return hasSilentNode || (hasWrongReads && !agreeInTheEnd);
    }
}
