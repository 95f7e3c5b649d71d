using System.Globalization;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The catalog's metrics for memory and traffic per byte of value data, which sweeps show.</summary>
internal static class PerByteMetrics
{
    public static IReadOnlyList<Metric> All { get; } =
    [
        Stored("stored_and_log", "stored + log", StoredAndLogBytes),
        Stored("heap_over_empty", "heap over empty", HeapOverEmptyBytes),
        Stored("rss_over_empty", "RSS over empty", RssOverEmptyBytes),
        .. SentPer("put"),
        .. SentPer("get"),
        Sent("sent_per_op", "sent per op, mixed", run => run.Bytes.SentPerOperation),
    ];

    public static double? StoredAndLogBytes(RunAnalysis run) =>
        run.Run.Summary.Memory is { } memory ? memory.StoreTotalBytes + (memory.LogAllocatedBytes ?? 0) : null;

    public static double? HeapOverEmptyBytes(RunAnalysis run) =>
        run.Run.Summary.Memory is { } memory ? memory.GcHeapBytes - memory.EmptyGcHeapBytes : null;

    public static double? RssOverEmptyBytes(RunAnalysis run) =>
        run.Run.Summary.Memory is { } memory ? memory.RssBytes - memory.EmptyRssBytes : null;

    /// <summary>Returns the size of a run's values, or null if it varies or is unknown.</summary>
    public static int? ValueBytes(Manifest manifest)
    {
        IReadOnlyDictionary<string, string> properties = manifest.WorkloadProperties;
        return properties.GetValueOrDefault("valuesizedistribution", "constant") == "constant"
            && int.TryParse(properties.GetValueOrDefault("valuesize"), NumberStyles.None,
                CultureInfo.InvariantCulture, out int bytes) && bytes > 0
            ? bytes : null;
    }

    private static Metric[] SentPer(string operation)
    {
        return
        [
            Part("", "", traffic => traffic.ClientSentBytes + traffic.NodeSentBytes),
            Part("_clients", " by clients", traffic => traffic.ClientSentBytes),
            Part("_nodes", " by nodes", traffic => traffic.NodeSentBytes),
        ];

        Metric Part(string suffix, string senders, Func<TrafficMetrics, long> bytes) => Sent(
            $"sent_per_{operation}{suffix}", $"sent per {operation}{senders}",
            run => run.Traffic?.FirstOrDefault(each => each.Operation == operation) is { Operations: > 0 } traffic
                ? (double)bytes(traffic) / traffic.Operations : null);
    }

    private static Metric Sent(string key, string label, Func<Summary, double?> bytesPerOperation) =>
        Ratio(key, label, f => bytesPerOperation(f.Run.Summary) / ValueBytes(f.Run.Manifest));

    private static Metric Stored(string key, string label, Func<RunAnalysis, double?> bytes) =>
        Ratio(key, label, f => f.Run.Summary.Bytes.LogicalBytes is > 0 and long logical ? bytes(f) / logical : null);

    private static Metric Ratio(string key, string label, Func<RunAnalysis, double?> value) =>
        new(key, label, Direction.LowerIsBetter, value, Units.Times) { IsCompared = false };
}
