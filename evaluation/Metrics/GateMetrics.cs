using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Defines the metrics of a gate's rounds. More of them decide than in a comparison, because a pass vouches for every
/// kind of operation, and for the client.
/// </summary>
internal static class GateMetrics
{
    /// <summary>The operations of one kind that a run needs for a median.</summary>
    private const int MinForMedian = 30;

    /// <summary>The operations that leave three beyond the p99.</summary>
    private const int MinForTail = 300;

    /// <summary>Adds the medians with a node down, if <c>--duration</c> or a threshold keeps the kills here.</summary>
    public static IEnumerable<Metric> OfMain(RoundRuns round)
    {
        Metric[] usual = [.. RoundMetrics.OfMain(round)];
        IEnumerable<Metric> main = usual.Select(metric => metric switch
        {
            { Key: Metrics.GeneratorCpu } => metric with { IsPrimary = true },
            _ when HasEnoughOfRarerKind(metric, round, PhaseNames.Measured) => Deciding(metric),
            _ => metric,
        });
        if (round.HasKillRounds || round.Runs.All(run => run.Faults.Count == 0))
        {
            return main;
        }

        IEnumerable<Metric> degraded =
            from metric in usual
            where metric.IsPrimary && metric.Latency?.Point == LatencyPoint.P50
            select RoundMetrics.Degraded(metric) with { Precision = null };
        return [.. main, .. degraded, .. RarerWhileDown(round)];
    }

    public static IEnumerable<Metric> WithKills(RoundRuns round) =>
        [.. RoundMetrics.WithKills(round), .. RarerWhileDown(round)];

    /// <summary>At a low rate, a client's CPU time is mostly that of waking up. Its own work shows here.</summary>
    public static IEnumerable<Metric> AtPeak(RoundRuns round) =>
    [
        .. RoundMetrics.AtPeak(round, "saturated", "saturated"),
        .. from metric in Metrics.For(round.Runs)
           where metric.Key == Metrics.GeneratorCpu
           select RoundMetrics.Variant(metric, "saturated", "saturated") with
           {
               Label = "client CPU, saturated", IsPrimary = true, Precision = Metrics.SteadyPrecision, AlphaWeight = 2,
           },
    ];

    /// <summary>Returns true for a p50 or p99 that would decide if its operations were more frequent.</summary>
    public static bool IsOfRarerKind(Metric metric) => metric is { IsPrimary: false, IsOfFaults: false, Parent: null }
        && (metric.Latency?.Point == LatencyPoint.P50 || metric.Latency?.Point == LatencyPoint.P99);

    private static IEnumerable<Metric> RarerWhileDown(RoundRuns round) =>
        from metric in Metrics.For(round.Runs)
        where !metric.IsTail && HasEnoughOfRarerKind(metric, round, PhaseNames.Degraded)
        select RoundMetrics.Degraded(Deciding(metric));

    private static bool HasEnoughOfRarerKind(Metric metric, RoundRuns round, string phase) => IsOfRarerKind(metric)
        && round.Runs.Average(run => run.Of(phase, metric.Latency!.Operation)?.Offered ?? 0)
            >= (metric.IsTail ? MinForTail : MinForMedian);

    /// <summary>
    /// The metric shares the margin of the most frequent read or write. It has no target precision, which its few
    /// operations would take the whole budget to reach.
    /// </summary>
    private static Metric Deciding(Metric metric)
    {
        (string operation, LatencyPoint point) = metric.Latency!;
        string name = $"{(OperationNames.IsRead(operation) ? "read" : "write")}-{point.Name}";
        return metric with { IsPrimary = true, Name = name, AlphaWeight = 0.5 };
    }
}
