using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>A metric used to compare runs.</summary>
internal sealed record Metric(
    string Key, string Label, Direction Direction, Func<Findings, double?> Value,
    Func<double?, string> Format)
{
    /// <summary>True for an exact count, as opposed to a timing. See <see cref="PairedMetric.IsCounted"/>.</summary>
    public bool IsCounted { get; init; }

    /// <summary>True if load spikes can cause outliers. See <see cref="PairedMetric.HasOutliers"/>.</summary>
    public bool HasOutliers { get; init; }

    public string Name { get; init; } = FailRule.NameOf(Key);

    /// <summary>The metric's weight when alpha is divided. See <see cref="PairedMetric.AlphaWeight"/>.</summary>
    public double AlphaWeight { get; init; } = 1;

    /// <summary>True for a primary metric. See <see cref="PairedMetric.IsPrimary"/>.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>True if the metric measures the impact of faults.</summary>
    public bool IsOfFaults { get; init; }

    /// <summary>The operation and percentile, or null if this is not a latency metric.</summary>
    public OperationLatency? Latency { get; init; }

    /// <summary>True for a percentile above the median in a phase that has a histogram.</summary>
    public bool IsTail => Latency?.Point.PerMille > LatencyPoint.P50.PerMille && !IsOfFaults;

    /// <summary>Gets the stall caused by a single fault. Null if this is not a stall metric.</summary>
    public Func<FaultMetrics, long?>? StallNanos { get; init; }

    /// <summary>The target precision, as the relative half-width of the confidence interval.</summary>
    public double? Precision { get; init; }

    /// <summary>The kind of round that measures this metric.</summary>
    public RoundKind Round { get; init; }

    /// <summary>
    /// Selects pairs in which the leader was killed (true) or was not (false). Null selects all pairs.
    /// </summary>
    public bool? KillsLeader { get; init; }

    /// <summary>
    /// True if the metric combines phases or kinds of kill that tables show separately. Such metrics are used only in
    /// files and rules.
    /// </summary>
    public bool IsMixture { get; init; }
}

internal sealed record OperationLatency(string Operation, LatencyPoint Point)
{
    public string Phase { get; init; } = PhaseNames.Measured;
}

/// <summary>
/// The catalog of comparison metrics. Primary metrics are listed first, from least to most noisy, followed by exact
/// counts and then detailed cost, latency and outage metrics.
/// </summary>
internal static class Metrics
{
    /// <summary>
    /// Node plus client CPU, because one design may do work in the client that another does in the nodes.
    /// </summary>
    public const string TotalCpu = "total_cpu_us_per_op";

    public const string NodeCpu = "cpu_us_per_op";
    public const string Goodput = "goodput_per_s";
    public const string HitRatio = "hit_ratio";
    public const string Memory = "nodes_rss_bytes";
    public const string NotOk = "not_ok_share";
    public const string StoredPayload = "stored_payload_per_logical";
    public const string StoredTotal = "stored_total_per_logical";

    /// <summary>The target precision for CPU time, goodput and medians.</summary>
    public const double SteadyPrecision = 0.05;

    public const double TailPrecision = 0.2;

    /// <summary>Client CPU. It is not a primary metric, but is always shown next to node CPU.</summary>
    public const string GeneratorCpu = "generator_cpu_us_per_op";

    /// <summary>Node CPU is the least noisy metric, so this weight gives it about half of alpha.</summary>
    private const double NodeCpuAlphaWeight = 5;

    public static IReadOnlyList<string> Deciding { get; } =
        ["cpu", "node-cpu", "goodput", "read-p50", "read-p99", "write-p50", "write-p99", "hit-ratio"];

    private static readonly IReadOnlyList<Metric> All =
    [
        Lower(TotalCpu, "CPU per operation", TotalCpuMicros, Units.Micros) with { HasOutliers = true },
        Lower(NodeCpu, "node CPU per operation", f =>
            f.Run.Summary.Bytes.CpuMicrosPerOperation, Units.Micros) with { HasOutliers = true },
        Lower(GeneratorCpu, "client CPU per operation", f =>
            f.Run.Summary.Instrument?.CpuMicrosPerOperation, Units.Micros),
        Lower("sent_bytes_per_op", "bytes sent per operation", f =>
            f.Run.Summary.Bytes.SentPerOperation, Units.Bytes),
        Lower(StoredPayload, "stored / logical, payload", f =>
            f.Run.Summary.Bytes.PayloadPerLogical, Units.Times) with { IsCounted = true },
        Lower(StoredTotal, "stored / logical, total", f =>
            f.Run.Summary.Bytes.TotalPerLogical, Units.Times) with { IsCounted = true },
        Lower(Memory, "memory of all nodes", NodesRssBytes, Units.Bytes),
        Lower("stored_and_log_bytes", "stores and log in memory", f =>
            f.Run.Summary.Memory is { } m ? m.StoreTotalBytes + (m.LogAllocatedBytes ?? 0) : null,
            Units.Bytes),
        Lower("heap_over_empty_bytes", "heap over empty nodes", f =>
            f.Run.Summary.Memory is { } m ? m.GcHeapBytes - m.EmptyGcHeapBytes : null, Units.Bytes),
        Lower("rss_over_empty_bytes", "RSS over empty nodes", f =>
            f.Run.Summary.Memory is { } m ? m.RssBytes - m.EmptyRssBytes : null, Units.Bytes),
        .. NodeMetric.All.Where(n => n.Compared is not null).Select(OfNodes),
        new(Goodput, "goodput", Direction.HigherIsBetter, f =>
            f.Total.Count == 0 ? null : f.Goodput, Units.Rate),
        new(HitRatio, "hit ratio", Direction.HigherIsBetter, f => f.Run.Summary.Cache?.HitRatio, CacheText.Ratio),
        .. OperationWords.Sorted(Enum.GetValues<OperationType>().Select(OperationNames.Of))
            .SelectMany(Latencies),
        Lower("read_stall_us", "longest read stall", f => f.ReadStallNs / 1e3, Units.Micros)
            with { IsOfFaults = true, StallNanos = fault => fault.ReadStallNs },
        Lower("write_stall_us", "longest write stall", f => f.WriteStallNs / 1e3, Units.Micros)
            with { IsOfFaults = true, StallNanos = fault => fault.WriteStallNs },
        Lower(NotOk, "operations not ok", NotOkShare, Units.Percent),
        Lower("abort_rate", "transactions aborted", f => f.Run.Summary.AbortRate, Units.Percent),
    ];

