using System.Globalization;
using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Says in what each of two stores is better, and by how much.</summary>
internal static class OverviewAnswer
{
    public const int MaxWords = 50;

    public static string Of(WorkloadOverview overview)
    {
        List<string> ofCandidate = Wins(overview, MetricVerdict.Better);
        List<string> ofBaseline = Wins(overview, MetricVerdict.Worse);
        int winsOfCandidate = ofCandidate.Count;
        int winsOfBaseline = ofBaseline.Count;

        // The store with more wins loses its least important one, so that both keep their main strengths.
        while (Text().Split(' ').Length > MaxWords && Math.Max(ofCandidate.Count, ofBaseline.Count) > 1)
        {
            List<string> longer = ofCandidate.Count > ofBaseline.Count ? ofCandidate : ofBaseline;
            longer.RemoveAt(longer.Count - 1);
        }

        return Text();

        string Text()
        {
            string?[] sentences =
            [
                Sentence(overview.Candidate, ofCandidate, winsOfCandidate),
                Sentence(overview.Baseline, ofBaseline, winsOfBaseline),
                Doubt(overview, winsOfCandidate > 0, winsOfBaseline > 0),
            ];
            return string.Join(' ', sentences.OfType<string>());
        }
    }

    /// <param name="count">The number of wins before any were left out.</param>
    private static string? Sentence(string store, List<string> wins, int count)
    {
        List<string> items = wins.Count < count ? [.. wins, "more"] : wins;
        return count == 0 ? null : $"{store} is better in {PlainAnswer.List(items)}.";
    }

    /// <summary>Says why the answer lacks wins, so that their absence is not mistaken for a result.</summary>
    private static string? Doubt(WorkloadOverview overview, bool hasCandidateWon, bool hasBaselineWon)
    {
        ComparisonModel shortest = overview.Pairs.Select(each => each.Pair).MinBy(pair => pair.Pairs)!;
        if (shortest.Pairs < PairedComparison.MinPairs)
        {
            return $"There were too few runs for a verdict on most timings; use {shortest.HowToGet(4)}.";
        }

        if (hasCandidateWon && hasBaselineWon)
        {
            return null;
        }

        int open = overview.Figures.Count(figure => figure.Outcome.Verdict == MetricVerdict.Inconclusive);
        string but = open == 0 ? ""
            : $", but {open} of {Units.Count(overview.Figures.Count, "figure")} stayed inconclusive";
        if (hasCandidateWon || hasBaselineWon)
        {
            return $"No advantage of {(hasCandidateWon ? overview.Baseline : overview.Candidate)} was shown{but}.";
        }

        return open == 0 ? $"{overview.Candidate} is equivalent to {overview.Baseline} in every figure."
            : $"No difference between {overview.Candidate} and {overview.Baseline} was shown{but}.";
    }

    /// <summary>Describes the rows in which some workload has this verdict, the most important first.</summary>
    private static List<string> Wins(WorkloadOverview overview, MetricVerdict verdict) =>
    [
        .. from row in overview.Figures.GroupBy(figure => figure.Row)
           let won = row.Where(figure => figure.Outcome.Verdict == verdict).ToArray()
           where won.Length > 0
           orderby row.Key.Rank
           select Win(row.Key, won, row.Count()),
    ];

    /// <param name="measured">The number of workloads that have this row.</param>
    private static string Win(OverviewRow row, OverviewFigure[] won, int measured)
    {
        double[] factors = [.. won.Select(figure => figure.Advantage).OfType<double>().Select(f => Math.Max(f, 1 / f))];
        List<string> details = [];
        if (factors.Length > 0)
        {
            details.Add(string.Join('-', new[] { factors.Min(), factors.Max() }.Select(Factor).Distinct()) + "x");
        }

        if (won.Length < measured)
        {
            details.Add(won.Length == 1 ? "with " + won[0].Workload : $"in {won.Length} workloads");
        }

        return details.Count == 0 ? row.Topic : $"{row.Topic} ({string.Join(' ', details)})";
    }

    private static string Factor(double factor) =>
        factor.ToString(factor < 9.95 ? "0.0" : "#,0", CultureInfo.InvariantCulture);
}
