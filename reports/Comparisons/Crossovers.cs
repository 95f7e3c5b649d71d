using Testbed.Judging;

namespace Testbed.Reports.Comparisons;

/// <summary>Says where a side switches between better and worse along the first axis of a sweep.</summary>
internal static class Crossovers
{
    /// <summary>A value size with too few runs for a verdict has a winner if its ratio is beyond this factor.</summary>
    private const double LeadFactor = 1.15;

    public static IEnumerable<string> Of(ComparisonModel model) =>
        from row in model.Metrics
        where row.Metric.IsPrimary && model.Plan is { Sides.Count: > 1, VariesOnlyWorkload: false }
        orderby KeyRows.RankOf(row.Metric)
        from line in model.Points.GroupBy(point => (point.Side, point.Cell / model.Plan.Width))
        from sentence in Decided(model, row, line).DefaultIfEmpty(Apparent(model, row, line))
        where sentence is not null
        select sentence;

    private static IEnumerable<string?> Decided(
        ComparisonModel model, SweepMetric row, IEnumerable<ComparedPoint> line) =>
        Changes(line, point => point.Outcome(row)?.Verdict).Select(change => Sentence(model, row, change) + ".");

    /// <summary>Returns the only change of the winner among sizes with too few runs for verdicts, or null.</summary>
    private static string? Apparent(ComparisonModel model, SweepMetric row, IEnumerable<ComparedPoint> line)
    {
        if (model.Plan.Axes is not [{ Sizes.Count: > 0 }, ..] || row.Metric.IsTail || row.Key == Metrics.NodeCpu)
        {
            return null;
        }

        return Changes(line, point => Lead(point.Outcome(row))).ToArray() is [var only]
            ? Sentence(model, row, only) + "; --repeat 4 would confirm it." : null;
    }

    private static MetricVerdict? Lead(MetricOutcome? outcome) => outcome switch
    {
        { Pairs: >= PairedComparison.MinPairs } => outcome.Verdict,
        { Worsening: > LeadFactor } => MetricVerdict.Worse,
        { Worsening: < 1 / LeadFactor } => MetricVerdict.Better,
        _ => null,
    };

    private static IEnumerable<Change> Changes(
        IEnumerable<ComparedPoint> line, Func<ComparedPoint, MetricVerdict?> verdictOf)
    {
        ComparedPoint[] won = [.. line.Where(point => verdictOf(point) is MetricVerdict.Better or MetricVerdict.Worse)];
        return
            from step in won.Zip(won.Skip(1))
            where verdictOf(step.First) != verdictOf(step.Second)
            select new Change(step.First, step.Second, verdictOf(step.First)!.Value, verdictOf(step.Second)!.Value);
    }

    private static string Sentence(ComparisonModel model, SweepMetric row, Change change) =>
        $"crossover in {row.Label}: {model.Plan.NameOf(change.Before.Cell, change.Before.Side)} is "
        + $"{ComparisonText.Word(change.Was)} than {model.Plan.Sides[0]}, but {ComparisonText.Word(change.Becomes)} at "
        + model.Plan.ValueOf(change.After.Cell, 0);

    private sealed record Change(ComparedPoint Before, ComparedPoint After, MetricVerdict Was, MetricVerdict Becomes);
}
