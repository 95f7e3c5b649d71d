using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// One operation as the load generator saw it. Times are nanoseconds since the run's start.
/// </summary>
public readonly record struct CompletedOperation
{
    public required OperationType Type { get; init; }
    public required Outcome Outcome { get; init; }

    /// <summary>
    /// True if this write fills the cache after a miss. Such writes are excluded from goodput, so that a miss does not
    /// count as two operations.
    /// </summary>
    public bool IsFill { get; init; }

    /// <summary>
    /// The scheduled start, from which latency is measured. In a closed loop it equals the actual start.
    /// </summary>
    public required long IntendedNanos { get; init; }

    /// <summary>The time the operation was sent, from which service time is measured.</summary>
    public required long StartNanos { get; init; }

    public required long EndNanos { get; init; }

    /// <summary>
    /// The time spent waiting for a connection of the client's own pool while the store was serving the others. It is
    /// part of the latency, but not of the service time.
    /// </summary>
    public long QueuedNanos { get; init; }

    /// <summary>
    /// True if every attempt timed out during that wait or was shed by the client, so that the operation says nothing
    /// about the store.
    /// </summary>
    public bool EndedInQueue { get; init; }

    /// <summary>True if the client shed an attempt. <c>QueuedNanos</c> is then the time that this cost.</summary>
    public bool WasShed { get; init; }

    public SendCounts Sent { get; init; }

    /// <summary>The node that responded or, if none did, the node that was contacted. Null if unknown.</summary>
    public byte? Node { get; init; }

    /// <summary>
    /// True if the operation needed a parity element, or its value was stored with fewer than k data elements.
    /// </summary>
    public bool Degraded { get; init; }

    /// <summary>The number of attempts after the first. Latency and service time span all of them.</summary>
    public byte Retries { get; init; }

    /// <summary>A constant phrase that explains a failed or unknown outcome. Null for other outcomes.</summary>
    public string? Reason { get; init; }
}
