using System.Diagnostics.CodeAnalysis;
using CsvHelper;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// A row of <c>nodes.csv</c>: one sample of one node. Counters are cumulative since the process started, and are empty
/// while the node is down.
/// </summary>
[CsvRecord]
public sealed partial record NodeRow(
    [CsvColumn("t_ns")] long TNs,
    [CsvColumn("node")] string Node,
    [CsvColumn("state")] string State,
    [CsvColumn("cpu_seconds")] double? CpuSeconds,
    [CsvColumn("rss_bytes")] long? RssBytes,
    [CsvColumn("working_set_bytes")] long? WorkingSetBytes,
    [CsvColumn("cache_bytes")] long? CacheBytes,
    [CsvColumn("network_rx_bytes")] long? NetworkRxBytes,
    [CsvColumn("network_tx_bytes")] long? NetworkTxBytes,
    [CsvColumn("interface_rx_bytes")] long? InterfaceRxBytes,
    [CsvColumn("interface_tx_bytes")] long? InterfaceTxBytes,
    [CsvColumn("disk_read_bytes")] long? DiskReadBytes,
    [CsvColumn("disk_write_bytes")] long? DiskWriteBytes,
    [CsvColumn("store_payload_bytes")] long? StorePayloadBytes,
    [CsvColumn("store_total_bytes")] long? StoreTotalBytes,
    [CsvColumn("store_keys")] long? StoreKeys,
    [CsvColumn("role")] string Role,
    [CsvColumn("gc_heap_bytes")] long? GcHeapBytes = null,
    [CsvColumn("log_allocated_bytes")] long? LogAllocatedBytes = null,
    [CsvColumn("standing")] string Standing = "",
    [CsvColumn("slots_ready")] long? SlotsReady = null,
    [CsvColumn("rebuilt_bytes")] long? RebuiltBytes = null,
    [CsvColumn("rebuild_read_bytes")] long? RebuildReadBytes = null,
    [CsvColumn("full_redundancy_seconds")] double? FullRedundancySeconds = null,
    [CsvColumn("narrow_keys")] long? NarrowKeys = null,
    [CsvColumn("store_used_bytes")] long? StoreUsedBytes = null)
{
    public const string Down = "down";

    /// <summary>
    /// The node's answer, which is stored in <c>roles.csv</c>. If there was none, or the row was read from a file, it
    /// follows from the columns.
    /// </summary>
    [CsvIgnore]
    [AllowNull]
    public RoleObservation Seen { get => field ?? new(StoredRole); init; }

    [CsvIgnore]
    public bool IsDown => State == Down;

    [CsvIgnore]
    public bool IsUp => State == "up";

    /// <summary>True if the node is up or its state is unknown.</summary>
    [CsvIgnore]
    public bool MayServe => State is "up" or "unknown";

    /// <summary>True if the node reports that it has lost data and has not yet rebuilt it.</summary>
    [CsvIgnore]
    public bool IsEmpty => Standing is not ("ready" or "");

    private NodeRole StoredRole => (Role, State) switch
    {
        ("leader", _) => NodeRole.Primary,
        ("arbiter", _) => NodeRole.Arbiter,
        ("router", _) => NodeRole.Router,
        ("fenced", _) => NodeRole.Fenced,
        ("starting", _) or ("", "starting") => NodeRole.Starting,
        ("", Down) => NodeRole.Down,
        ("", "paused") => NodeRole.Paused,
        ("", _) => NodeRole.Unknown,
        _ => NodeRole.Replica,
    };
}

public enum MetricSource : byte
{
    /// <summary>The load generator and the checker, whose metrics are available in every run.</summary>
    Load = 0,

    /// <summary>The operating system that the nodes run on.</summary>
    Host = 1,

    Store = 2,

    /// <summary>The history of a store whose keys are sharded.</summary>
    Shards = 3,

    /// <summary>A fault or a spike of the load.</summary>
    Incident = 4,

    /// <summary>The link proxy of a run that has a network between sites.</summary>
    Network = 5,

