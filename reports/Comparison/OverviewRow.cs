using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// A row of the report on several workloads: one of the figures by which people choose a store. These rows share the
/// false alarm rate of the primary metrics, so they are chosen by the kind of metric, not by its result.
/// </summary>
/// <param name="Place">The position in the table.</param>
/// <param name="Topic">The name in the report's answer.</param>
/// <param name="Rank">The importance for the answer, which has no space for all rows. Lower is more important.</param>
internal sealed record OverviewRow(int Place, string Label, string Topic, int Rank)
{
    /// <summary>The growth of the nodes' resident memory since they were empty.</summary>
    public const string DataMemory = "rss_over_empty_bytes";

    /// <summary>The place of the throughput in a closed loop.</summary>
    public const int OfPeak = 0;

    /// <summary>Returns the row of a metric, or null if the report leaves it to the comparison's own page.</summary>
    public static OverviewRow? Of(Metric metric, ComparisonModel pair) => metric switch
    {
        { Round: RoundKind.Saturation, Parent.Key: Metrics.Goodput } =>
            new(OfPeak, "peak throughput", "peak throughput", 1),
        { Key: Metrics.Goodput } when !pair.Baseline[0].Run.Manifest.Load.IsPaced =>
            new(OfPeak, "throughput", "throughput", 1),
        { IsPrimary: true, IsDegraded: false, Latency: { } latency } => OfLatency(metric.Label, latency),
        { Key: Metrics.TotalCpu } => new(3, metric.Label, "CPU time", 5),
        { Key: Metrics.StoredTotal } => new(4, "stored per data byte", "stored bytes", 6),
        { Key: DataMemory } => new(5, "memory for the data", "memory for the data", 0),
        { Key: Metrics.Memory } => new(6, "memory in total", "total memory", 8),
        { Key: RoundMetrics.Stall, IsMixture: false } =>
            OfStall(pair.MainPairs.Select(each => each.KillsLeader).Distinct().ToList() is [var same] ? same : null),
        { Parent.Key: RoundMetrics.Stall } => OfStall(metric.KillsLeader),
        _ => null,
    };

    public static string Victim(bool isPrimary) => isPrimary ? "primary killed" : "replica killed";

    private static OverviewRow OfStall(bool? killsPrimary) => killsPrimary switch
    {
        true => new(7, "stall, " + Victim(isPrimary: true), "the stall when a primary is killed", 2),
        false => new(8, "stall, " + Victim(isPrimary: false), "the stall when a replica is killed", 7),
        null => new(7, "stall", "the stall at the faults", 2),
    };

    private static OverviewRow OfLatency(string label, OperationLatency latency)
    {
        bool isRead = OperationNames.IsRead(latency.Operation);
        int place = isRead ? 1 : 2;
        if (latency.Point != LatencyPoint.P50)
        {
            return new(place, label, $"{latency.Operation} {latency.Point.Name}", 9);
        }

        return new(place, label, $"median {latency.Operation} latency", isRead ? 4 : 3);
    }
}
