namespace Testbed.Results;

/// <summary>A point of the latencies that summaries keep.</summary>
/// <param name="PerMille">How many of a thousand operations took no longer.</param>
/// <param name="Good">Its latency among operations that succeeded, in us, where it is kept.</param>
/// <param name="Offered">Its latency among all that were offered, in us, where it is kept.</param>
public sealed record LatencyPoint(
    string Name, int PerMille, Func<OperationSummary, double?> Good, Func<OperationSummary, double?> Offered)
{
    public static LatencyPoint P50 { get; } = new("p50", 500, o => o.LatencyP50Us, o => o.OfferedP50Us);

    public static LatencyPoint P90 { get; } = new("p90", 900, o => o.LatencyP90Us, o => o.OfferedP90Us);

    public static LatencyPoint P99 { get; } = new("p99", 990, o => o.LatencyP99Us, o => o.OfferedP99Us);

    public static LatencyPoint P999 { get; } = new("p99.9", 999, o => o.LatencyP999Us, o => o.OfferedP999Us);

    /// <summary>All of them, ascending.</summary>
    public static IReadOnlyList<LatencyPoint> All { get; } =
    [
        P50, P90, new("p95", 950, _ => null, o => o.OfferedP95Us), P99, P999,
        new("max", 1000, o => o.LatencyMaxUs, _ => null),
    ];

    /// <summary>Which of so many operations, sorted by latency, the point is; from 1.</summary>
    public static long Rank(long count, int perMille) => ((count * perMille) + 999) / 1000;

    /// <summary>
    /// Its latency among all operations that were offered, in us, where one that brought no success takes
    /// for ever, which is infinity. Summaries of earlier releases keep few of these; there the nearest one
    /// of good operations that is no lower stands for it.
    /// </summary>
    public double Of(OperationSummary metrics)
    {
        var good = metrics.Answered;
        var rank = Rank(metrics.Offered, PerMille);
        return (rank > good ? null
            : Offered(metrics) ?? (good == metrics.Offered ? Good(metrics) : null)
                ?? All.Where(p => rank * 1000 <= good * p.PerMille).Select(p => p.Good(metrics))
                    .FirstOrDefault(micros => micros is not null))
            ?? double.PositiveInfinity;
    }
}
