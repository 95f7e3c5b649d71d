using Testbed.Judging;

namespace Testbed.Reports;

/// <summary>Chooses the few rows that answer a comparison's question.</summary>
internal static class KeyMetrics
{
    public const int MaxRows = 8;

    public static IReadOnlyList<MetricOutcome> Of(ComparisonModel model)
    {
        MetricOutcome? stored = model.Find(Metrics.StoredTotal);
        bool hasStages = StageComparison.HasStages(model);
        MetricOutcome[] latencies = hasStages ? [] :
        [
            .. model.Outcomes.Where(o =>
                model.MetricOf(o) is { IsPrimary: true, IsDegraded: false, Latency: not null }),
        ];
        MetricOutcome?[] wanted =
        [
            .. StageComparison.KeyRows(model), .. model.Stalls.Take(1), model.Find(RoundMetrics.CatchUp),
            model.Find(Metrics.CrossSite),
            model.Find(Metrics.Memory), stored, model.Find(Metrics.TotalCpu) ?? model.Find(Metrics.NodeCpu),
            hasStages ? null : Goodput(model), model.Find(Metrics.HitRatio), .. latencies,
        ];
        MetricOutcome[] rows = [.. wanted.OfType<MetricOutcome>()];
        MetricOutcome?[] dispensable = [stored, .. latencies.Where(o => o.Metric.IsTail).Reverse()];
        return [.. rows.Except(dispensable.OfType<MetricOutcome>().Take(rows.Length - MaxRows))];
    }

    /// <summary>Returns null if the goodput only repeats the offered rate.</summary>
    private static MetricOutcome? Goodput(ComparisonModel model)
    {
        MetricOutcome? goodput = model.Find(Metrics.Goodput);
        bool isSame = goodput?.Ratio is double ratio && Math.Abs(ratio - 1) < model.Rules.MinimumEffect;
        return isSame && GoodputScale.For(model.Baseline).IsShare ? null : goodput;
    }
}
