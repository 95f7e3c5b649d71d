namespace Testbed.Checker;

public enum Verdict : byte
{
    /// <summary>Some order of the operations explains every answer.</summary>
    Valid = 0,

    /// <summary>The search ran out of its limit before it knew.</summary>
    Unknown = 1,

    /// <summary>No order explains the answers.</summary>
    Invalid = 2,
}

/// <summary>Counts over a history or one key of it.</summary>
public struct CheckCounts
{
    public long Operations { get; set; }
    public long Keys { get; set; }

    /// <summary>Reads that returned a value. They are counted only where misses are allowed.</summary>
    public long Hits { get; set; }

    /// <summary>Writes and deletes that ended ok.</summary>
    public long AcknowledgedWrites { get; set; }

    /// <summary>Writes and deletes of unknown outcome.</summary>
    public long IndefiniteWrites { get; set; }

    /// <summary>Those of the indefinite ones whose effect some read needs.</summary>
    public long IndefiniteSeen { get; set; }

    /// <summary>
    /// Acknowledged writes and deletes that the last reads contradict, though nothing newer replaced them.
    /// </summary>
    public long LostWrites { get; set; }

    /// <summary>When the latest read began that shows a lost write; 0 without one.</summary>
    public long LastLossSeenNanos { get; set; }

    /// <summary>
    /// Other acknowledged writes and deletes that nobody ever saw, while an older value was read after them.
    /// A later write hides whether they were lost or only late. None in a linearizable history.
    /// </summary>
    public long SuspectWrites { get; set; }

    /// <summary>
    /// Other acknowledged writes that no read returned: had the store dropped them, nothing would show it.
    /// </summary>
    public long UnreadWrites { get; set; }

    /// <summary>
    /// Reads that began after their answer had provably been overwritten; those that show a lost write too.
    /// </summary>
    public long StaleReads { get; set; }

    /// <summary>Violations found, also those beyond the described ones.</summary>
    public long Violations { get; set; }

    /// <summary>Keys that were written more than once, which can hide a loss.</summary>
    public long RewrittenKeys { get; set; }

    public long InvalidKeys { get; set; }
    public long UnknownKeys { get; set; }

    /// <summary>
    /// Keys settled by trying orders, which does not tell which indefinite writes were seen.
    /// </summary>
    public long SearchedKeys { get; set; }

    /// <summary>Those of them for which no order explains all answers; each is one violation.</summary>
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
/// <param name="Violations">The first of its violations; empty unless invalid.</param>
public readonly record struct KeyResult(
    long Key, Verdict Verdict, CheckCounts Counts, IReadOnlyList<Violation> Violations);

/// <summary>
/// The verdicts on many keys, added up: of a key without a violation nothing else is kept.
/// </summary>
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

/// <summary>The verdict on a history.</summary>
/// <param name="Verdict">Invalid when one key is, else unknown when one key is, else valid.</param>
public sealed record CheckResult(Verdict Verdict, CheckCounts Counts, IReadOnlyList<Violation> Violations)
{
    public Breaches Breaches { get; init; } = new();
}
