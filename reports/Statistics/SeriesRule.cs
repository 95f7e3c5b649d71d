namespace Testbed.Reports;

/// <summary>What a series of pairs says after so many of them.</summary>
public enum SeriesVerdict
{
    /// <summary>More pairs are needed.</summary>
    Open = 0,

    /// <summary>No metric that decides has become worse, as far as such a series can tell.</summary>
    NotWorse = 1,

    /// <summary>At least one has.</summary>
    Worse = 2,
}

/// <summary>
/// Ends a gate as soon as its pairs say enough. Worse is what <see cref="PairedComparison"/> calls so, which allows
/// looking after every pair. A gate passes once the 95 % intervals of all steady metrics end within the margin, and no
/// other metric looks worse. When the time is over, the interval of the steadiest metric is enough.
/// </summary>
public static class SeriesRule
{
    /// <summary>Pairs that it takes to pass: twice A B B A.</summary>
    public const int MinPairs = 4;

    /// <summary>
    /// With more evidence for a change than against one, a metric is measured on; in the end it takes so much
    /// to leave the series undecided.
    /// </summary>
    private const double EvidenceInTheEnd = 10;

    /// <summary>The verdict so far.</summary>
    /// <param name="outcomes">Metrics that decide; the steadiest first.</param>
    /// <param name="rules">Those they were judged by.</param>
    /// <param name="isLast">There is no time for more pairs.</param>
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

    /// <summary>True when the metric's raw interval leaves no room for getting worse by more than a share.</summary>
    public static bool RulesOut(MetricOutcome outcome, double margin)
    {
        bool isRiseWorse = outcome.Metric.Direction == Direction.LowerIsBetter;
        return outcome.Pairs >= MinPairs
            && outcome.StaysWithin(isRiseWorse ? 1 + margin : 1 / (1 + margin), isRiseWorse);
    }

    /// <summary>The change, above zero where it is one for the worse.</summary>
    private static double Worsening(MetricOutcome outcome) =>
        outcome.LooksWorse ? Math.Abs(outcome.Change.Mean) : -Math.Abs(outcome.Change.Mean);
}
