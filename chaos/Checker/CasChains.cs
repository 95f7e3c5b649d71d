using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>A violation within a compare-and-set chain. Operations are given by index, or -1 if unused.</summary>
internal readonly record struct ChainFault(ChainFaultKind Kind, int First, int Second);

internal enum ChainFaultKind
{
    /// <summary>
    /// <c>First</c> is a compare-and-set whose expected value was never written, except by failed operations.
    /// </summary>
    NeverWritten,

    /// <summary><c>First</c> and <c>Second</c> both replaced the same value.</summary>
    ReplacedTwice,

    /// <summary><c>First</c> ended before <c>Second</c> began, although its value is later in the chain.</summary>
    OutOfOrder,

    /// <summary><c>First</c> is part of a cycle of compare-and-sets that depend on each other.</summary>
    Circular,
}

/// <summary>Extends the linearizability check to compare-and-sets with unique values.</summary>
/// <remarks>
/// <para>A compare-and-set from u to v forces v's cluster (its write and reads) to follow u's immediately, so clusters
/// form chains. Each chain is contracted into one block with the earliest end m and the latest start M of its clusters.
/// Blocks are then checked like clusters: two blocks conflict if each one's m is before the other's M, and every cycle
/// of blocks contains such a pair. Within a chain the order is fixed, so no operation of a later cluster may end before
/// an operation of an earlier cluster begins.</para>
/// <para>A write or compare-and-set with an unknown outcome is ignored unless its value was read, or replaced by a
/// compare-and-set that took effect, because it can be removed from any valid order. If it is kept, its end time is
/// infinite.</para>
/// </remarks>
internal sealed class CasChains(ValueClusters clusters)
{
    /// <summary>The maximum number of intermediate compare-and-sets to include in a counterexample.</summary>
    private const int MaxLinks = 64;

    private readonly List<int> _pending = [];
    private int[] _parent = [];
    private int[] _child = [];
    private bool[] _needed = [];
    private bool[] _walked = [];

    /// <summary>True when the key has a compare-and-set that may have happened.</summary>
    public bool Any { get; set; }

    /// <summary>
    /// Links the value clusters into compare-and-set chains, merges each chain into one cluster and reports violations.
    /// Returns the number of writes with an unknown outcome that must have taken effect.
    /// </summary>
    public long Contract(ReadOnlySpan<HistoryOperation> operations, CounterexampleBuilder culprits)
    {
        var count = clusters.AddedCount;
        if (_parent.Length < count)
        {
            _parent = new int[count * 2];
            _child = new int[count * 2];
            _needed = new bool[count * 2];
            _walked = new bool[count * 2];
        }

        _parent.AsSpan(0, count).Fill(-1);
        _child.AsSpan(0, count).Fill(-1);
        _needed.AsSpan(0, count).Clear();
        _walked.AsSpan(0, count).Clear();
        Link(operations, culprits, count);
        long indefinite = 0;
        for (var i = 0; i < count; i++)
        {
            ref var cluster = ref clusters.Added(i);
            indefinite += _needed[i] && cluster is { Acknowledged: false, Write: >= 0 } ? 1 : 0;
        }

        for (var i = 0; i < count; i++)
        {
            if (_parent[i] < 0)
            {
                Walk(operations, culprits, i);
            }
        }

        for (var i = 0; i < count; i++)
        {
            if (!_walked[i])
            {
                culprits.Chain(
                    operations, new ChainFault(ChainFaultKind.Circular, clusters.Added(i).Write, -1));
                for (var at = i; !_walked[at]; at = _child[at])
                {
                    _walked[at] = true;
                }
            }
        }

        return indefinite;
    }

    /// <summary>
    /// Adds a chain's earliest-ending and latest-starting operations to a counterexample, along with the
    /// compare-and-sets between them.
    /// </summary>
    public void AddLinks(
        List<HistoryOperation> witness, ReadOnlySpan<HistoryOperation> operations, in ValueCluster block)
    {
        var first = ClusterOf(operations, block.FirstEndBy, clusters.Find(block.Value));
        var last = ClusterOf(operations, block.LastStartBy, clusters.Find(block.Value));
        AddPath(witness, operations, first, last);
        foreach (var index in (ReadOnlySpan<int>)[block.FirstEndBy, block.LastStartBy])
        {
            if (index >= 0)
            {
                witness.Add(operations[index]);
            }
        }
    }

