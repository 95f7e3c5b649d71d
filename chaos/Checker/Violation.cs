namespace Testbed.Checker;

/// <summary>The ways in which a history can violate linearizability.</summary>
public enum ViolationKind : byte
{
    /// <summary>A read returned a value that was never written.</summary>
    Phantom = 0,

    /// <summary>A read ended before the write of its value began.</summary>
    FutureRead = 1,

    /// <summary>A read returned a value that was written to another key.</summary>
    WrongKey = 2,

    /// <summary>A write or delete took effect although it was reported as having definitely failed.</summary>
    FailedWriteVisible = 3,

    /// <summary>
    /// A read returned an overwritten value. The newer value is not proven lost, because it was later read or replaced.
    /// </summary>
    StaleRead = 4,

    /// <summary>The final reads of a key miss an acknowledged write that no later write could have replaced.</summary>
    LostAcknowledgedWrite = 5,

    /// <summary>A deleted value reappeared after a read had found the key absent.</summary>
    ResurrectedValue = 6,

    /// <summary>An acknowledged delete had no effect: the last reads still return the value.</summary>
    LostDelete = 7,

    /// <summary>
    /// The exhaustive search, used when values are not unique, found no valid order. The cause is not known.
    /// </summary>
    NoOrder = 8,

    /// <summary>Two compare-and-sets replaced the same value, so one of the updates was lost.</summary>
    LostUpdate = 9,

    /// <summary>A session read something older than its own write.</summary>
    OwnWriteMissing = 10,

    /// <summary>A session read something older than what it had read.</summary>
    NonMonotonicRead = 11,

    /// <summary>A read returned a value that fails its checksum.</summary>
    CorruptRead = 12,

    /// <summary>A scan returned a key before its start key, or after a greater one.</summary>
    KeysOutOfOrder = 13,

    /// <summary>A scan returned a key twice.</summary>
    DuplicateKey = 14,

    /// <summary>A scan returned more records than its limit.</summary>
    TooManyRecords = 15,
}

/// <summary>
/// A counterexample to linearizability: a small set of operations on one key. These operations are not linearizable
/// even without the rest of the history (except for <see cref="ViolationKind.NoOrder"/>).
/// </summary>
/// <param name="Operations">Up to six operations, plus any compare-and-sets that link them, in invocation
/// order.</param>
/// <param name="StalenessNanos">The time from the overwrite of the value to the start of the read that returned
/// it.</param>
/// <param name="StalenessVersions">The number of versions by which the result was out of date.</param>
public sealed record Violation(
    long Key, ViolationKind Kind, IReadOnlyList<HistoryOperation> Operations, long? StalenessNanos,
    long? StalenessVersions, string Explanation)
{
    /// <summary>The operation whose result is wrong, or null if it cannot be identified.</summary>
    public HistoryOperation? Offending { get; init; }

    public string KindText => Describe(Kind);

    /// <summary>
    /// True if the operation observed a value that had not been successfully written to the key, as opposed to a stale
    /// value.
    /// </summary>
    public bool IsWrongData => Kind switch
    {
        ViolationKind.Phantom or ViolationKind.FutureRead or ViolationKind.WrongKey => true,
        ViolationKind.CorruptRead => true,

        // A key that is absent after a failed delete does not count as wrong data, because the store may have lost the
        // key instead.
        ViolationKind.FailedWriteVisible => Offending is not { Kind: HistoryKind.Read, Value: 0 },
        _ => false,
    };

    public static Violation OfCorrupt(in HistoryOperation read, HistoryTexts? texts) =>
        new Explain(texts).Corrupt(read);

    public static string Describe(ViolationKind kind) => kind switch
    {
        ViolationKind.Phantom => "phantom",
        ViolationKind.FutureRead => "future read",
        ViolationKind.WrongKey => "wrong key",
        ViolationKind.FailedWriteVisible => "failed write visible",
        ViolationKind.StaleRead => "stale read",
        ViolationKind.LostAcknowledgedWrite => "lost acknowledged write",
        ViolationKind.ResurrectedValue => "resurrected value",
        ViolationKind.LostDelete => "lost delete",
        ViolationKind.LostUpdate => "lost update",
        ViolationKind.OwnWriteMissing => "own write missing",
        ViolationKind.NonMonotonicRead => "non-monotonic read",
        ViolationKind.CorruptRead => "corrupt read",
        ViolationKind.KeysOutOfOrder => "keys out of order",
        ViolationKind.DuplicateKey => "duplicate key",
        ViolationKind.TooManyRecords => "too many records",
        _ => "no order",
    };
}
