using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Reports;

/// <summary>A metric tracked across the cells of a sweep.</summary>
/// <param name="Formula">Predicts the metric for a run's configuration and a value size. Null for an ordinary
/// comparison metric.</param>
internal sealed record SweepMetric(Metric Metric, string Meaning = "", Func<Findings, int, Bounds?>? Formula = null)
{
    /// <summary>Creates a metric measured in bytes per value byte.</summary>
    public SweepMetric(
        string key, string label, string meaning, Func<Findings, double?> measured,
        Func<Findings, int, Bounds?> formula)
        : this(new Metric(key, label, Direction.LowerIsBetter, measured, Units.Times), meaning, formula)
    {
    }

    public string Key => Metric.Key;

    public string Label => Metric.Label;

    /// <summary>True if this is a component of the preceding metric. The terminal table omits components.</summary>
    public bool IsPart => Label[0] == '-';

    /// <summary>
    /// Returns the prediction for the given value size, which defaults to the run's. Returns null if there is no model
    /// for the system.
    /// </summary>
    public Bounds? Predicted(Findings run, int? valueBytes = null) =>
        run.Run.Manifest.SystemFacts.IsPredicted
        && (valueBytes ?? BytePrediction.ValueBytes(run.Run.Manifest)) is int size
            ? Formula?.Invoke(run, size) : null;
}

/// <summary>The metrics of a sweep, in the order of its tables.</summary>
internal static class SweepMetrics
{
    /// <summary>The total size of the stores on all nodes.</summary>
    public static readonly SweepMetric StoredTotal = new(
        "stored_total", "stored, total", "Total size of the stores on all nodes, per value byte.",
        f => PerLogical(f, f.Run.Summary.Bytes.StoredTotalBytes), Stored);

    /// <summary>The size of the stores plus the in-memory log.</summary>
    public static readonly SweepMetric StoredAndLog = new(
        "stored_and_log", "stored + log",
        "The stored total plus the memory allocated for the Raft log, including unused capacity.",
        f => f.Run.Summary.Memory is { StoreTotalBytes: long store } m
            ? PerLogical(f, store + (m.LogAllocatedBytes ?? 0)) : null,
        Stored);

    /// <summary>Managed heap above that of an empty node.</summary>
    public static readonly SweepMetric Heap = new(
        "heap_over_empty", "heap over empty",
        "Managed memory of all nodes after a garbage collection, minus its size "
            + "before loading, per value byte.",
        f => Over(f, m => m.GcHeapBytes, m => m.EmptyGcHeapBytes), Stored);

    /// <summary>Resident memory above that of an empty node.</summary>
    public static readonly SweepMetric Rss = new(
        "rss_over_empty", "RSS over empty",
        "Growth of resident memory since before loading, per value byte. Includes compiled code and buffers.",
        f => Over(f, m => m.RssBytes, m => m.EmptyRssBytes), Stored);

    public static readonly SweepMetric SentPerPut = Sent(
        "sent_per_put", "sent per put",
        "Bytes sent by clients and nodes per put, divided by the value size; measured while the "
            + "records were loaded.", "put", t => t.ClientSentBytes + t.NodeSentBytes, s => s.Total);

    public static readonly SweepMetric SentPerGet = Sent(
        "sent_per_get", "sent per get", "The same per get; measured during the final read of every key.",
        "get", t => t.ClientSentBytes + t.NodeSentBytes, s => s.Total);

    /// <summary>The keys of the byte metrics shown when the sweep does not vary the value size.</summary>
    public static readonly string[] Totals = [StoredTotal.Key, "sent_bytes_per_op"];

    /// <summary>Returns the metrics for which at least one run has a value.</summary>
    public static IReadOnlyList<SweepMetric> For(IReadOnlyList<Findings> runs)
    {
        SweepMetric[] all =
        [
            new("stored_payload", "stored, payload", "Size of the values or coded elements only, per value byte.",
                f => PerLogical(f, f.Run.Summary.Bytes.StoredPayloadBytes),
                (f, v) => Bounds.Of(Prediction(f).StoredPayload(v) / v)),
            StoredTotal, StoredAndLog, Heap, Rss,
            SentPerPut,
            Sent("sent_per_put_clients", "- by clients", "The part sent by clients.", "put",
                t => t.ClientSentBytes, s => s.ByClients),
            Sent("sent_per_put_nodes", "- by nodes",
                "The part sent by nodes, to clients and to each other.", "put",
                t => t.NodeSentBytes, s => s.ByNodes),
            SentPerGet,
            Sent("sent_per_get_clients", "- by clients", "The part sent by clients.", "get",
                t => t.ClientSentBytes, s => s.ByClients),
            Sent("sent_per_get_nodes", "- by nodes", "The part sent by nodes.", "get",
                t => t.NodeSentBytes, s => s.ByNodes),
            new("sent_per_op", "sent per op, mixed",
                "Bytes sent per operation during measurement, divided by the value size.",
                f => f.Run.Summary.Bytes.SentPerOperation / BytePrediction.ValueBytes(f.Run.Manifest),
                Mixed),
            .. Metrics.For(runs).Select(metric => new SweepMetric(metric)),
        ];
        return [.. all.Where(m => runs.Any(r => m.Metric.Value(r) is not null))];
    }

    /// <summary>Returns the prediction model for a run's cluster.</summary>
    public static BytePrediction Prediction(Findings findings) => BytePrediction.Of(findings.Run.Manifest);

    private static Bounds? Stored(Findings f, int valueBytes) =>
        Bounds.Of(Prediction(f).StoredTotal(valueBytes) / valueBytes);

    private static SweepMetric Sent(
        string key, string label, string meaning, string operation, Func<TrafficMetrics, long> measured,
        Func<SentBounds, Bounds> part) => new(
        key, label, meaning,
        f => f.Run.Summary.Traffic?.FirstOrDefault(t => t.Operation == operation) is { Operations: > 0 } t
            ? (double)measured(t) / t.Operations / BytePrediction.ValueBytes(f.Run.Manifest) : null,
        (f, v) => part(operation == "put" ? Prediction(f).Put(v) : Prediction(f).Get(v)) * (1.0 / v));

    /// <summary>
    /// Predicts the bytes sent for the run's mix of reads and writes. A read-modify-write counts as one of each.
    /// </summary>
    private static Bounds? Mixed(Findings f, int valueBytes)
    {
        double gets = 0;
        double puts = 0;
        double operations = 0;
        foreach (OperationSummary o in f.Total)
        {
            OperationType? type = OperationNames.Find(o.Operation);
            if (type is OperationType.Scan or OperationType.Delete or OperationType.CompareAndSet
                or OperationType.Append)
            {
                return null;
            }

            double count = o.Offered - o.Shed;
            operations += count;
            gets += type is OperationType.Read or OperationType.ReadModifyWrite ? count : 0;
            puts += type == OperationType.Read ? 0 : count;
        }

        BytePrediction prediction = Prediction(f);
        return operations == 0 ? null
            : ((prediction.Get(valueBytes).Total * gets) + (prediction.Put(valueBytes).Total * puts))
                * (1 / operations / valueBytes);
    }

    private static double? PerLogical(Findings f, long? bytes) =>
        f.Run.Summary.Bytes.LogicalBytes is > 0 and long logical ? (double?)bytes / logical : null;

    private static double? Over(
        Findings f, Func<MemoryMetrics, long?> full, Func<MemoryMetrics, long?> empty) =>
        f.Run.Summary.Memory is { } m && full(m) - empty(m) is long more ? PerLogical(f, more) : null;
}