    /// <summary>
    /// Narrows a chain to the part around an interval: from the last operation that ended before the interval to the
    /// first that began after it. A chain may have thousands of operations, and only this part shows the violation.
    /// </summary>
    public ValueCluster Around(ReadOnlySpan<HistoryOperation> operations, ValueCluster block, long from, long to)
    {
        var root = clusters.Find(block.Value);
        if (!Any || _child[root] < 0)
        {
            return block;
        }

        HashSet<ulong> values = [];
        for (var at = root; at >= 0 && values.Add(clusters.Added(at).Value);)
        {
            at = _child[at];
        }

        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var operation = ref operations[i];
            if (operation.Outcome != Outcome.Ok || KeyChecker.IsDelete(operation) || !values.Contains(operation.Value))
            {
                continue;
            }

            if (operation.CompleteNanos < from && operation.CompleteNanos > block.FirstEnd)
            {
                block.FirstEnd = operation.CompleteNanos;
                block.FirstEndBy = i;
            }

            if (operation.InvokeNanos > to && operation.InvokeNanos < block.LastStart)
            {
                block.LastStart = operation.InvokeNanos;
                block.LastStartBy = i;
            }
        }

        return block;
    }

    public Violation Describe(ReadOnlySpan<HistoryOperation> operations, in ChainFault fault, Explain explain)
    {
        List<HistoryOperation> witness = [];
        ref readonly var first = ref operations[fault.First];
        switch (fault.Kind)
        {
            case ChainFaultKind.NeverWritten:
                AddEvidence(witness, operations, fault.First);
                foreach (ref readonly var other in operations)
                {
                    if (other is { Kind: HistoryKind.Write or HistoryKind.Cas, Outcome: Outcome.Failed }
                        && other.Value == first.Expected && first.Expected != 0)
                    {
                        return explain.FailedExpectation(first, other, witness);
                    }
                }

                return explain.DeadExpectation(first, witness);
            case ChainFaultKind.ReplacedTwice:
                AddEvidence(witness, operations, fault.First);
                AddEvidence(witness, operations, fault.Second);
                AddWrite(witness, operations, clusters.Find(first.Expected));
                // Either operation could be the wrong one. Report the one that began later.
                ref readonly var second = ref operations[fault.Second];
                return first.InvokeNanos <= second.InvokeNanos
                    ? explain.LostUpdate(first, second, witness)
                    : explain.LostUpdate(second, first, witness);
            case ChainFaultKind.OutOfOrder:
                ref readonly var late = ref operations[fault.Second];
                AddPath(witness, operations, ClusterOf(operations, fault.Second, -1),
                    ClusterOf(operations, fault.First, -1));
                witness.Add(first);
                witness.Add(late);
                var kind = late.Kind == HistoryKind.Read ? ViolationKind.StaleRead : ViolationKind.FutureRead;
                return explain.ChainBroken(kind, first, late, witness);
            default:
                var start = clusters.Find(first.Value);
                for (var at = start; witness.Count < MaxLinks; at = _child[at])
                {
                    AddEvidence(witness, operations, clusters.Added(at).Write);
                    if (_child[at] == start)
                    {
                        break;
                    }
                }

                return explain.Circular(witness);
        }
    }

    private void Link(ReadOnlySpan<HistoryOperation> operations, CounterexampleBuilder culprits, int count)
    {
        _pending.Clear();
        for (var i = 0; i < count; i++)
        {
            Need(i, clusters.Added(i).Acknowledged || clusters.Added(i).Reads > 0);
        }

        while (_pending.Count > 0)
        {
            var at = _pending[^1];
            _pending.RemoveAt(_pending.Count - 1);
            var write = clusters.Added(at).Write;
            if (write < 0 || operations[write].Kind != HistoryKind.Cas)
            {
                continue;
            }

            var from = clusters.Find(operations[write].Expected);
            if (from < 0)
            {
                culprits.Chain(operations, new ChainFault(ChainFaultKind.NeverWritten, write, -1));
            }
            else if (_child[from] >= 0)
            {
                var other = clusters.Added(_child[from]).Write;
                culprits.Chain(operations, new ChainFault(ChainFaultKind.ReplacedTwice, other, write));
            }
            else
            {
                _child[from] = at;
                _parent[at] = from;
                Need(from, true);
            }
        }
    }

    private void Need(int cluster, bool needed)
    {
        if (needed && !_needed[cluster])
        {
            _needed[cluster] = true;
            _pending.Add(cluster);
        }
    }

    private void Walk(ReadOnlySpan<HistoryOperation> operations, CounterexampleBuilder culprits, int root)
    {
        _walked[root] = true;
        var latest = clusters.Added(root).LastStart;
        var latestBy = clusters.Added(root).LastStartBy;
        for (var at = _child[root]; at >= 0; at = _child[at])
        {
            _walked[at] = true;
            ref var cluster = ref clusters.Added(at);
            var broken = cluster.FirstEnd < latest;
            if (broken)
            {
                culprits.Chain(
                    operations, new ChainFault(ChainFaultKind.OutOfOrder, cluster.FirstEndBy, latestBy));
            }

            // Report an out-of-order operation only once, rather than once for each later value in the chain.
            if (broken || cluster.LastStart > latest)
            {
                (latest, latestBy) = (cluster.LastStart, cluster.LastStartBy);
            }

            clusters.Merge(at, root);
        }
    }

    /// <summary>Returns the cluster of the operation's value, or <c>otherwise</c> if the index is negative.</summary>
    private int ClusterOf(ReadOnlySpan<HistoryOperation> operations, int index, int otherwise) =>
        index >= 0 ? clusters.Find(operations[index].Value) : otherwise;

    /// <summary>
    /// Adds to the counterexample the writes in the chain from value cluster <c>a</c> to <c>b</c>, inclusive, and the
    /// operations that prove that the last write took effect.
    /// </summary>
    private void AddPath(
        List<HistoryOperation> witness, ReadOnlySpan<HistoryOperation> operations, int a, int b)
    {
        var upper = IsAbove(a, b) ? a : b;
        var lower = upper == a ? b : a;
        if (lower >= 0 && clusters.Added(lower).Write is >= 0 and var last
            && operations[last] is { Kind: HistoryKind.Cas, Outcome: Outcome.Unknown })
        {
            AddEvidence(witness, operations, last);
        }

        for (var links = 0; lower >= 0 && links < MaxLinks; lower = _parent[lower], links++)
        {
            AddWrite(witness, operations, lower);
            if (lower == upper)
            {
                return;
            }
        }
    }

    private bool IsAbove(int upper, int lower)
    {
        while (lower >= 0 && lower != upper)
        {
            lower = _parent[lower];
        }

        return lower >= 0;
    }

    private void AddWrite(
        List<HistoryOperation> witness, ReadOnlySpan<HistoryOperation> operations, int cluster)
    {
        if (cluster >= 0 && clusters.Added(cluster).Write is >= 0 and var write)
        {
            witness.Add(operations[write]);
        }
    }

    /// <summary>
    /// Adds a compare-and-set to the counterexample. If its outcome is unknown, also adds the chain up to the read or
    /// acknowledged compare-and-set that proves it took effect.
    /// </summary>
    private void AddEvidence(
        List<HistoryOperation> witness, ReadOnlySpan<HistoryOperation> operations, int write)
    {
        witness.Add(operations[write]);
        var at = clusters.Find(operations[write].Value);
        for (var links = 0; at >= 0 && links < MaxLinks; at = _child[at], links++)
        {
            ref var cluster = ref clusters.Added(at);
            AddWrite(witness, operations, at);
            if (operations[cluster.Write].Outcome == Outcome.Ok)
            {
                return;
            }

            if (cluster.Reads > 0)
            {
                witness.Add(operations[cluster.FirstEndBy]);
                return;
            }
        }
    }
}
