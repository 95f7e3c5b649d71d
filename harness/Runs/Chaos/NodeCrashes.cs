using System.Collections.Concurrent;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Runs.Chaos;

/// <summary>Collects unexpected node exits. Thread-safe.</summary>
/// <param name="tolerance">The number of node failures that the cluster tolerates.</param>
internal sealed class NodeCrashes(int tolerance)
{
    private readonly ConcurrentQueue<NodeFailure> _all = new();

    // Never disposed: a node can exit at any time, and without a timer there is nothing to free.
    private readonly CancellationTokenSource _tooMany = new();

    public IReadOnlyList<NodeFailure> All => [.. _all];

    /// <summary>Cancelled when more nodes have failed than the cluster tolerates.</summary>
    public CancellationToken TooMany => _tooMany.Token;

    public void Add(NodeFailure failure)
    {
        _all.Enqueue(failure);

        // A failed start is retried, so count each such node only once.
        var refusing = _all.Where(each => each.AtStart).DistinctBy(each => each.Node).Count();
        if (refusing + _all.Count(each => each.During == NodeActivity.Serving) > tolerance)
        {
            _tooMany.Cancel();
        }
    }
}
