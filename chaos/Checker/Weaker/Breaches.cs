namespace Testbed.Checker;

/// <summary>A stale read with its start time and age, or a lost write with its acknowledgement time.</summary>
public readonly record struct Anomaly(long Nanos, long AgeNanos, int? Node);

/// <summary>The time between the last sign of a lost write and the first read that missed it.</summary>
public readonly record struct LossPeriod(long FromNanos, long UntilNanos);

/// <summary>
/// Counts the violations of each guarantee weaker than linearizability, and keeps the best example of each.
/// </summary>
public sealed class Breaches
{
    private readonly Dictionary<Promise, long> _counts = [];
    private readonly Dictionary<Promise, ((long, long, long) Rank, Violation Violation)> _examples = [];
    private readonly List<Anomaly> _stale = [];
    private readonly List<Anomaly> _lost = [];
    private readonly List<LossPeriod> _lossPeriods = [];

    /// <summary>
    /// The number of keys that were not proven linearizable and could not be checked for weaker guarantees, because
    /// their reads cannot be matched to unique writes.
    /// </summary>
    public long UntracedKeys { get; internal set; }

    /// <summary>
    /// The number of keys with a read whose value was never written, or was written only after the read.
    /// </summary>
    public long ImpossibleKeys { get; internal set; }

    public IEnumerable<Anomaly> StaleReads => _stale;

    public IEnumerable<Anomaly> LostWrites => _lost;

    /// <summary>One period for each of <see cref="LostWrites"/>.</summary>
    public IEnumerable<LossPeriod> LossPeriods => _lossPeriods;

    public long MaxAgeNanos => Example(Promise.Staleness)?.StalenessNanos ?? 0;

    /// <summary>
    /// Returns the number of offending reads, or of lost writes for <see cref="Promise.NoLostWrites"/>. Stale reads are
    /// counted regardless of their age.
    /// </summary>
    public long Count(Promise promise) => _counts.GetValueOrDefault(promise);

    /// <summary>
    /// Returns the example with the fewest operations, preferring the earliest. For staleness, returns the most stale
    /// read.
    /// </summary>
    public Violation? Example(Promise promise) => _examples.GetValueOrDefault(promise).Violation;

    public void Add(Breaches other)
    {
        UntracedKeys += other.UntracedKeys;
        ImpossibleKeys += other.ImpossibleKeys;
        _stale.AddRange(other._stale);
        _lost.AddRange(other._lost);
        _lossPeriods.AddRange(other._lossPeriods);
        foreach (var (promise, example) in other._examples)
        {
            Add(promise, other.Count(promise), example.Rank, () => example.Violation);
        }
    }

    /// <summary>
    /// Clears <see cref="StaleReads"/> and <see cref="LostWrites"/>, but keeps the counts and examples.
    /// </summary>
    public void ClearAnomalies()
    {
        _stale.Clear();
        _lost.Clear();
        _lossPeriods.Clear();
    }

    internal void AddStale(in HistoryOperation read, long age) =>
        _stale.Add(new Anomaly(read.InvokeNanos, age, read.Node));

    internal void AddLost(in HistoryOperation write, LossPeriod period)
    {
        _lost.Add(new Anomaly(write.CompleteNanos, 0, write.Node));
        _lossPeriods.Add(period);
    }

    /// <summary>
    /// Adds to a guarantee's violation count and keeps the example with the lowest rank, so that the result does not
    /// depend on the order in which keys are checked.
    /// </summary>
    internal void Add(Promise promise, long count, (long, long, long) rank, Func<Violation> describe)
    {
        _counts[promise] = Count(promise) + count;
        if (!_examples.TryGetValue(promise, out var best) || rank.CompareTo(best.Rank) < 0)
        {
            _examples[promise] = (rank, describe());
        }
    }
}

/// <summary>
/// The number of violations of one guarantee on one key, and the best example. <c>Read</c> is the offending read,
/// <c>Newer</c> is a version newer than its result, and <c>SeenBy</c> is the read in which the session saw that
/// version, or -1.
/// </summary>
internal struct Breach
{
    public long Count;
    public long Rank;
    public int Read;
    public int Newer;
    public int SeenBy;

    public void Add(long rank, int read, int newer, int seenBy = -1)
    {
        if (Count++ == 0 || rank < Rank)
        {
            (Rank, Read, Newer, SeenBy) = (rank, read, newer, seenBy);
        }
    }
}
