using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Orders the restarts of a store that cannot recover from a full outage by itself. The node with the newest data
/// starts first, as the founder of the cluster, and the others wait until it is ready.
/// </summary>
internal sealed class ClusterBootstrap(Cluster cluster)
{
    private const int NoFounder = -1;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _choosing = new(1);
    private volatile int _founder = NoFounder;

    private IEnumerable<ClusterNode> Members => Enumerable.Range(0, cluster.Count)
        .Where(node => !cluster.Site.Nodes[node].IsRemoved).Select(node => cluster[node]);

    public bool IsFounder(int node) => _founder == node;

    public void OnReady(int node) => Interlocked.CompareExchange(ref _founder, NoFounder, node);

    /// <summary>Waits until a node may restart. Throws <see cref="ClusterStartException"/> on failure.</summary>
    public async Task WaitForTurnAsync(int node, CancellationToken cancel)
    {
        var launcher = cluster.Options.System.Launcher;
        if (!launcher.NeedsBootstrap)
        {
            return;
        }

        await foreach (var waited in cluster.Options.Time.PollAsync(Poll, TimeSpan.MaxValue, cancel))
        {
            await ChooseAsync(node, cancel);
            var founder = _founder;
            if (founder == node || (founder == NoFounder && Members.Any(member => member.StaysRunning)))
            {
                return;
            }

            var isLate = waited > 2 * launcher.StartTimeout;
            if (founder != NoFounder && (isLate || cluster[founder].HasFailed))
            {
                throw new ClusterStartException(
                    $"{cluster[node].Name} cannot start before {cluster[founder].Name}, which must bootstrap the cluster");
            }
        }
    }

    /// <summary>Chooses the founder if all nodes are down.</summary>
    /// <param name="preferred">The node that wins a tie.</param>
    public async Task ChooseAsync(int preferred, CancellationToken cancel)
    {
        await _choosing.WaitAsync(cancel);
        try
        {
            if (_founder != NoFounder || Members.Any(member => member.State != NodeState.Down))
            {
                return;
            }

            int[] nodes = [.. Members.Select(member => member.Index).OrderBy(node => node != preferred)];
            _founder = nodes is [var only] ? only : await NewestAsync(nodes, cancel);
        }
        finally
        {
            _choosing.Release();
        }
    }

    private async Task<int> NewestAsync(int[] nodes, CancellationToken cancel)
    {
        var system = cluster.Options.System;
        var positions = await Task.WhenAll(
            nodes.Select(node => system.Launcher.PositionAsync(cluster.Site.Places, node, cancel)));

        // Do not guess: a node without a position may hold writes that the others lack, and their loss would be blamed
        // on the store.
        if (Array.FindIndex(positions, each => each.Failure is not null) is >= 0 and var failed)
        {
            throw new ClusterStartException(
                $"the bootstrap position of {cluster[nodes[failed]].Name} is unknown: {positions[failed].Failure!.Why}");
        }

        return nodes.Zip(positions).MaxBy(each => each.Second.Position).First;
    }
}
