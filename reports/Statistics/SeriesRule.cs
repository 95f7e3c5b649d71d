namespace Testbed.Reports;

/// <summary>The verdict on the pairs measured so far.</summary>
public enum SeriesVerdict
{
    /// <summary>More pairs are needed.</summary>
    Open = 0,

    /// <summary>No regression was detected in any primary metric.</summary>
    NotWorse = 1,

    /// <summary>At least one primary metric regressed.</summary>
    Worse = 2,
}

/// <summary>
/// The gate's sequential stopping rule. The gate fails as soon as <see cref="PairedComparison"/> finds a metric worse;
/// that test stays valid when checked after every pair. It passes once the 95 % intervals of all low-noise metrics rule
/// out a regression beyond the margin and no other metric looks worse. When time runs out, only the least noisy
/// metric's interval has to rule one out.
/// </summary>
public static class SeriesRule
{
    /// <summary>The minimum number of pairs for a pass: two ABBA sequences.</summary>
    public const int MinPairs = 4;

    /// <summary>
    /// The e-value at which a suspected regression leaves the gate undecided when time runs out. Until then, an e-value
    /// of 1 is enough to keep measuring.
    /// </summary>
    private const double EvidenceInTheEnd = 10;

    /// <summary>The verdict so far.</summary>
    /// <param name="outcomes">The primary metrics, least noisy first.</param>
    /// <param name="rules">The rules that produced the outcomes.</param>
    /// <param name="isLast">True if there is no time for more pairs.</param>
    public static SeriesVerdict Judge(
        IReadOnlyList<MetricOutcome> outcomes, ComparisonRules rules, bool isLast = false)
    {
        if (outcomes.Any(o => o.Verdict == MetricVerdict.Worse))
        {
            return SeriesVerdict.Worse;
        }

        if (outcomes.Count == 0 || !RulesOut(outcomes[0], rules.MinimumEffect)
            || outcomes.Any(o => o is { HasNoAnswer: true, Verdict: MetricVerdict.Inconclusive }))
        {
            return SeriesVerdict.Open;
        }

        if (!isLast && outcomes.Any(o => o.Metric.IsSteady && !RulesOut(o, rules.MinimumEffect)))
        {
            return SeriesVerdict.Open;
        }

        double margin = Math.Log(1 + rules.MinimumEffect);
        double suspicious = isLast ? EvidenceInTheEnd : 1;
        return outcomes.Any(o => Worsening(o) >= margin && o.Change.Evidence >= suspicious)
            ? SeriesVerdict.Open : SeriesVerdict.NotWorse;
    }

    /// <summary>Returns true if the interval of the raw values rules out a regression larger than the margin.</summary>
    public static bool RulesOut(MetricOutcome outcome, double margin)
    {
        bool isRiseWorse = outcome.Metric.Direction == Direction.LowerIsBetter;
        return outcome.Pairs >= MinPairs
            && outcome.StaysWithin(isRiseWorse ? 1 + margin : 1 / (1 + margin), isRiseWorse);
    }

    /// <summary>Returns the mean change, signed so that a regression is positive.</summary>
    private static double Worsening(MetricOutcome outcome) =>
        outcome.LooksWorse ? Math.Abs(outcome.Change.Mean) : -Math.Abs(outcome.Change.Mean);
}
