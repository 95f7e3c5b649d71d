using Testbed.Judging;

namespace Testbed.Reports.Comparisons;

/// <summary>The result of one row in one cell.</summary>
/// <param name="Cell">The cell's name, which is empty if there is only one.</param>
internal sealed record RowResult(Metric Metric, string Cell, MetricOutcome Outcome)
{
    /// <summary>The factor by which the candidate is better. It is below 1 if the baseline is.</summary>
    public double? Advantage => 1 / Outcome.Worsening;

    public Interval? Interval { get; init; } = Outcome.VerdictInterval;

    /// <summary>True if the interval lies within the margin that matters to the reader.</summary>
    public bool IsWithin { get; init; } = Outcome.Verdict == MetricVerdict.Equivalent;

    public string Verdict { get; init; } = ComparisonText.Word(Outcome.Verdict);
}

/// <summary>The headline rows of one candidate against the baseline, in all cells.</summary>
/// <param name="Pairs">The comparisons of the cells that have usable runs.</param>
/// <param name="Results">The results in the order of their rows.</param>
internal sealed record Contrast(IReadOnlyList<PairedRuns> Pairs, IReadOnlyList<RowResult> Results)
{
    public string Baseline => Pairs[0].BaselineLabel;

    public string Candidate => Pairs[0].CandidateLabel;

    /// <summary>
    /// Returns each candidate that has usable runs. Another store comes before a variant of the baseline.
    /// </summary>
    public static Contrast[] Of(ComparisonModel model)
    {
        SweepMetric[] rows = [.. KeyRows.Headline(model)];
        return
        [
            .. from point in model.Points
               where point is { Side: > 0, Pair: not null }
               group point by point.Side into side
               orderby side.First().Pair!.Runs.DistinctBy(run => run.Run.Manifest.Strategy).Count() descending
               select new Contrast([.. side.Select(point => point.Pair!)], [.. ResultsOf(side)]),
        ];

        IEnumerable<RowResult> ResultsOf(IEnumerable<ComparedPoint> points) =>
            from row in rows
            from point in points
            let outcome = point.Outcome(row)
            where outcome is not null
            select new RowResult(row.Metric, ComparisonText.CellName(model.Plan, point.Cell), outcome);
    }
}
