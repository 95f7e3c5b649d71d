using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Builds the terminal version of a comparison: the conclusion and about a dozen conclusive rows.</summary>
internal static class ShortComparison
{
    public static Document Of(ComparisonModel model, Document whole)
    {
        MetricOutcome[] chosen = [.. model.Outcomes.Where(o => IsChosen(model, o)).OrderBy(o => PlaceOf(model, o))];
        ILookup<bool, MetricOutcome> isOpen =
            chosen.ToLookup(o => IsUndecided(o) && !model.Stalls.Take(1).Contains(o)
                && !model.MetricOf(o).IsOfStages);
        List<string> notes = [];
        if (isOpen[true].Any())
        {
            notes.Add("undecided: " + string.Join("; ", isOpen[true].Select(outcome => outcome.Metric.Label)));
        }

        if (model.Pairs < PairedComparison.MinPairs)
        {
            notes.Add(model.IntervalNote);
        }

        notes.AddRange(ComparisonDocument.Network(model));
        notes.AddRange(model.Rules.Cautions);
        notes.AddRange(CompareText.Unequal([model]));
        notes.Add($"ratio = {model.CandidateLabel} / {model.BaselineLabel}, from {model.PairCount}. "
            + $"See the page or --verbose for all {model.Outcomes.Count} metrics and the method.");
        return whole with
        {
            Blocks =
            [
                new Paragraphs([ComparisonDocument.Setting(model)]),
                .. FailoverSummary.Blocks(model),
                ComparisonDocument.Ratios(model, isOpen[false]).Text("verdict", o => CompareText.Word(o.Verdict)),
                new Paragraphs(notes),
            ],
        };
    }

    private static bool IsChosen(ComparisonModel model, MetricOutcome outcome)
    {
        Metric metric = model.MetricOf(outcome);
        if (metric.IsOfStages || (metric.FollowsRate && StageComparison.HasStages(model)))
        {
            return StageComparison.ScreenRows(model).Contains(outcome);
        }

        // Each side's kill rounds last as long as it takes to recover, so their averages are hard to compare.
        if (metric is { Round: RoundKind.Kill, Parent.Key: Metrics.Goodput or Metrics.NotOk })
        {
            return false;
        }

        if (metric.Key.EndsWith(Metrics.NotOk, StringComparison.Ordinal))
        {
            return outcome.Lower + outcome.Higher > 0;
        }

        if (metric.StallNanos is not null)
        {
            return metric.Round == RoundKind.Main || model.Stalls.Contains(outcome);
        }

        if (metric.Key == Metrics.BusiestNodeCpu)
        {
            return model.Runs.Any(run => run.Run.Summary.Nodes.Count > 1);
        }

        if (metric.Key is Metrics.GeneratorCpu or Metrics.Memory or Metrics.StoredTotal or RoundMetrics.CatchUp
            or Metrics.CrossSite or RoundMetrics.CatchUpCrossSite)
        {
            return true;
        }

        if (metric.Latency is { } latency && latency.Point == LatencyPoint.P90)
        {
            return model.Metrics.Any(other => other.IsPrimary && other.Latency?.Operation == latency.Operation);
        }

        return metric.IsPrimary && (metric.Round == RoundKind.Main || outcome.Verdict == MetricVerdict.Worse);
    }

    /// <summary>Returns the sort key: stages, faults, costs, then latency percentiles by operation.</summary>
    private static (int Group, bool IsWrite, int PerMille) PlaceOf(ComparisonModel model, MetricOutcome outcome) =>
        model.MetricOf(outcome) switch
        {
            { IsOfStages: true } => (-2, false, 0),
            { Latency: { } latency, Round: RoundKind.Main } =>
                (1, OperationNames.IsWrite(latency.Operation), latency.Point.PerMille),
            { IsOfFaults: true } or { Round: not RoundKind.Main } => (-1, false, 0),
            { Key: RoundMetrics.CatchUp or RoundMetrics.CatchUpCrossSite } => (-1, false, 0),
            _ => (0, false, 0),
        };

    /// <summary>
    /// Returns true if a metric is inconclusive and its interval is wide. Rows with a narrow interval or no interval
    /// are still informative, so they stay in the table.
    /// </summary>
    private static bool IsUndecided(MetricOutcome outcome) =>
        outcome is { Verdict: MetricVerdict.Inconclusive, Ratio: not null, Pairs: >= PairedComparison.MinPairs }
        && outcome.HalfWidth > Math.Log(1 + Metrics.TailPrecision);
}
