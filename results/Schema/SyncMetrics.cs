using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>How often the nodes synced, renamed or removed a file.</summary>
/// <param name="Event">The event type: "sync", "rename" or "removal".</param>
/// <param name="Path">The path relative to the data directory, with each number replaced by *.</param>
public sealed record FileEventCount(string Event, string Path, long Count);

/// <summary>
/// File sync statistics for all nodes during the measurement phase, excluding syncs during node startup.
/// </summary>
/// <param name="Timed">The number of syncs whose latency was sampled.</param>
/// <param name="Uncounted">A mechanism by which the store makes data durable without a sync call, such as
/// <c>O_SYNC</c>.</param>
public sealed record SyncMetrics(long Count, long Timed, double? LatencyP50Us, double? LatencyP99Us, string? Uncounted)
{
    public long AcknowledgedWrites { get; init; }

    /// <summary>Counts of syncs, renames and removals. Null unless a fault waited for a file event.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FileEventCount>? FileEvents { get; init; }

    public double? PerWrite => AcknowledgedWrites == 0 ? null : (double)Count / AcknowledgedWrites;

    /// <summary>
    /// Returns true if writes were evidently acknowledged without a sync. Group commit cannot explain more than 100
    /// writes per sync when there is less than one sync per second.
    /// </summary>
    public bool AreMissing(long measuredNs) => Uncounted is null && PerWrite < 0.01 && Count < measuredNs / 1e9;
}
