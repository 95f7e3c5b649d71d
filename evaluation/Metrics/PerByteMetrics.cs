using System.Globalization;
using Testbed.Judging;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Evaluation;

/// <summary>The catalog's metrics for memory and traffic per byte of value data, which sweeps show.</summary>
internal static class PerByteMetrics
{
    /// <summary>Buffers and noise change the memory by a few MB, which hides the copies of less data.</summary>
    private const long MinDataBytes = 1_000_000;

    /// <summary>A larger difference in the data would pass for one between the stores.</summary>
    private const double MaxDataRatio = 1.05;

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
        Growth(run, memory => memory.GcHeapBytes - memory.EmptyGcHeapBytes);

    public static double? RssOverEmptyBytes(RunAnalysis run) =>
        Growth(run, memory => memory.RssBytes - memory.EmptyRssBytes);

    /// <summary>Says why a growth of memory is left out although it was sampled. Returns null if none is.</summary>
    public static string? Note(IEnumerable<RunAnalysis> runs) => runs.Any(IsGrowthHidden)
        ? "Some runs have too few records to measure the growth of memory, so it is left out; raise --records."
        : null;

    /// <summary>Returns the size of a run's values, or null if it varies or is unknown.</summary>
    public static int? ValueBytes(Manifest manifest)
    {
        IReadOnlyDictionary<string, string> properties = manifest.WorkloadProperties;
        if (properties.ContainsKey("valuesize"))
        {
            return IsConstant("valuesizedistribution") ? Number("valuesize") : null;
        }

        // The lists of transactions grow, whatever the fields are.
        bool hasFields = IsConstant("fieldlengthdistribution") && !properties.ContainsKey("maxtransactionlength");
        return hasFields && Number("fieldcount") * Number("fieldlength") is int bytes
            ? Math.Max(bytes, RecordValue.HeaderBytes) : null;

        bool IsConstant(string law) => properties.GetValueOrDefault(law, "constant") == "constant";

        int? Number(string name) =>
            int.TryParse(properties.GetValueOrDefault(name), CultureInfo.InvariantCulture, out int number) && number > 0
                ? number : null;
    }

    /// <summary>Returns true if two runs of one workload ended with clearly different amounts of data.</summary>
    public static bool HoldUnequalData(RunPair pair)
    {
        (RunData one, RunData other) = (pair.Baseline.Run, pair.Candidate.Run);
        double? ratio = (double?)one.Summary.Bytes.LogicalBytes / other.Summary.Bytes.LogicalBytes;
        return ratio is < 1 / MaxDataRatio or > MaxDataRatio
            && one.Manifest.WorkloadProperties.All(other.Manifest.WorkloadProperties.Contains);
    }

    /// <summary>Data cannot free memory, so a fall shows only that the noise is larger than the data.</summary>
    private static long? Growth(RunAnalysis run, Func<MemoryMetrics, long?> change) =>
        run.Run.Summary is { Memory: { } memory, Bytes.LogicalBytes: not < MinDataBytes }
            && change(memory) is > 0 and long bytes ? bytes : null;

    private static bool IsGrowthHidden(RunAnalysis run)
    {
        MemoryMetrics? memory = run.Run.Summary.Memory;
        bool hasRss = memory is { RssBytes: not null, EmptyRssBytes: not null };
        bool hasHeap = memory is { GcHeapBytes: not null, EmptyGcHeapBytes: not null };
        return (hasRss && RssOverEmptyBytes(run) is null) || (hasHeap && HeapOverEmptyBytes(run) is null);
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
