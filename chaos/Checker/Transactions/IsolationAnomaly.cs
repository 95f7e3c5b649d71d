namespace Testbed.Checker;

/// <summary>Each level forbids all that the ones before it forbid.</summary>
public enum Isolation : byte
{
    ReadCommitted,
    SnapshotIsolation,
    Serializable,
    StrictSerializable,
}

/// <summary>
/// The phenomena of Adya (Weak Consistency, 1999), and reads that fit no history at all; the gravest first.
/// </summary>
public enum AnomalyKind : byte
{
    /// <summary>A read has a value that nobody appended.</summary>
    GarbageRead,

    /// <summary>A read has a value twice.</summary>
    DuplicateElements,

    /// <summary>Of two reads of a key, neither is a prefix of the other.</summary>
    IncompatibleOrder,

    /// <summary>A read has an append without the one that the same transaction made before it.</summary>
    SkippedAppend,

    /// <summary>A read does not end with its own transaction's appends, or has one that was still to come.</summary>
    Internal,

    /// <summary>A cycle of write dependencies.</summary>
    G0,

    /// <summary>A read has an append of an aborted transaction.</summary>
    G1a,

    /// <summary>A read ends in the middle of another transaction's appends.</summary>
    G1b,

    /// <summary>A cycle of write and read dependencies.</summary>
    G1c,

    /// <summary>Two transactions read the same list, and both append to it.</summary>
    LostUpdate,

    /// <summary>A cycle with one anti-dependency.</summary>
    GSingle,

    /// <summary>A cycle with several anti-dependencies, no two in a row (Cerone and Gotsman, 2018).</summary>
    GNonadjacent,

    /// <summary>A cycle with two anti-dependencies in a row, such as write skew.</summary>
    G2Item,

    // The same cycles, where a step is that one transaction ended before the other began.
    G0Realtime,
    G1cRealtime,
    GSingleRealtime,
    GNonadjacentRealtime,
    G2ItemRealtime,
}

/// <summary>Why one transaction precedes another in any serial order.</summary>
public enum DependencyKind : byte
{
    WriteWrite,
    WriteRead,
    Realtime,

    /// <summary>An anti-dependency: the first did not see an append of the second.</summary>
    ReadWrite,
}

/// <param name="Before">The last value that the first appended or read; null where it read an empty list.</param>
/// <param name="After">The value that the second appended, or last read.</param>
public readonly record struct Dependency(
    int From, int To, DependencyKind Kind, long Key = 0, long? Before = null, long After = 0);

/// <summary>One example of an anomaly.</summary>
/// <param name="Transactions">Those of the cycle in its order; or else the reader, and whom it contradicts.</param>
public sealed record IsolationAnomaly(AnomalyKind Kind, IReadOnlyList<int> Transactions)
{
    /// <summary>Empty where the anomaly is no cycle.</summary>
    public IReadOnlyList<Dependency> Cycle { get; init; } = [];

    /// <summary>The key, where it is no cycle.</summary>
    public long Key { get; init; }

    /// <summary>The value that is out of place, where it is no cycle.</summary>
    public long Value { get; init; }
}

/// <summary>What was found of one kind.</summary>
/// <param name="Count">Reads; or for cycles, groups of transactions that all lie on cycles with each other.</param>
/// <param name="Example">The first of the smallest.</param>
public sealed record AnomalyTally(long Count, IsolationAnomaly Example);

/// <param name="Anomalies">The gravest kind first.</param>
/// <param name="Undecided">Why there may be more than was found; null when nothing was left out.</param>
/// <param name="Counts">Operations are transactions here, and writes are appends.</param>
public sealed record IsolationResult(IReadOnlyList<AnomalyTally> Anomalies, string? Undecided, CheckCounts Counts)
{
    /// <summary>The strongest level that no anomaly breaks; null: none.</summary>
    public Isolation? Strongest => Anomalies is [var gravest, ..]
        ? gravest.Example.Kind.Breaks() is var broken and > Isolation.ReadCommitted ? broken - 1 : null
        : Isolation.StrictSerializable;

    public Verdict VerdictFor(Isolation level) =>
        Strongest >= level ? Undecided is null ? Verdict.Valid : Verdict.Unknown : Verdict.Invalid;
}

public static class AnomalyKinds
{
    /// <summary>The weakest level that forbids it.</summary>
    public static Isolation Breaks(this AnomalyKind kind) => kind switch
    {
        <= AnomalyKind.G1c => Isolation.ReadCommitted,
        <= AnomalyKind.GNonadjacent => Isolation.SnapshotIsolation,
        AnomalyKind.G2Item => Isolation.Serializable,
        _ => Isolation.StrictSerializable,
    };

    /// <summary>Its name in the literature, and in Jepsen's reports.</summary>
    public static string Name(this AnomalyKind kind) => kind switch
    {
        AnomalyKind.GarbageRead => "garbage-read",
        AnomalyKind.DuplicateElements => "duplicate-elements",
        AnomalyKind.IncompatibleOrder => "incompatible-order",
        AnomalyKind.SkippedAppend => "skipped-append",
        AnomalyKind.Internal => "internal",
        AnomalyKind.LostUpdate => "lost-update",
        AnomalyKind.GSingle => "G-single",
        AnomalyKind.GNonadjacent => "G-nonadjacent",
        AnomalyKind.G2Item => "G2-item",
        AnomalyKind.G0Realtime => "G0-realtime",
        AnomalyKind.G1cRealtime => "G1c-realtime",
        AnomalyKind.GSingleRealtime => "G-single-realtime",
        AnomalyKind.GNonadjacentRealtime => "G-nonadjacent-realtime",
        AnomalyKind.G2ItemRealtime => "G2-item-realtime",
        _ => kind.ToString(),
    };
}
