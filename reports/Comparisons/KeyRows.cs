using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports.Charts;
using Testbed.Results;

namespace Testbed.Reports.Comparisons;

/// <summary>Chooses the few rows that answer a comparison's question. The choice changes no verdict.</summary>
internal static class KeyRows
{
    /// <summary>A screen has space for the rows of this many stages.</summary>
    private const int MaxStages = 4;

    /// <summary>Returns the rows of the answer and of the figure of ratios.</summary>
    public static IEnumerable<SweepMetric> Headline(ComparisonModel model) =>
        model.Metrics.Where(row => IsHeadline(model, row)).OrderBy(row => PlaceOf(row.Metric));

    /// <summary>Returns the rows of the table, which adds some that explain the others.</summary>
    public static IEnumerable<SweepMetric> OfTable(ComparisonModel model) =>
        model.Metrics.Where(row => IsHeadline(model, row) || IsDetail(model, row)).OrderBy(row => PlaceOf(row.Metric));

    /// <summary>Returns the rows of the table of states.</summary>
    public static IEnumerable<SweepMetric> OfStates(ComparisonModel model) =>
        model.Metrics.Where(row => row.Metric.State is not null);

    /// <summary>Returns true if the sides hold different amounts of data in every cell.</summary>
    public static bool HasUnequalData(ComparisonModel model) =>
        model.Pairs.Count > 0 && model.Pairs.All(pair => pair.HasUnequalData);

    /// <summary>Returns a row's importance for an answer that has no space for all. Lower is more important.</summary>
    public static int RankOf(Metric metric) => metric switch
    {
        { Round.Load.IsAtPeak: true } or { Key: Metrics.Goodput } => 1,
        { IsStall: true } => metric.KillsLeader == false ? 6 : 2,
        { State: not null } or { Key: RoundMetrics.CatchUp } => 6,
        { IsTail: true } or { IsDegraded: true } or { Key: Metrics.BusiestNodeCpu } => 8,
        { Latency: not null } => 3,
        { Key: Metrics.TotalCpu or Metrics.NodeCpu } => 4,
        { Key: Metrics.StoredTotal } => 5,
        { Key: Metrics.Memory } => 7,
        _ => 0,
    };

    private static bool IsHeadline(ComparisonModel model, SweepMetric row) => row.Metric switch
    {
        { IsMixture: true } => false,
        { IsOfStages: true, Stage: var stage } =>
            stage is null || stage == new StageSteps(model.Runs[0].Run.Summary).Peak?.Stage,
        { FollowsRate: true } when HasStages(model) => false,
        _ when row.Formula is not null => model.Plan.HasSizes && SweepMetrics.OverSizes.Contains(row),
        { Key: Metrics.DataMemory } when HasUnequalData(model) => false,
        { Key: Metrics.StoredTotal or Metrics.DataMemory } => !model.Plan.HasSizes,
        { Key: Metrics.Memory or Metrics.CrossSite or RoundMetrics.CatchUp } or { IsStall: true } => true,
        { State: not null } => Decides(model, row),
        { Key: Metrics.NotOk } => model.Runs.Any(run => row.Metric.Value(run) > 0),

        // At a fixed rate, the goodput usually repeats that rate.
        { Key: Metrics.Goodput } => !GoodputScale.For(model.Runs).IsShare
            || Outcomes(model, row).Any(outcome => Math.Abs(outcome.Ratio - 1 ?? 0) >= outcome.Margin),
        { Key: Metrics.NodeCpu } =>
            model.Find(Metrics.TotalCpu) is null || (Decides(model, row) && model.Pairs.Any(IsNodeCpuDiluted)),
        { Round.HasKills: true } => Decides(model, row)
            && Outcomes(model, row).Any(outcome => outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse),
        _ => Decides(model, row),
    };

    private static bool IsDetail(ComparisonModel model, SweepMetric row) => row.Metric switch
    {
        { IsMixture: true } or { Round.IsMain: false, Key: not RoundMetrics.CatchUpCrossSite } => false,
        { IsOfStages: true } => model.Metrics.Max(each => each.Metric.Stage) <= MaxStages,
        { FollowsRate: true } when HasStages(model) => false,
        _ when row.Formula is not null => model.Plan.HasSizes && !row.IsPart,
        { Key: Metrics.DataMemory } when HasUnequalData(model) => false,
        { IsOfFaults: true } or { Key: RoundMetrics.CatchUpCrossSite } => true,
        { Key: Metrics.Sent } when model.Plan.HasSizes => false,
        { Key: Metrics.GeneratorCpu or Metrics.Sent } => model.Find(Metrics.NodeCpu) is { } cpu && Decides(model, cpu),
        { Key: Metrics.BusiestNodeCpu } => model.Plan.IsOnePair && model.Runs.Any(run => run.Run.Manifest.Nodes > 1),
        { Latency: { } latency } when latency.Point == LatencyPoint.P90 => model.Plan.IsOnePair && model.Metrics
            .Any(other => other.Metric.IsPrimary && other.Metric.Latency?.Operation == latency.Operation),
        _ => Decides(model, row),
    };

    /// <summary>Returns the sort key: stages, throughput, stalls, latency by operation, then costs.</summary>
    private static (int Group, bool IsWrite, int PerMille) PlaceOf(Metric metric) => metric switch
    {
        { IsOfStages: true } => (0, false, 0),
        { Round.Load.IsAtPeak: true } or { Key: Metrics.Goodput or Metrics.NotOk } => (1, false, 0),
        { IsStall: true } => (2, false, 0),
        { IsOfFaults: true } or { IsDegraded: true } => (3, false, 0),
        { Key: RoundMetrics.CatchUp or RoundMetrics.CatchUpCrossSite } => (3, false, 0),
        { Latency: { } latency } => (4, OperationNames.IsWrite(latency.Operation), latency.Point.PerMille),
        _ => (5, false, 0),
    };

    private static bool HasStages(ComparisonModel model) => model.Metrics.Any(row => row.Metric.IsOfStages);

    private static IEnumerable<MetricOutcome> Outcomes(ComparisonModel model, SweepMetric row) =>
        model.Points.Select(point => point.Outcome(row)).OfType<MetricOutcome>();

    private static bool Decides(ComparisonModel model, SweepMetric row) =>
        Outcomes(model, row).Max(outcome => (bool?)outcome.Metric.IsPrimary) ?? row.Metric.IsPrimary;

    /// <summary>
    /// Returns true if the total CPU time hides a change in the nodes, unless work only moved to or from the client.
    /// </summary>
    private static bool IsNodeCpuDiluted(PairedRuns pair) =>
        pair.Find(Metrics.NodeCpu) is { } nodes && pair.Find(Metrics.GeneratorCpu) is { } client
        && nodes.Verdict != pair.Find(Metrics.TotalCpu)?.Verdict
        && (client.Verdict == MetricVerdict.Equivalent || client.LooksWorse == nodes.LooksWorse);
}
