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
/// Ends a series of pairs as soon as it says enough. Worse is what <see cref="PairedComparison"/> calls so,
/// which allows looking after every pair. A series ends well once its steadiest metric cannot have changed by
/// what matters and no other one looks as if it had: those are too noisy to be pinned down in minutes.
/// </summary>
public static class SeriesRule
{
    /// <summary>
    /// Pairs that it takes to end well: twice A B B A. Where runs vary by 5 %, two of three series of equal
    /// builds have their steadiest metric pinned down by then; of those with 30 % more, fewer than one in
    /// 10,000 has, even where runs vary by 10 %.
    /// </summary>
    public const int MinPairs = 4;

    /// <summary>
    /// With more evidence for a change than against one, a metric is measured on; in the end it takes so much
    /// to leave the series undecided.
    /// </summary>
    private const double EvidenceInTheEnd = 10;

    /// <summary>
    /// In the end it is enough that the steadiest metric cannot have changed by so many times what matters.
    /// </summary>
    private const double RoomInTheEnd = 2;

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

        if (outcomes.Count == 0 || outcomes.Min(o => o.Pairs) < MinPairs
            || outcomes.Any(o => o is { HasNoAnswer: true, Verdict: MetricVerdict.Inconclusive }))
        {
            return SeriesVerdict.Open;
        }

        double matters = Math.Log(1 + rules.MinimumEffect);
        double suspicious = isLast ? EvidenceInTheEnd : 1;
        double room = isLast ? RoomInTheEnd * matters : matters;
        bool isPinnedDown = Worsening(outcomes[0]) + outcomes[0].Change.Reach(1) <= room;
        return isPinnedDown
            && !outcomes.Any(o => Worsening(o) >= matters && o.Change.Evidence >= suspicious)
            ? SeriesVerdict.NotWorse : SeriesVerdict.Open;
    }

    /// <summary>The change, above zero where it is one for the worse.</summary>
    private static double Worsening(MetricOutcome outcome) =>
        outcome.LooksWorse ? Math.Abs(outcome.Change.Mean) : -Math.Abs(outcome.Change.Mean);
}
