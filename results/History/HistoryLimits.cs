namespace Testbed.Results;

/// <summary>Limits how much of a history is held in memory, and specifies where the rest is stored.</summary>
public sealed record HistoryLimits
{
    public static HistoryLimits Default { get; } = new();

    /// <summary>
    /// The maximum number of operations held in memory. A longer history is spilled to a scratch file and checked one
    /// partition at a time.
    /// </summary>
    public int OperationsInMemory { get; init; } = 2_000_000;

    public int Parts { get; init; } = 4096;

    /// <summary>
    /// In an on-disk history, a key with more operations than this is checked in segments of about this length.
    /// </summary>
    public int SegmentLength { get; init; } = 1 << 16;

    /// <summary>The memory available for a key that cannot be checked in segments.</summary>
    public long MemoryBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The directory for the scratch file, or null for the temporary directory.</summary>
    public string? ScratchDirectory { get; init; }
}
