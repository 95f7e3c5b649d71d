using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>The result of one row for one workload.</summary>
internal sealed record OverviewFigure(OverviewRow Row, string Workload, ComparisonModel Pair, MetricOutcome Outcome)
{
    /// <summary>The factor by which the candidate is better. It is below 1 if the baseline is.</summary>
    public double? Advantage => 1 / Outcome.Worsening;

    public string BaselineText => Pair.MetricOf(Outcome).Format(Outcome.BaselineValue);

    public string CandidateText => Pair.MetricOf(Outcome).Format(Outcome.CandidateValue);
}

/// <summary>
/// Collects the main figures of one candidate against the baseline, for all workloads of a list. Every figure is an
/// outcome of that workload's comparison, so the report cannot contradict the pages to which it links.
/// </summary>
internal sealed class WorkloadOverview
{
    /// <summary>The position of the rows that appear only if they have something to say.</summary>
    private const int OfExtras = 9;

    private WorkloadOverview(SweepModel model, int side)
    {
        Baseline = model.Plan.Sides[0];
        Candidate = model.Plan.Sides[side];
        Pairs =
        [
            .. from cell in model.Cells
               where model[cell, side].Pair is not null
               select (SweepText.WorkloadName(model.Plan, cell), model[cell, side].Pair!),
        ];
        Figures = [.. Pairs.SelectMany(each => FiguresOf(each.Workload, each.Pair)).OrderBy(each => each.Row.Place)];
    }

    public string Baseline { get; }

    public string Candidate { get; }

    /// <summary>The workloads that were measured, with their comparisons.</summary>
    public IReadOnlyList<(string Workload, ComparisonModel Pair)> Pairs { get; }

    /// <summary>The figures in the order of their rows.</summary>
    public IReadOnlyList<OverviewFigure> Figures { get; }

    /// <summary>
    /// Returns an overview for each candidate that has a usable pair of runs. Another store comes before a variant of
    /// the baseline.
    /// </summary>
    public static WorkloadOverview[] Of(SweepModel model) =>
    [
        .. from side in model.Sides.Skip(1)
           let overview = new WorkloadOverview(model, side)
           where overview.Pairs.Count > 0
           orderby overview.Pairs[0].Pair.Runs.DistinctBy(run => run.Run.Manifest.Strategy).Count() descending
           select overview,
    ];

    private static IEnumerable<OverviewFigure> FiguresOf(string workload, ComparisonModel pair)
    {
        IReadOnlyList<MetricOutcome> ofComparison = KeyMetrics.Of(pair);
        bool hasStages = StageComparison.HasStages(pair);
        foreach (MetricOutcome outcome in pair.Outcomes)
        {
            Metric metric = pair.MetricOf(outcome);
            OverviewRow? row = hasStages && metric.FollowsRate ? null : OverviewRow.Of(metric, pair);

            // A comparison leads with its goodput only if that does not repeat the offered rate.
            bool isExtra = metric.Key == Metrics.NotOk
                ? outcome.BaselineValue + outcome.CandidateValue > 0
                : ofComparison.Contains(outcome) && metric.Key != RoundMetrics.CatchUp;
            if (row is not null || isExtra)
            {
                row ??= new OverviewRow(OfExtras, metric.Label, CompareText.NameOf(outcome), Rank: 0);
                yield return new OverviewFigure(row, workload, pair, outcome);
            }
        }
    }
}