    /// <summary>The keys of the metrics that are summed over processes, and so may be incomplete.</summary>
    public static IReadOnlyList<string> OfProcesses { get; } =
        [TotalCpu, NodeCpu, GeneratorCpu, Memory, NodeMetric.Rss.SummaryName];

    /// <summary>The metric names that rules accept.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Deciding, .. All.Select(m => m.Name)];

    /// <summary>The metrics for which at least one run has a value.</summary>
    public static IReadOnlyList<Metric> For(IReadOnlyList<Findings> runs)
    {
        string? read = Main(runs, OperationNames.IsRead);
        string? write = Main(runs, OperationNames.IsWrite);
        string[] keys =
        [
            TotalCpu, NodeCpu, Goodput, $"{read}_latency_p50_us", $"{read}_latency_p99_us",
            $"{write}_latency_p50_us", $"{write}_latency_p99_us", HitRatio,
        ];
        return [.. All.Where(metric => runs.Any(run => metric.Value(run) is not null)).OrderBy(PlaceOf).Select(Ranked)];

        int PlaceOf(Metric metric)
        {
            int place = Array.IndexOf(keys, metric.Key == GeneratorCpu ? NodeCpu : metric.Key);
            return place >= 0 ? place : keys.Length + (metric.IsCounted ? 0 : 1);
        }

        Metric Ranked(Metric metric) => !keys.Contains(metric.Key) ? metric : metric with
        {
            IsPrimary = true,
            Name = Deciding[PlaceOf(metric)],
            AlphaWeight = metric.Key == NodeCpu ? NodeCpuAlphaWeight : 1,
            Precision = metric.Latency?.Point == LatencyPoint.P99 ? TailPrecision : SteadyPrecision,
        };
    }

    /// <summary>Returns node plus client CPU per operation, or null if either is unknown.</summary>
    private static double? TotalCpuMicros(Findings run) =>
        run.Run.Summary.Bytes.CpuMicrosPerOperation + run.Run.Summary.Instrument?.CpuMicrosPerOperation;

    /// <summary>Returns the sum of each node's peak RSS, or null if any is unknown.</summary>
    private static double? NodesRssBytes(Findings run)
    {
        IReadOnlyList<NodeTotals> nodes = run.Run.Summary.Nodes;
        return nodes.Count > 0 && nodes.All(node => node.MaxRssBytes > 0) ? nodes.Sum(node => node.MaxRssBytes) : null;
    }

    /// <summary>Returns the most frequent operation type that matches the filter, or null if none does.</summary>
    private static string? Main(IReadOnlyList<Findings> runs, Func<string, bool> wanted) =>
        runs.SelectMany(r => r.Total).Where(o => wanted(o.Operation))
            .GroupBy(o => OperationWords.Key(o.Operation)).MaxBy(g => g.Sum(o => o.Offered))?.Key;

    private static IEnumerable<Metric> Latencies(string operation)
    {
        string key = OperationWords.Key(operation);
        string plural = OperationWords.Plural(operation);
        Metric Of(string suffix, LatencyPoint point) => Lower(
            $"{key}_latency_{suffix}_us", $"{plural} {point.Name}",
            f => f.Of(PhaseNames.Measured, operation) is OperationSummary o ? point.Of(o) : null,
            Units.Micros) with { Latency = new OperationLatency(operation, point) };
        yield return Of("p50", LatencyPoint.P50);
        yield return Of("p90", LatencyPoint.P90);
        yield return Of("p99", LatencyPoint.P99);
        yield return Of("p999", LatencyPoint.P999);
        yield return Lower(
            $"{key}_latency_p99_down_us", $"{plural} p99, nodes down",
            f => f.Run.Summary.WhileDown?.Operations.FirstOrDefault(o => o.Operation == operation) is { } down
                ? down.OfferedP99Us ?? double.PositiveInfinity : null, Units.Micros)
            with { IsOfFaults = true, Latency = new OperationLatency(operation, LatencyPoint.P99) };
    }

    private static Metric Lower(
        string key, string label, Func<Findings, double?> value, Func<double?, string> format) =>
        new(key, label, Direction.LowerIsBetter, value, format);

    private static Metric OfNodes(NodeMetric metric) => Lower(
        metric.SummaryName, metric.Compared!,
        f => metric.Over(f.Run.Summary.Nodes), value => Units.Of(metric, value));

    private static double? NotOkShare(Findings findings) =>
        findings.Attempted > 0 ? 1 - ((double)findings.Good / findings.Attempted) : null;
}
