using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>How often the nodes synced, renamed or removed a file.</summary>
/// <param name="Event">sync, rename or removal.</param>
/// <param name="Path">Within the data directory, with * for each number.</param>
public sealed record FileEventCount(string Event, string Path, long Count);

/// <summary>The syncs of all nodes in the measured time, without those of nodes that were starting.</summary>
/// <param name="Timed">The sample that the latencies are of.</param>
/// <param name="Uncounted">A store's means to make data durable without a sync, such as <c>O_SYNC</c>.</param>
public sealed record SyncMetrics(long Count, long Timed, double? LatencyP50Us, double? LatencyP99Us, string? Uncounted)
{
    public long AcknowledgedWrites { get; init; }

    /// <summary>Null unless a fault waited for such an event.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FileEventCount>? FileEvents { get; init; }

    public double? PerWrite => AcknowledgedWrites == 0 ? null : (double)Count / AcknowledgedWrites;

    /// <summary>
    /// True when writes were acknowledged without a sync. Group commit does not explain hundreds of writes for each
    /// sync where less than one comes in a second.
    /// </summary>
    public bool AreMissing(long measuredNs) => Uncounted is null && PerWrite < 0.01 && Count < measuredNs / 1e9;
}
