using Testbed.Harness.Options.Parts;
using Testbed.Results;

namespace Testbed.Harness.Runs.Verdicts;

internal static class RunBytes
{
    /// <summary>
    /// Computes the storage and network metrics. The logical size is the total length of the values returned by the
    /// final read.
    /// </summary>
    public static ByteMetrics Of(StoreSetup store, RunFindings found, RunMetrics metrics)
    {
        var logical = found.FinalRead?.ReadBytes ?? 0;
        var (payload, total) = store.System.BuiltIn is null ? ((long?)null, (long?)null) : Stored(found);
        var operations = metrics.Attempted;
        var usage = found.Usage.ToList();
        var sent = Sum(NodeMetric.Sent);
        double? cpuSeconds = usage.Exists(u => u.Known(NodeMetric.Cpu) is not null)
            ? usage.Sum(u => u[NodeMetric.Cpu]) : null;
        return new ByteMetrics(
            logical, payload, total, logical == 0 ? null : (double?)payload / logical,
            payload is null ? null : store.System.StoredPerByte(
                store.Layout, logical == 0 ? 0 : (double)(found.FinalRead?.TinyReadBytes ?? 0) / logical),
            found.ClientSentBytes, sent, Sum(NodeMetric.Received),
            operations == 0 ? null : (double?)(sent + (found.ClientSentBytes ?? 0)) / operations,
            operations == 0 || usage.Count == 0 ? null : cpuSeconds * 1e6 / operations);

        long? Sum(NodeMetric metric) =>
            store.System.BuiltIn is not null || usage.Exists(u => u.Known(metric) is not null)
            ? (long)usage.Sum(u => u[metric]) : null;
    }

    /// <summary>
    /// Returns the payload bytes that the run added across all nodes, and a proportional share of the bytes in
    /// use. The total is prorated because keys and metadata may belong to existing data.
    /// </summary>
    private static (long? Payload, long? Total) Stored(RunFindings found)
    {
        var payload = found.FinalSample.Sum(r => r.StorePayloadBytes ?? 0);
        var total = found.FinalSample.Sum(r => r.StoreUsedBytes ?? 0);
        var before = found.SampleBefore.Sum(r => r.StorePayloadBytes ?? 0);
        var own = Math.Max(0, payload - before);
        return (own, before == 0 || payload == 0 ? total : (long)(total * ((double)own / payload)));
    }

    /// <summary>
    /// Computes the memory metrics. Returns null for shared nodes, whose memory cannot be attributed to this run.
    /// </summary>
    public static MemoryMetrics? Memory(RunFindings found)
    {
        if (!found.GarbageCollected || found.FinalSample.Count == 0)
        {
            return null;
        }

        return new MemoryMetrics(
            Sum(found.FinalSample, r => r.StoreTotalBytes), Sum(found.FinalSample, r => r.LogAllocatedBytes),
            Sum(found.FinalSample, r => r.GcHeapBytes), Sum(found.SampleBefore, r => r.GcHeapBytes),
            Sum(found.FinalSample, r => r.RssBytes), Sum(found.SampleBefore, r => r.RssBytes));

        static long? Sum(IReadOnlyList<NodeRow> rows, Func<NodeRow, long?> metric) =>
            rows.All(r => metric(r) is not null) ? rows.Sum(metric) : null;
    }
}
