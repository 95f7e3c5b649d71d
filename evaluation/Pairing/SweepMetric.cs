using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>A metric tracked across the cells of a sweep.</summary>
/// <param name="Formula">Predicts the metric for a run's configuration and a value size. Null for an ordinary
/// comparison metric.</param>
internal sealed record SweepMetric(Metric Metric, string Meaning = "", Func<RunAnalysis, int, Bounds?>? Formula = null)
{
    public string Key => Metric.Key;

    public string Label => Metric.Label;

    /// <summary>The key of the comparison's metric that measures the same in another unit, if there is one.</summary>
    public string? SameAs { get; init; }

    /// <summary>True if this is a component of the preceding metric. The terminal table omits components.</summary>
    public bool IsPart => Label[0] == '-';

    /// <summary>
    /// Returns the prediction for the given value size, which defaults to the run's. Returns null if there is no model
    /// for the system.
    /// </summary>
    public Bounds? Predicted(RunAnalysis run, int? valueBytes = null) =>
        run.Run.Manifest.SystemFacts.IsPredicted
        && (valueBytes ?? BytePrediction.ValueBytes(run.Run.Manifest)) is int size
            ? Formula?.Invoke(run, size) : null;
}

/// <summary>The metrics of a sweep, in the order of its tables.</summary>
internal static class SweepMetrics
{
    /// <summary>The total size of the stores on all nodes.</summary>
    public static readonly SweepMetric StoredTotal = new(
        Renamed(Metrics.StoredTotal, "stored_total", "stored, total"),
        "Total size of the stores on all nodes, per value byte.", Stored) { SameAs = Metrics.StoredTotal };

    /// <summary>The size of the stores plus the in-memory log.</summary>
    public static readonly SweepMetric StoredAndLog = new(
        Metrics.Get("stored_and_log"),
        "The stored total plus the memory allocated for the Raft log, including unused capacity.", Stored)
    {
        SameAs = "stored_and_log_bytes",
    };

    /// <summary>Managed heap above that of an empty node.</summary>
    public static readonly SweepMetric Heap = new(
        Metrics.Get("heap_over_empty"),
        "Managed memory of all nodes after a garbage collection, minus its size "
            + "before loading, per value byte.", Stored) { SameAs = "heap_over_empty_bytes" };

    /// <summary>Resident memory above that of an empty node.</summary>
    public static readonly SweepMetric Rss = new(
        Metrics.Get("rss_over_empty"),
        "Growth of resident memory since before loading, per value byte. Includes compiled code and buffers.", Stored)
    {
        SameAs = Metrics.DataMemory,
    };

    public static readonly SweepMetric SentPerPut = Sent(
        Metrics.Get("sent_per_put"),
        "Bytes sent by clients and nodes per put, divided by the value size; measured while the "
            + "records were loaded.", "put", s => s.Total);

    public static readonly SweepMetric SentPerGet = Sent(
        Metrics.Get("sent_per_get"), "The same per get; measured during the final read of every key.",
        "get", s => s.Total);

    /// <summary>The byte metrics that a sweep over value sizes leads with.</summary>
    public static readonly SweepMetric[] OverSizes = [StoredTotal, Rss, SentPerPut, SentPerGet];

    /// <summary>The keys of the byte metrics shown when the sweep does not vary the value size.</summary>
    public static readonly string[] Totals = [StoredTotal.Key, Metrics.Sent];

    /// <summary>Returns the metrics for which at least one run has a value.</summary>
    /// <param name="cells">The runs of each cell. Each cell's most frequent read and write are primary.</param>
    public static IReadOnlyList<SweepMetric> For(IReadOnlyList<RunAnalysis[]> cells)
    {
        RunAnalysis[] runs = [.. cells.SelectMany(cell => cell)];
        IReadOnlyList<Metric> compared = Metrics.For(runs);
        int leading = compared.ToList().FindLastIndex(metric => metric.IsPrimary) + 1;
        IEnumerable<Metric> ofCells = cells.SelectMany(cell => Metrics.For(cell)).Where(metric => metric.IsPrimary);
        SweepMetric[] all =
        [
            new(Renamed(Metrics.StoredPayload, "stored_payload", "stored, payload"),
                "Size of the values or coded elements only, per value byte.",
                (f, v) => Bounds.Of(Prediction(f).StoredPayload(v) / v)) { SameAs = Metrics.StoredPayload },
            StoredTotal, StoredAndLog, Heap, Rss,
            SentPerPut,
            Sent(Part("sent_per_put", "clients"), "The part sent by clients.", "put", s => s.ByClients),
            Sent(Part("sent_per_put", "nodes"), "The part sent by nodes, to clients and to each other.", "put",
                s => s.ByNodes),
            SentPerGet,
            Sent(Part("sent_per_get", "clients"), "The part sent by clients.", "get", s => s.ByClients),
            Sent(Part("sent_per_get", "nodes"), "The part sent by nodes.", "get", s => s.ByNodes),
            new(Metrics.Get("sent_per_op"), "Bytes sent per operation during measurement, divided by the value size.",
                Mixed) { SameAs = Metrics.Sent },
            .. compared.Take(leading).Concat(ofCells).Concat(compared).DistinctBy(metric => metric.Key)
                .Select(metric => new SweepMetric(metric)),
        ];
        return [.. all.Where(m => runs.Any(r => m.Metric.Value(r) is not null))];
    }

    /// <summary>Returns the prediction model for a run's cluster.</summary>
    public static BytePrediction Prediction(RunAnalysis analysis) => BytePrediction.Of(analysis.Run.Manifest);

    private static Bounds? Stored(RunAnalysis f, int valueBytes) =>
        Bounds.Of(Prediction(f).StoredTotal(valueBytes) / valueBytes);

    /// <summary>Returns a comparison's metric under the additional name that <c>sweep.csv</c> has for it.</summary>
    private static Metric Renamed(string catalogKey, string key, string label) =>
        Metrics.Get(catalogKey) with { Key = key, Label = label };

    private static Metric Part(string totalKey, string senders) =>
        Metrics.Get($"{totalKey}_{senders}") with { Label = $"- by {senders}" };

    private static SweepMetric Sent(Metric metric, string meaning, string operation, Func<SentBounds, Bounds> part) =>
        new(metric, meaning, (f, v) => part(operation == "put" ? Prediction(f).Put(v) : Prediction(f).Get(v)) * (1.0 / v));

    /// <summary>
    /// Predicts the bytes sent for the run's mix of reads and writes. A read-modify-write counts as one of each.
    /// </summary>
    private static Bounds? Mixed(RunAnalysis f, int valueBytes)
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
}
