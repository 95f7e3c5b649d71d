namespace Testbed.Checker;

/// <summary>
/// Checks the guarantees weaker than linearizability, one key at a time. It builds the partial order of the key's
/// versions, and uses it to find session violations, stale reads and lost writes. A linearizable key satisfies all
/// these guarantees, so only other keys need the full check.
/// </summary>
internal sealed class WeakerChecker
{
    /// <summary>The maximum number of intermediate compare-and-sets to include in a counterexample.</summary>
    private const int MaxLinks = 16;

    private readonly VersionOrder _order = new();
    private readonly Staleness _staleness;
    private readonly SessionGuarantees _sessions;
    private readonly SessionTies _ties;
    private readonly Explain _explain;

    public WeakerChecker(Explain explain)
    {
        _explain = explain;
        _staleness = new Staleness(_order);
        _ties = new SessionTies(_order);
        _sessions = new SessionGuarantees(_order, _ties);
        Lost = new LostWrites(_order);
    }

    /// <summary>
    /// Enables the check for lost writes. It is disabled for caches, where a missing write may have been evicted.
    /// </summary>
    public bool FindsLosses { get; init; } = true;

    /// <summary>The violations in all keys checked so far.</summary>
    public Breaches Breaches { get; } = new();

    /// <summary>The lost writes of the most recently checked key.</summary>
    public LostWrites Lost { get; }

    public void Check(ReadOnlySpan<HistoryOperation> operations, ulong initial, ref CheckCounts counts)
    {
        Lost.Clear();
        var isTraced = _order.Build(operations, initial);
        Breaches.ImpossibleKeys += _order.HasImpossible ? 1 : 0;
        Breaches.UntracedKeys += isTraced ? 0 : 1;
        if (!isTraced)
        {
            return;
        }

        _ties.Find(operations);
        var (ownWrites, monotonic) = _sessions.Check(operations);
        var stale = _staleness.Check(operations, Breaches);
        var lost = FindsLosses ? Lost.Check(operations, Breaches) : default;
        counts.StaleReads = stale.Count;
        counts.LostWrites = lost.Count;
        counts.LastLossSeenNanos = lost.Count > 0 ? operations[lost.Read].InvokeNanos : 0;
        Add(Promise.ReadYourWrites, ownWrites, operations);
        Add(Promise.MonotonicReads, monotonic, operations);
        Add(Promise.Staleness, stale, operations);
        Add(Promise.NoLostWrites, lost, operations);
    }

    /// <summary>
    /// Looks for a read that violates session order among operations with equal timestamps, which the timestamp-based
    /// linearizability check treats as concurrent. Returns null if there is no such read.
    /// </summary>
    public Violation? CheckTies(ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        _ties.Find(operations);
        if (!_ties.Any || !_order.Build(operations, initial))
        {
            return null;
        }

        var (ownWrites, monotonic) = _sessions.Check(operations);
        var missed = Add(Promise.ReadYourWrites, ownWrites, operations);
        var wentBack = Add(Promise.MonotonicReads, monotonic, operations);
        return (missed ?? wentBack)?.Invoke();
    }

    /// <returns>A function that describes the violation on demand, since few keys need it. Null if there is no
    /// violation.</returns>
    private Func<Violation>? Add(Promise promise, Breach breach, ReadOnlySpan<HistoryOperation> operations)
    {
        if (breach.Count == 0)
        {
            return null;
        }

        var (read, version) = (operations[breach.Read], _order.Of(breach.Read));
        var (older, newer) = (_order[version], _order[breach.Newer]);
        var origin = version == VersionOrder.Absent ? _order.LastAbsence(read.CompleteNanos).Delete : older.Write;
        var evidence = promise switch
        {
            Promise.MonotonicReads => breach.SeenBy,
            Promise.Staleness => newer.EndBy,
            _ => newer.Write,
        };
        List<int> shown = [breach.Read, origin, older.EndBy, newer.Write, evidence];
        if (breach.SeenBy >= 0 && breach.Newer == VersionOrder.Absent)
        {
            shown.Add(_order.LastAbsence(operations[breach.SeenBy].CompleteNanos).Delete);
        }

        if (version != VersionOrder.Absent && newer.Start <= older.End)
        {
            shown.AddRange(Overlapping(breach, operations));
        }

        List<HistoryOperation> witness = [];
        foreach (var index in shown.Where(index => index >= 0).Distinct())
        {
            witness.Add(operations[index]);
        }

        var written = CounterexampleBuilder.At(operations, origin);
        var proof = CounterexampleBuilder.At(operations, evidence);
        var rank = promise == Promise.NoLostWrites ? witness.Count : breach.Rank;
        Breaches.Add(promise, breach.Count, (rank, read.InvokeNanos, read.Key), Describe);
        return Describe;

        Violation Describe() => _explain.Weaker(
            promise, read, written, proof, witness, promise == Promise.Staleness ? -breach.Rank : null);
    }

    /// <summary>
    /// Returns the operations that prove the order of two versions whose writes overlap: the compare-and-sets between
    /// them, or else the conflicting read.
    /// </summary>
    private List<int> Overlapping(Breach breach, ReadOnlySpan<HistoryOperation> operations)
    {
        var version = _order.Of(breach.Read);
        List<int> shown = [];
        if (breach.Newer != VersionOrder.Absent && _order.IsNewer(breach.Newer, version))
        {
            for (var at = _order[breach.Newer].Parent; at != version && shown.Count < MaxLinks; at = _order[at].Parent)
            {
                shown.Add(_order[at].Write);
            }

            return shown;
        }

        // For a session violation, find the session's read of the older version before it saw the newer one. Otherwise
        // find the last read of the newer version.
        var other = -1;
        for (var i = 0; i < (breach.SeenBy < 0 ? operations.Length : breach.SeenBy); i++)
        {
            ref readonly var read = ref operations[i];
            var fits = breach.SeenBy < 0
                ? _order.Of(i) == breach.Newer && read.InvokeNanos == _order[breach.Newer].LastStart
                : _order.Of(i) == version && (read.Session ?? read.Process)
                    == (operations[breach.Read].Session ?? operations[breach.Read].Process);
            other = fits && read.Kind == HistoryKind.Read ? i : other;
        }

        return [other];
    }
}
