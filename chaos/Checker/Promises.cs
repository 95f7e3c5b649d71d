namespace Testbed.Checker;

/// <summary>
/// The consistency guarantees that a store can declare, in the order that reports list them: single-key guarantees
/// first, then isolation levels.
/// </summary>
public enum Promise
{
    Linearizable,

    /// <summary>A session never reads anything older than its own last acknowledged write.</summary>
    ReadYourWrites,

    /// <summary>A session never reads anything older than what it has read.</summary>
    MonotonicReads,

    /// <summary>No read returns a value that has been out of date for longer than a given bound.</summary>
    Staleness,

    /// <summary>The final reads reflect every acknowledged write, unless a later write replaced it.</summary>
    NoLostWrites,

    /// <summary>
    /// The replicas eventually agree. Linearizability does not imply this, because quorum reads can mask replicas that
    /// have diverged.
    /// </summary>
    Converges,

    /// <summary>
    /// Cache semantics: any read may miss, but a hit must return the current value, or a value within the
    /// <see cref="Staleness"/> bound.
    /// </summary>
    Cache,

    /// <summary>
    /// A scan is a linearizable read of each key in its range, though not a snapshot. No other guarantee implies this.
    /// </summary>
    LinearizableScans,

    // The isolation levels, from weakest to strongest.
    ReadCommitted,
    SnapshotIsolation,
    Serializable,
    StrictSerializable,
}

/// <summary>The set of consistency guarantees that a store declares.</summary>
public sealed record Promises
{
    public static Promises Nothing { get; } = new();

    public static Promises Linearizable { get; } = Nothing.With(Promise.Linearizable);

    /// <summary>
    /// The bound for <see cref="Promise.Staleness"/>, or null if the store does not guarantee bounded staleness.
    /// </summary>
    public long? MaxStalenessNanos { get; private init; }

    public IEnumerable<Promise> All => Enum.GetValues<Promise>().Where(Has);

    /// <summary>The strongest isolation level that the store guarantees, or null if there is none.</summary>
    public Isolation? Isolation => All.Max(LevelOf);

    /// <summary>
    /// True if the store may evict keys. Its other guarantees then apply only to reads that return a value.
    /// </summary>
    public bool AllowsMisses => Has(Promise.Cache);

    private int Made { get; init; }

    public static Promise Of(Isolation level) => Promise.ReadCommitted + (int)level;

    /// <summary>
    /// Returns the isolation level that corresponds to a guarantee, or null for a single-key guarantee.
    /// </summary>
    public static Isolation? LevelOf(Promise promise) =>
        promise >= Promise.ReadCommitted ? (Isolation)(promise - Promise.ReadCommitted) : null;

    public bool Has(Promise promise) => (Made & (1 << (int)promise)) != 0;

    public Promises With(Promise promise, long maxStalenessNanos = 0) => this with
    {
        Made = Made | (1 << (int)promise),
        MaxStalenessNanos = promise == Promise.Staleness ? maxStalenessNanos : MaxStalenessNanos,
    };

    public override string ToString() => string.Join(", ", All);
}
