namespace Testbed.Clients;

/// <summary>The effect that a full store has on the other applications that use it.</summary>
internal enum WhenFull
{
    RefusesWrites,

    /// <summary>The store accepts every write, and deletes other keys without an error.</summary>
    Evicts,

    /// <summary>The store refuses writes even after data is deleted, until an administrator intervenes.</summary>
    StaysReadOnly,

    Crashes,
}

/// <param name="Name">The store's own term for the limit, such as <c>maxmemory</c>.</param>
internal sealed record SpaceLimit(string Name, long Bytes, WhenFull WhenFull);

/// <summary>The mean size of a workload's records.</summary>
/// <param name="IsStable">True if a record keeps its size and is never deleted, so it can be updated in place.</param>
internal readonly record struct MeanRecord(long KeyBytes, long ValueBytes, bool IsStable)
{
    public long Bytes => KeyBytes + ValueBytes;
}

/// <summary>The space in bytes that operations use up in a store. All numbers are estimates.</summary>
/// <param name="Insert">The space of a new record.</param>
/// <param name="Update">The space of an old version or a log entry, which stays until the store discards it.</param>
internal sealed record SpaceCost(long Insert, long Update = 0)
{
    /// <summary>The space of the tombstone that deleting a record leaves.</summary>
    public long Delete { get; init; }

    /// <summary>The buffers of an operation in flight, if they count against the limit.</summary>
    public long InFlight { get; init; }

    /// <summary>The space that any use of the store may take at once, such as a new journal file.</summary>
    public long Fixed { get; init; }

    /// <summary>The number of writes that one client can complete before the reported usage includes them.</summary>
    public int UnreportedWrites { get; init; }
}

/// <summary>A server's report of how much more it can store. Reading it changes nothing on the server.</summary>
internal sealed record StoreSpace(Func<MeanRecord, SpaceCost> CostOf)
{
    /// <summary>The limit, or null if none is known.</summary>
    public SpaceLimit? Limit { get; init; }

    /// <summary>The bytes that count against the limit, or null if the server reports nothing to watch.</summary>
    public long? UsedBytes { get; init; }

    /// <summary>
    /// A clause that says why the server may be full before it reaches <see cref="Limit"/>, or why no limit is known.
    /// Null if the limit is certain.
    /// </summary>
    public string? Doubt { get; init; }

    /// <summary>Identifies the server process that keeps the counters. Empty if the server does not say.</summary>
    public string Process { get; init; } = "";

    /// <summary>The amount that the server has evicted since it started, in <see cref="EvictionUnit"/>.</summary>
    public long Evicted { get; init; }

    public string EvictionUnit { get; init; } = "key";

    /// <summary>If the server is full and refuses all writes, a clause that says so and how to fix it.</summary>
    public string? Alarm { get; init; }

    public long? FreeBytes => Limit?.Bytes - UsedBytes is { } free ? Math.Max(0, free) : null;

    /// <summary>Returns the report for a store about which nothing is known.</summary>
    public static StoreSpace Unknown(string why) => new(record => new SpaceCost(record.Bytes)) { Doubt = why };
}
