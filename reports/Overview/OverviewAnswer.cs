using System.Globalization;
using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Says in what each of two stores is better, and by how much.</summary>
internal static class OverviewAnswer
{
    public const int MaxWords = 50;

    public static string Of(Overview overview)
    {
        List<string> ofCandidate = Wins(overview, MetricVerdict.Better);
        List<string> ofBaseline = Wins(overview, MetricVerdict.Worse);
        if (ofCandidate.Count + ofBaseline.Count == 0)
        {
            return WithoutDifference(overview);
        }

        // The store with more wins loses its least important one, so that both keep their main strengths.
        while (Text().Split(' ').Length > MaxWords && Math.Max(ofCandidate.Count, ofBaseline.Count) > 1)
        {
            List<string> longer = ofCandidate.Count > ofBaseline.Count ? ofCandidate : ofBaseline;
            longer.RemoveAt(longer.Count - 1);
        }

        return Text();

        string Text()
        {
            string candidate = Sentence(overview.Candidate, ofCandidate);
            string baseline = Sentence(overview.Baseline, ofBaseline);
            return ofCandidate.Count > 0 ? $"{candidate} {baseline}" : $"{baseline} {candidate}";
        }
    }

    private static string Sentence(string store, List<string> wins) =>
        wins.Count == 0 ? $"No advantage of {store} was shown." : $"{store} is better in {PlainAnswer.List(wins)}.";

    private static string WithoutDifference(Overview overview)
    {
        int open = overview.Figures.Count(figure => figure.Outcome.Verdict == MetricVerdict.Inconclusive);
        return open == 0 ? $"{overview.Candidate} is equivalent to {overview.Baseline} in every figure."
            : $"No difference between {overview.Candidate} and {overview.Baseline} was shown, but {open} of "
                + $"{Units.Count(overview.Figures.Count, "figure")} are inconclusive.";
    }

    /// <summary>Describes the rows in which some workload has this verdict, the most important first.</summary>
    private static List<string> Wins(Overview overview, MetricVerdict verdict) =>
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
