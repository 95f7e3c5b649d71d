namespace Testbed.Checker;

/// <summary>What a store may promise, in the order of reports: of single keys, then of transactions.</summary>
public enum Promise
{
    Linearizable,

    /// <summary>A session never reads anything older than its own last acknowledged write.</summary>
    ReadYourWrites,

    /// <summary>A session never reads anything older than what it has read.</summary>
    MonotonicReads,

    /// <summary>No read returns what was overwritten longer ago than a bound.</summary>
    Staleness,

    /// <summary>The last reads return every acknowledged write, or a later one.</summary>
    NoLostWrites,

    /// <summary>The replicas agree in the end. Linearizability does not imply it: quorums hide differences.</summary>
    Converges,

    /// <summary>Any read may miss, but a hit is current, or within the bound of <see cref="Staleness"/>.</summary>
    Cache,

    // The levels of isolation, in their order.
    ReadCommitted,
    SnapshotIsolation,
    Serializable,
    StrictSerializable,
}

/// <summary>A set of promises.</summary>
public sealed record Promises
{
    public static Promises Nothing { get; } = new();

    public static Promises Linearizable { get; } = Nothing.With(Promise.Linearizable);

    /// <summary>The bound of <see cref="Promise.Staleness"/>; null: that is not promised.</summary>
    public long? MaxStalenessNanos { get; private init; }

    public IEnumerable<Promise> All => Enum.GetValues<Promise>().Where(Has);

    /// <summary>The strongest level among them; null: none is about transactions.</summary>
    public Isolation? Isolation => All.Max(LevelOf);

    /// <summary>The store may evict, so its other promises are only about the values that it returns.</summary>
    public bool AllowsMisses => Has(Promise.Cache);

    private int Made { get; init; }

    public static Promise Of(Isolation level) => Promise.ReadCommitted + (int)level;

    /// <summary>Null for a promise about single keys.</summary>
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
