using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>A metric two runs are compared by.</summary>
internal sealed record Metric(
    string Key, string Label, Direction Direction, Func<Findings, double?> Value,
    Func<double?, string> Format)
{
    /// <summary>Counted, not timed, see <see cref="PairedMetric.IsCounted"/>.</summary>
    public bool IsCounted { get; init; }

    /// <summary>Distorted by busy moments, see <see cref="PairedMetric.HasOutliers"/>.</summary>
    public bool HasOutliers { get; init; }

    public string Name { get; init; } = FailRule.NameOf(Key);

    /// <summary>Its part of the false alarms, see <see cref="PairedMetric.Stake"/>.</summary>
    public double Stake { get; init; } = 1;

    /// <summary>One of the few that decide, see <see cref="PairedMetric.IsPrimary"/>.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>It tells what faults did.</summary>
    public bool IsOfFaults { get; init; }
}

/// <summary>
/// The metrics compared. First the few that decide, the steadiest first; then what is counted; then cost,
/// latency and outages in full.
/// </summary>
internal static class Metrics
{
    /// <summary>It decides nothing, but always stands beside the nodes' CPU time.</summary>
    public const string GeneratorCpu = "generator_cpu_us_per_op";

    /// <summary>CPU time is the steadiest: half of the allowed false alarms are its.</summary>
    private const double StakeOfCpu = 5;

    public static IReadOnlyList<string> Deciding { get; } =
        ["node-cpu", "goodput", "read-p50", "read-p99", "write-p50", "write-p99"];

    private static readonly IReadOnlyList<Metric> All =
    [
        Lower("cpu_us_per_op", "CPU per operation", f =>
            f.Run.Summary.Bytes.CpuMicrosPerOperation, Units.Micros) with { HasOutliers = true },
        Lower(GeneratorCpu, "generator CPU per operation", f =>
            f.Run.Summary.Instrument?.CpuMicrosPerOperation, Units.Micros),
        Lower("sent_bytes_per_op", "bytes sent per operation", f =>
            f.Run.Summary.Bytes.SentPerOperation, Units.Bytes),
        Lower("stored_payload_per_logical", "stored / logical, payload", f =>
            f.Run.Summary.Bytes.PayloadPerLogical, Units.Times) with { IsCounted = true },
        Lower("stored_total_per_logical", "stored / logical, total", f =>
            f.Run.Summary.Bytes.TotalPerLogical, Units.Times) with { IsCounted = true },
        Lower("stored_and_log_bytes", "stores and log in memory", f =>
            f.Run.Summary.Memory is { } m ? m.StoreTotalBytes + (m.LogAllocatedBytes ?? 0) : null,
            Units.Bytes),
        Lower("heap_over_empty_bytes", "heap over empty nodes", f =>
            f.Run.Summary.Memory is { } m ? m.GcHeapBytes - m.EmptyGcHeapBytes : null, Units.Bytes),
        Lower("rss_over_empty_bytes", "RSS over empty nodes", f =>
            f.Run.Summary.Memory is { } m ? m.RssBytes - m.EmptyRssBytes : null, Units.Bytes),
        .. NodeMetric.All.Where(n => n.Compared is not null).Select(OfNodes),
        new("goodput_per_s", "goodput", Direction.HigherIsBetter, f =>
            f.Total.Count == 0 ? null : f.Goodput, Units.Rate),
        .. OperationWords.Sorted(Enum.GetValues<OperationType>().Select(OperationNames.Of))
            .SelectMany(Latencies),
        Lower("read_stall_us", "longest read stall", f => f.ReadStallNs / 1e3, Units.Micros)
            with { IsOfFaults = true },
        Lower("write_stall_us", "longest write stall", f => f.WriteStallNs / 1e3, Units.Micros)
            with { IsOfFaults = true },
        Lower("not_ok_share", "operations not ok", NotOkShare, Units.Percent),
        Lower("abort_rate", "transactions aborted", f => f.Run.Summary.AbortRate, Units.Percent),
    ];

    /// <summary>What rules may call metrics.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Deciding, .. All.Select(m => m.Name)];

    /// <summary>The metrics for which at least one run has a value.</summary>
    public static IReadOnlyList<Metric> For(IReadOnlyList<Findings> runs)
    {
        string? read = Main(runs, OperationNames.IsRead);
        string? write = Main(runs, OperationNames.IsWrite);
        string[] keys =
        [
            "cpu_us_per_op", "goodput_per_s", $"{read}_latency_p50_us", $"{read}_latency_p99_us",
            $"{write}_latency_p50_us", $"{write}_latency_p99_us",
        ];
        return
        [
            .. All.Where(m => runs.Any(r => m.Value(r) is not null))
                .Select(m => (Metric: m, Place: Array.IndexOf(keys, m.Key)))
                .OrderBy(m => m.Place >= 0 ? m.Place : m.Metric.Key == GeneratorCpu ? 0
                    : m.Metric.IsCounted ? keys.Length : keys.Length + 1)
                .Select(m => m.Place < 0 ? m.Metric : m.Metric with
                {
                    IsPrimary = true, Name = Deciding[m.Place], Stake = m.Place == 0 ? StakeOfCpu : 1,
                }),
        ];
    }

    /// <summary>The reads, or writes, that a workload has most of; null without any.</summary>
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
            Units.Micros);
        yield return Of("p50", LatencyPoint.P50);
        yield return Of("p99", LatencyPoint.P99);
        yield return Of("p999", LatencyPoint.P999);
        yield return Lower(
            $"{key}_latency_p99_down_us", $"{plural} p99, nodes down",
            f => f.Run.Summary.WhileDown?.Operations.FirstOrDefault(o => o.Operation == operation) is { } down
                ? down.OfferedP99Us ?? double.PositiveInfinity : null, Units.Micros) with { IsOfFaults = true };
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
