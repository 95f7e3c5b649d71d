using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// A graph of transactions, numbered by start time. The transactions that began after a given one ended form a suffix
/// of this order, so one index per node represents all its real-time edges.
/// </summary>
internal sealed class DependencyGraph
{
    private const int KindBits = 2;
    private const int KindMask = (1 << KindBits) - 1;

    private readonly int[] _transactions;
    private readonly int[] _firstAfter;
    private readonly int[] _firstEdges;
    private readonly int[] _edges;

    /// <param name="dependencies">The edges that cannot be derived from timestamps. Transactions are identified by
    /// their index in the history.</param>
    public DependencyGraph(TransactionHistory history, List<(int From, int Edge)> dependencies)
    {
        _transactions = [.. Enumerable.Range(0, history.Count)];
        long[] begins = [.. _transactions.Select(number => history[number].InvokeNanos)];
        Array.Sort(begins, _transactions);
        var nodes = new int[Count];
        _firstAfter = new int[Count];
        for (var node = 0; node < Count; node++)
        {
            nodes[_transactions[node]] = node;
            var transaction = history[_transactions[node]];
            _firstAfter[node] = transaction.Outcome == Outcome.Ok
                ? FirstAbove(begins, transaction.CompleteNanos, node + 1) : Count;
        }

        _firstEdges = new int[Count + 1];
        foreach (var (from, _) in CollectionsMarshal.AsSpan(dependencies))
        {
            _firstEdges[nodes[from]]++;
        }

        for (var node = 0; node < Count; node++)
        {
            _firstEdges[node + 1] += _firstEdges[node];
        }

        _edges = new int[dependencies.Count];
        foreach (var (from, edge) in CollectionsMarshal.AsSpan(dependencies))
        {
            _edges[--_firstEdges[nodes[from]]] = Pack(nodes[edge >> KindBits], (DependencyKind)(edge & KindMask));
        }
    }

    public int Count => _transactions.Length;

    public static int Pack(int to, DependencyKind kind) => (to << KindBits) | (int)kind;

    public int TransactionAt(int node) => _transactions[node];

    /// <summary>
    /// Returns the first node that began after this one committed, or <see cref="Count"/> if there is none.
    /// </summary>
    public int FirstAfter(int node) => _firstAfter[node];

    public int Degree(int node) => _firstEdges[node + 1] - _firstEdges[node];

    public (int To, DependencyKind Kind) Edge(int node, int index)
    {
        var edge = _edges[_firstEdges[node] + index];
        return (edge >> KindBits, (DependencyKind)(edge & KindMask));
    }

    // Use a galloping search, because the result is nearby. A full binary search would miss the cache at every step.
    private static int FirstAbove(long[] sorted, long limit, int from)
    {
        for (var stride = 1; stride > 0;)
        {
            var isBelow = from + stride <= sorted.Length && sorted[from + stride - 1] <= limit;
            (from, stride) = isBelow ? (from + stride, stride * 2) : (from, stride / 2);
        }

        return from;
    }
}
