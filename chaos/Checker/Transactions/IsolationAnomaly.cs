namespace Testbed.Checker;

/// <summary>The isolation levels, weakest first. Each forbids every anomaly that the weaker levels forbid.</summary>
public enum Isolation : byte
{
    ReadCommitted,
    SnapshotIsolation,
    Serializable,
    StrictSerializable,
}

/// <summary>
/// The kinds of isolation anomaly, most severe first. They comprise impossible read results and the phenomena defined
/// by Adya (Weak Consistency, 1999).
/// </summary>
public enum AnomalyKind : byte
{
    /// <summary>A read contains a value that was never appended.</summary>
    GarbageRead,

    /// <summary>A read contains the same value twice.</summary>
    DuplicateElements,

    /// <summary>Two reads of a key returned lists of which neither is a prefix of the other.</summary>
    IncompatibleOrder,

    /// <summary>A read contains an append that is not preceded by the same transaction's previous append.</summary>
    SkippedAppend,

    /// <summary>
    /// A read does not end with its own transaction's earlier appends, or contains one of its later appends.
    /// </summary>
    Internal,

    /// <summary>A cycle of write dependencies.</summary>
    G0,

    /// <summary>A read contains a value appended by an aborted transaction.</summary>
    G1a,

    /// <summary>Intermediate read: a read sees some but not all of another transaction's appends to a key.</summary>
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

    // The same cycles with at least one real-time edge, where one transaction ended before the next began.
    G0Realtime,
    G1cRealtime,
    GSingleRealtime,
    GNonadjacentRealtime,
    G2ItemRealtime,
}

/// <summary>The reason one transaction must precede another in any serial order.</summary>
public enum DependencyKind : byte
{
    WriteWrite,
    WriteRead,
    Realtime,

    /// <summary>An anti-dependency: the first transaction did not see an append by the second.</summary>
    ReadWrite,
}

/// <param name="Before">The last value that <c>From</c> appended or read, or null if it read an empty list.</param>
/// <param name="After">The value that <c>To</c> appended, or the last value in the list that it read.</param>
public readonly record struct Dependency(
    int From, int To, DependencyKind Kind, long Key = 0, long? Before = null, long After = 0);

/// <summary>One example of an anomaly.</summary>
/// <param name="Transactions">The transactions in cycle order. If the anomaly is not a cycle, the reader followed by
/// the transaction that it contradicts.</param>
public sealed record IsolationAnomaly(AnomalyKind Kind, IReadOnlyList<int> Transactions)
{
    /// <summary>The edges of the cycle. Empty if the anomaly is not a cycle.</summary>
    public IReadOnlyList<Dependency> Cycle { get; init; } = [];

    /// <summary>The affected key. Set only if the anomaly is not a cycle.</summary>
    public long Key { get; init; }

    /// <summary>The offending value. Set only if the anomaly is not a cycle.</summary>
    public long Value { get; init; }
}

/// <summary>The count and an example for one kind of anomaly.</summary>
/// <param name="Count">The number of offending reads or, for cycles, of strongly connected components.</param>
/// <param name="Example">The occurrence that involves the fewest transactions. Ties go to the earliest
/// occurrence.</param>
public sealed record AnomalyTally(long Count, IsolationAnomaly Example);

/// <param name="Anomalies">The anomalies found, most severe kind first.</param>
/// <param name="Undecided">The reason anomalies may have been missed, or null if the check was complete.</param>
/// <param name="Counts">The check's statistics. Each transaction counts as an operation, and each append as a
/// write.</param>
public sealed record IsolationResult(IReadOnlyList<AnomalyTally> Anomalies, string? Undecided, CheckCounts Counts)
{
    /// <summary>The strongest isolation level that the history satisfies, or null if it satisfies none.</summary>
    public Isolation? Strongest => Anomalies is [var gravest, ..]
        ? gravest.Example.Kind.Breaks() is var broken and > Isolation.ReadCommitted ? broken - 1 : null
        : Isolation.StrictSerializable;

    public Verdict VerdictFor(Isolation level) =>
        Strongest >= level ? Undecided is null ? Verdict.Valid : Verdict.Unknown : Verdict.Invalid;
}

public static class AnomalyKinds
{
    /// <summary>Returns the weakest isolation level that forbids the anomaly.</summary>
    public static Isolation Breaks(this AnomalyKind kind) => kind switch
    {
        <= AnomalyKind.G1c => Isolation.ReadCommitted,
        <= AnomalyKind.GNonadjacent => Isolation.SnapshotIsolation,
        AnomalyKind.G2Item => Isolation.Serializable,
        _ => Isolation.StrictSerializable,
    };

    /// <summary>Returns the anomaly's name as used in the literature and in Jepsen's reports.</summary>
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
