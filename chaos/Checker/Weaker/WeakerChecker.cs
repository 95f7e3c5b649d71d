namespace Testbed.Checker;

/// <summary>
/// Checks the promises below linearizability, one key at a time. A linearizable key keeps them all, so only the
/// others come here.
/// </summary>
internal sealed class WeakerChecker
{
    /// <summary>Maximum compare-and-sets shown between two versions.</summary>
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

    /// <summary>False for a cache: its last hit of a key does not tell what it holds in the end.</summary>
    public bool FindsLosses { get; init; } = true;

    /// <summary>Of all keys so far.</summary>
    public Breaches Breaches { get; } = new();

    /// <summary>Of the last key.</summary>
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
    /// For a key that is linearizable as far as times tell: a read that is wrong by the order of a session whose
    /// operations touch; null: there is none.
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

    /// <returns>What describes the breach, which only few keys need; null: there is none.</returns>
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

        var (written, proof) = (Culprits.At(operations, origin), Culprits.At(operations, evidence));
        var rank = promise == Promise.NoLostWrites ? witness.Count : breach.Rank;
        Breaches.Add(promise, breach.Count, (rank, read.InvokeNanos, read.Key), Describe);
        return Describe;

        Violation Describe() => _explain.Weaker(
            promise, read, written, proof, witness, promise == Promise.Staleness ? -breach.Rank : null);
    }

    /// <summary>
    /// What shows the order of two versions whose writes overlap: the compare-and-sets between them, or else the
    /// other reads that contradict each other.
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

        // Of a session the read before it moved on; else the last read of the other version.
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
