using System.Collections.Concurrent;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>Nodes that ended though nobody asked them to. From any thread.</summary>
/// <param name="tolerance">So many nodes the cluster can do without.</param>
internal sealed class NodeCrashes(int tolerance)
{
    private readonly ConcurrentQueue<NodeFailure> _all = new();

    // Never disposed: a node can end at any time, and without a timer there is nothing to free.
    private readonly CancellationTokenSource _tooMany = new();

    public IReadOnlyList<NodeFailure> All => [.. _all];

    /// <summary>Cancelled once the cluster cannot do without those that ended: it answers no more.</summary>
    public CancellationToken TooMany => _tooMany.Token;

    public void Add(NodeFailure failure)
    {
        _all.Enqueue(failure);

        // A node that refuses to start is tried again, and counts once.
        var refusing = _all.Where(each => each.AtStart).DistinctBy(each => each.Node).Count();
        if (refusing + _all.Count(each => each.During == NodeActivity.Serving) > tolerance)
        {
            _tooMany.Cancel();
        }
    }
}
