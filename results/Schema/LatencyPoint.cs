namespace Testbed.Results;

/// <summary>A latency percentile that summaries record.</summary>
/// <param name="PerMille">The percentile in thousandths, such as 990 for p99.</param>
/// <param name="Good">Gets the percentile over successful operations, in us, or null if it is not recorded.</param>
/// <param name="Offered">Gets the percentile over all offered operations, in us, or null if it is not recorded.</param>
public sealed record LatencyPoint(
    string Name, int PerMille, Func<OperationSummary, double?> Good, Func<OperationSummary, double?> Offered)
{
    public static LatencyPoint P50 { get; } = new("p50", 500, o => o.LatencyP50Us, o => o.OfferedP50Us);

    public static LatencyPoint P90 { get; } = new("p90", 900, o => o.LatencyP90Us, o => o.OfferedP90Us);

    public static LatencyPoint P99 { get; } = new("p99", 990, o => o.LatencyP99Us, o => o.OfferedP99Us);

    public static LatencyPoint P999 { get; } = new("p99.9", 999, o => o.LatencyP999Us, o => o.OfferedP999Us);

    /// <summary>All recorded percentiles, in ascending order.</summary>
    public static IReadOnlyList<LatencyPoint> All { get; } =
    [
        P50, P90, new("p95", 950, _ => null, o => o.OfferedP95Us), P99, P999,
        new("max", 1000, o => o.LatencyMaxUs, o => o.LatencyMaxUs),
    ];

    /// <summary>Returns the one-based nearest rank of a percentile among <c>count</c> operations.</summary>
    public static long Rank(long count, int perMille) => ((count * perMille) + 999) / 1000;

    /// <summary>
    /// Returns this percentile over all offered operations, in us. An unsuccessful operation counts as infinitely slow.
    /// </summary>
    public double Of(OperationSummary metrics) =>
        Rank(metrics.Offered, PerMille) <= metrics.Answered && Offered(metrics) is { } micros
            ? micros : double.PositiveInfinity;
}
