namespace Testbed.Client;

/// <summary>Faults to inject into a node. A null property leaves that setting unchanged.</summary>
public sealed record FaultCommand
{
    /// <summary>The minimum duration of a log sync. Zero adds no delay.</summary>
    public TimeSpan? SyncTime { get; init; }

    /// <summary>The maximum number of syncs per second, or 0 for no limit.</summary>
    public int? SyncsPerSecond { get; init; }

    /// <summary>The number of upcoming log writes that will fail.</summary>
    public int? FailingWrites { get; init; }

    /// <summary>The number of upcoming syncs that will fail.</summary>
    public int? FailingSyncs { get; init; }

    /// <summary>The offset added to the node's wall clock.</summary>
    public TimeSpan? Ahead { get; init; }

    /// <summary>How much faster the node's clocks run, in parts per million.</summary>
    public int? FasterPpm { get; init; }

    /// <summary>
    /// If set, blocks syncs for this long and then simulates a power failure. The caller must then kill the node.
    /// </summary>
    public TimeSpan? PowerOff { get; init; }
}

/// <summary>The state of a node after a fault was injected.</summary>
/// <param name="Uptime">The reading of the node's monotonic clock.</param>
/// <param name="HeldSyncs">The number of syncs that were deliberately delayed.</param>
/// <param name="LostBytes">The log bytes lost in the power failure.</param>
/// <param name="TornBytes">The bytes of a torn write that reached the disk before the power failed.</param>
public sealed record NodeFaultState(
    DateTimeOffset WallTime, TimeSpan Uptime, long HeldSyncs, long LostBytes, long TornBytes);

/// <summary>Thrown when a node does not inject a requested fault. The message gives the reason in one line.</summary>
public sealed class FaultRefusedException(string message) : Exception(message);
