namespace Testbed.Checker;

public enum Verdict : byte
{
    /// <summary>The history is linearizable.</summary>
    Valid = 0,

    /// <summary>The check reached a limit before it could decide.</summary>
    Unknown = 1,

    /// <summary>The history is not linearizable.</summary>
    Invalid = 2,
}

/// <summary>Counts of operations, keys and violations, for a whole history or a single key.</summary>
public struct CheckCounts
{
    public long Operations { get; set; }
    public long Keys { get; set; }

    /// <summary>The number of reads that returned a value. Counted only for cache histories.</summary>
    public long Hits { get; set; }

    /// <summary>The number of writes and deletes that succeeded.</summary>
    public long AcknowledgedWrites { get; set; }

    /// <summary>The number of writes and deletes whose outcome is unknown.</summary>
    public long IndefiniteWrites { get; set; }

    /// <summary>The number of writes with an unknown outcome that must have taken effect to explain a read.</summary>
    public long IndefiniteSeen { get; set; }

    /// <summary>
    /// The number of acknowledged writes and deletes that the final reads do not reflect, although no later write
    /// replaced them.
    /// </summary>
    public long LostWrites { get; set; }

    /// <summary>The start time of the latest read that reveals a lost write, or 0 if there is none.</summary>
    public long LastLossSeenNanos { get; set; }

    /// <summary>
    /// The number of acknowledged writes and deletes that may have been lost. No read observed them and a later read
    /// returned an older value, but the key was then overwritten, so a loss cannot be distinguished from a delay.
    /// Always zero in a linearizable history.
    /// </summary>
    public long SuspectWrites { get; set; }

    /// <summary>
    /// The number of acknowledged writes that no read returned, excluding those counted in <c>LostWrites</c> or
    /// <c>SuspectWrites</c>. The check cannot detect whether the store dropped these writes.
    /// </summary>
    public long UnreadWrites { get; set; }

    /// <summary>
    /// The number of reads that began after their result had provably been overwritten, including reads that reveal a
    /// lost write.
    /// </summary>
    public long StaleReads { get; set; }

    /// <summary>The total number of violations, including those beyond the reporting limit.</summary>
    public long Violations { get; set; }

    /// <summary>The number of keys that were written more than once. Overwriting a key can hide a lost write.</summary>
    public long RewrittenKeys { get; set; }

    public long InvalidKeys { get; set; }
    public long UnknownKeys { get; set; }

    /// <summary>
    /// The number of keys checked by exhaustive search. These keys do not contribute to <c>IndefiniteSeen</c>.
    /// </summary>
    public long SearchedKeys { get; set; }

    /// <summary>
    /// The number of keys for which the exhaustive search found no linearization. Each counts as one violation.
    /// </summary>
    public long KeysWithoutOrder { get; set; }

    public void Add(in CheckCounts other)
    {
        Operations += other.Operations;
        Keys += other.Keys;
        Hits += other.Hits;
        AcknowledgedWrites += other.AcknowledgedWrites;
        IndefiniteWrites += other.IndefiniteWrites;
        IndefiniteSeen += other.IndefiniteSeen;
        LostWrites += other.LostWrites;
        LastLossSeenNanos = Math.Max(LastLossSeenNanos, other.LastLossSeenNanos);
        SuspectWrites += other.SuspectWrites;
        UnreadWrites += other.UnreadWrites;
        StaleReads += other.StaleReads;
        Violations += other.Violations;
        RewrittenKeys += other.RewrittenKeys;
        InvalidKeys += other.InvalidKeys;
        UnknownKeys += other.UnknownKeys;
        SearchedKeys += other.SearchedKeys;
        KeysWithoutOrder += other.KeysWithoutOrder;
    }
}

/// <summary>
/// The verdict on one key. Keys are independent: a history is linearizable iff each of its keys is.
/// </summary>
/// <param name="Violations">The first violations found for the key. Empty unless the key is invalid.</param>
public readonly record struct KeyResult(
    long Key, Verdict Verdict, CheckCounts Counts, IReadOnlyList<Violation> Violations);

/// <summary>Accumulates the results of many keys, keeping only total counts and violations.</summary>
public sealed class KeyTally
{
    private readonly List<Violation> _violations = [];
    private CheckCounts _counts;

    public CheckCounts Counts => _counts;

    /// <summary>Violations, in the order in which keys were added.</summary>
    public IReadOnlyList<Violation> Violations => _violations;

    public void Add(in KeyResult result)
    {
        _counts.Add(result.Counts);
        _violations.AddRange(result.Violations);
    }
}

/// <summary>The result of checking a whole history.</summary>
/// <param name="Verdict">Invalid if any key is invalid, otherwise unknown if any key is unknown, otherwise
/// valid.</param>
public sealed record CheckResult(Verdict Verdict, CheckCounts Counts, IReadOnlyList<Violation> Violations)
{
    public Breaches Breaches { get; init; } = new();
}