    /// <summary>The user's application.</summary>
    App = 6,
}

public enum MetricUnit : byte
{
    Count = 0,
    Bytes = 1,
    CpuSeconds = 2,
}

/// <summary>
/// Defines a metric based on a column of <c>nodes.csv</c>. This one definition drives sampling, summaries, comparisons
/// and report pages.
/// </summary>
/// <param name="Of">Gets the metric's value from a sample, or null if the node did not report it.</param>
public sealed record NodeMetric(string Name, Func<NodeRow, double?> Of, MetricUnit Unit)
{
    /// <summary>
    /// True if the value only increases during a process's lifetime. A counter is summarized by its increase during the
    /// measurement phase, and any other metric by its maximum.
    /// </summary>
    public bool IsCounter { get; init; }

    public MetricSource Source { get; init; } = MetricSource.Host;

    /// <summary>The name of the counted items, which labels the chart's axis.</summary>
    public string Things { get; init; } = "";

    /// <summary>The title of the metric's time-series chart, or null if it has no chart.</summary>
    public string? Panel { get; init; }

    /// <summary>True if the chart is drawn only for runs in which a node restarted without its data.</summary>
    public bool IsOfRebuilds { get; init; }

    /// <summary>The metric's column header in node tables, or null if it has no column.</summary>
    public string? Header { get; init; }

    /// <summary>The metric's name in comparisons, or null if it is not compared.</summary>
    public string? Compared { get; init; }

    /// <summary>True if the summary includes this metric, aggregated over the measurement phase.</summary>
    public bool IsSummarised => Header is not null || Compared is not null;

    /// <summary>The name of the aggregated metric in the summary.</summary>
    public string SummaryName => IsCounter ? Name : "max_" + Name;

    /// <summary>
    /// Returns the sum over all nodes for a counter, and the maximum for any other metric. Returns null if no node
    /// reported a value.
    /// </summary>
    public double? Over(IEnumerable<NodeTotals> nodes) =>
        nodes.Select(node => node.Of(this)).OfType<double>().ToList() switch
        {
            { Count: 0 } => null,
            var values => IsCounter ? values.Sum() : values.Max(),
        };

    public static NodeMetric Cpu { get; } =
        new("cpu_seconds", r => r.CpuSeconds, MetricUnit.CpuSeconds)
            { IsCounter = true, Panel = "CPU", Header = "CPU" };

    public static NodeMetric Rss { get; } =
        new("rss_bytes", r => r.RssBytes, MetricUnit.Bytes)
            { Header = "max memory", Compared = "largest node's memory" };

    public static NodeMetric Sent { get; } =
        new("network_tx_bytes", r => r.NetworkTxBytes, MetricUnit.Bytes)
            { IsCounter = true, Panel = "Network sent", Header = "net sent", Source = MetricSource.Store };

    public static NodeMetric Received { get; } =
        new("network_rx_bytes", r => r.NetworkRxBytes, MetricUnit.Bytes)
            { IsCounter = true, Panel = "Network received", Header = "net received",
                Source = MetricSource.Store };

    public static NodeMetric DiskWritten { get; } =
        new("disk_write_bytes", r => r.DiskWriteBytes, MetricUnit.Bytes)
            { IsCounter = true, Panel = "Disk written", Header = "disk written" };

    /// <summary>All node metrics, in the order in which tables and charts show them.</summary>
    public static IReadOnlyList<NodeMetric> All { get; } =
    [
        Cpu,
        Rss,
        new("working_set_bytes", r => r.WorkingSetBytes ?? r.RssBytes, MetricUnit.Bytes)
            { Panel = "Working set (memory without reclaimable file pages)" },
        Sent,
        Received,
        DiskWritten,
        new("store_payload_bytes", r => r.StorePayloadBytes, MetricUnit.Bytes)
            { Panel = "Stored values", Source = MetricSource.Store },
        new("slots_ready", r => r.SlotsReady, MetricUnit.Count)
            { Panel = "Key ranges that the node has ready", Things = "slots", IsOfRebuilds = true },
    ];
}
