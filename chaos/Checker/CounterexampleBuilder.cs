using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Builds counterexamples and classifies violations once a key is known to be invalid. This slow path only explains the
/// verdict and never changes it.
/// </summary>
internal sealed class CounterexampleBuilder(
    ValueClusters clusters, AbsencePlacement absence, CasChains chains, LostWrites lost, Explain explain)
{
    private List<Violation> _violations = [];
    private int _limit;

    /// <summary>The total number of violations, including those beyond the reporting limit.</summary>
    public long Count { get; private set; }

    /// <summary>
    /// The number of acknowledged deletes that may have been lost: a later read returned the old value and no read
    /// found the key absent, but the loss cannot be proven.
    /// </summary>
    public long SuspectDeletes { get; private set; }

    public void Begin(int limit)
    {
        _limit = limit;
        Count = 0;
        SuspectDeletes = 0;
    }

    /// <summary>Returns the collected violations and transfers ownership of the list to the caller.</summary>
    public IReadOnlyList<Violation> Take()
    {
        if (_violations.Count == 0)
        {
            return [];
        }

        var taken = _violations;
        _violations = [];
        return taken;
    }

    /// <summary>Reports a read of a value that was never written, or written only by a failed operation.</summary>
    public void Unwritten(ReadOnlySpan<HistoryOperation> operations, int read)
    {
        if (!Wanted())
        {
            return;
        }

        foreach (ref readonly var operation in operations)
        {
            if (operation is { Kind: HistoryKind.Write or HistoryKind.Cas, Outcome: Outcome.Failed }
                && operation.Value == operations[read].Value)
            {
                _violations.Add(explain.FailedWriteVisible(operations[read], operation, []));
                return;
            }
        }

        _violations.Add(explain.Phantom(operations[read]));
    }

    /// <summary>Reports a violation within a compare-and-set chain.</summary>
    public void Chain(ReadOnlySpan<HistoryOperation> operations, in ChainFault fault)
    {
        if (Wanted())
        {
            _violations.Add(chains.Describe(operations, fault, explain));
        }
    }

    /// <summary>Reports a read that ended before the write of its value began.</summary>
    public void FromTheFuture(ReadOnlySpan<HistoryOperation> operations, int read, int write)
    {
        if (Wanted())
        {
            _violations.Add(explain.FutureRead(operations[read], operations[write]));
        }
    }

    /// <summary>
    /// Reports pairs of clusters that must each precede the other. The older cluster A conflicts with B if B.FirstEnd
    /// is before A.LastStart and B.LastStart is after A.FirstEnd. The last operation of A is then a stale read.
    /// </summary>
    public void Conflicts(ReadOnlySpan<HistoryOperation> operations)
    {
        var sorted = clusters.Sorted;
        for (var i = 0; i < sorted.Length; i++)
        {
            // The loop skips only clusters whose operations were all in flight at A.FirstEnd, so its length is bounded
            // by the number of concurrent operations.
            for (var j = i + 1; j < sorted.Length && sorted[j].FirstEnd < sorted[i].LastStart; j++)
            {
                if (sorted[j].LastStart > sorted[i].FirstEnd)
                {
                    Describe(operations, i, j);
                    break;
                }
            }
        }
    }

    /// <summary>
    /// Reports the violations that <see cref="AbsencePlacement"/> found: reads that wrongly found the key absent, and
    /// deletes that had no effect.
    /// </summary>
    public void Absence(ReadOnlySpan<HistoryOperation> operations, long lastAbsent, int deletes)
    {
        foreach (var (read, cause) in absence.Unexplained)
        {
            MissingDelete(operations, read, cause, deletes);
        }

        foreach (var (delete, cluster) in absence.Undone)
        {
            SuspectDeletes += !lost.Contains(delete) && lastAbsent < operations[delete].InvokeNanos ? 1 : 0;
            DeleteUndone(operations, delete, cluster);
        }
    }

    private bool Wanted()
    {
        Count++;
        return _violations.Count < _limit;
    }

    private void Describe(ReadOnlySpan<HistoryOperation> operations, int older, int newer)
    {
        if (!Wanted())
        {
            return;
        }

        var sorted = clusters.Sorted;
        var end = clusters.EndedBefore(sorted[older].LastStart);
        var firstNewer = newer;
        for (var j = newer; j < end && !lost.Contains(sorted[newer].Write); j++)
        {
            if (sorted[j].LastStart > sorted[older].FirstEnd && lost.Contains(sorted[j].Write))
            {
                newer = j;
            }
        }

        var b = chains.Around(operations, sorted[newer], ValueClusters.Never, sorted[older].FirstEnd);
        var a = chains.Around(operations, sorted[older], b.LastStart, b.FirstEnd);
        long versions = 0;
        foreach (ref readonly var other in sorted[firstNewer..clusters.EndedBefore(a.LastStart)])
        {
            versions += other.LastStart > a.FirstEnd ? 1 : 0;
        }

        List<HistoryOperation> witness = [];
        AddCluster(witness, operations, a);
        AddCluster(witness, operations, b);
        var read = operations[a.LastStartBy];
        var kind = lost.Contains(b.Write) ? ViolationKind.LostAcknowledgedWrite : ViolationKind.StaleRead;
        var newerDone = operations[b.FirstEndBy];
        _violations.Add(explain.Overwritten(
            kind, read, WriteOf(operations, Explain.ValueSeenBy(read)), newerDone, WriteOf(operations, newerDone.Value),
            witness, read.InvokeNanos - b.FirstEnd, versions, Fate(kind, b, read)));
    }

    /// <summary>
    /// Returns the operation that wrote a value, or null if it is the initial value or was never written.
    /// </summary>
    private HistoryOperation? WriteOf(ReadOnlySpan<HistoryOperation> operations, ulong value) =>
        clusters.Find(value) is >= 0 and var cluster ? At(operations, clusters.Added(cluster).Write) : null;

    private static string Fate(ViolationKind kind, in ValueCluster newer, in HistoryOperation read) =>
        kind == ViolationKind.LostAcknowledgedWrite ? "was acknowledged and is not seen again"
        : newer.LastSeen >= read.InvokeNanos ? "is seen again later"
        : newer.Acknowledged ? "is not seen again, but a later write may have replaced it"
        : "was never acknowledged";

    private void MissingDelete(ReadOnlySpan<HistoryOperation> operations, int index, int cause, int deletes)
    {
        if (!Wanted())
        {
            return;
        }

        ref readonly var read = ref operations[index];
        List<HistoryOperation> witness = [read];
        HistoryOperation? seen = null;
        long? stale = null;
        var kind = ViolationKind.StaleRead;
        if (cause >= 0)
        {
            ref readonly var cluster = ref clusters.Sorted[cause];
            AddCluster(witness, operations, cluster);
            seen = At(operations, cluster.FirstEndBy);
            stale = cluster.FirstEndBy < 0 ? null : read.InvokeNanos - cluster.FirstEnd;
            kind = lost.Contains(cluster.Write) ? ViolationKind.LostAcknowledgedWrite : kind;
        }

        var floor = cause >= 0 ? clusters.Sorted[cause].LastStart : ValueClusters.Never;
        foreach (ref readonly var operation in operations)
        {
            if (KeyChecker.IsDelete(operation) && operation.Outcome == Outcome.Failed
                && Fits(Math.Max(operation.InvokeNanos, floor), read.CompleteNanos))
            {
                _violations.Add(explain.FailedWriteVisible(read, operation, witness));
                return;
            }
        }

        _violations.Add(explain.MissingDelete(kind, read, seen, witness, stale, deletes));
    }

    private void DeleteUndone(ReadOnlySpan<HistoryOperation> operations, int index, int rank)
    {
        if (!Wanted())
        {
            return;
        }

        ref readonly var delete = ref operations[index];
        var cluster = chains.Around(operations, clusters.Sorted[rank], delete.InvokeNanos, delete.CompleteNanos);
        List<HistoryOperation> witness = [delete];
        AddCluster(witness, operations, cluster);
        var kind = lost.Contains(index) ? ViolationKind.LostDelete : ViolationKind.StaleRead;
        foreach (ref readonly var read in operations)
        {
            if (KeyChecker.IsAbsentRead(read) && read.CompleteNanos >= delete.InvokeNanos
                && read.InvokeNanos > cluster.FirstEnd && read.CompleteNanos < cluster.LastStart)
            {
                kind = ViolationKind.ResurrectedValue;
            }
        }

        var after = operations[cluster.LastStartBy];
        var before = cluster.FirstEndBy >= 0 ? operations[cluster.FirstEndBy] : after;
        _violations.Add(explain.DeleteUndone(
            kind, delete, before, after, witness, after.InvokeNanos - delete.CompleteNanos));
    }

    private bool Fits(long from, long to)
    {
        var (first, last) = absence.FreePart(from, to);
        return first <= last;
    }

    private void AddCluster(
        List<HistoryOperation> witness, ReadOnlySpan<HistoryOperation> operations, in ValueCluster cluster)
    {
        if (chains.Any)
        {
            chains.AddLinks(witness, operations, cluster);
            return;
        }

        foreach (var index in (ReadOnlySpan<int>)[cluster.Write, cluster.FirstEndBy, cluster.LastStartBy])
        {
            if (index >= 0)
            {
                witness.Add(operations[index]);
            }
        }
    }

    public static HistoryOperation? At(ReadOnlySpan<HistoryOperation> operations, int index) =>
        index >= 0 ? operations[index] : null;
}
