using Testbed.Harness.Clusters;
using Testbed.Harness.Stores;
using Testbed.Results;

namespace Testbed.Harness.Runs.Budgets;

/// <summary>The state of a node in one sample.</summary>
/// <param name="State">The process state, as in <see cref="NodeRow"/>.</param>
/// <param name="Status">The status that the node reported, or null if it did not respond in time.</param>
/// <param name="IsAway">True if an active fault makes the node unavailable.</param>
/// <param name="IsEmptied">True if an active fault will make the node restart without its data.</param>
internal readonly record struct SeenNode(
    string State, NodeStatus? Status, bool IsAway = false, bool IsEmptied = false);

/// <summary>
/// Computes how many more arbitrary nodes may fail, based on the data that the nodes report holding. Keeps state
/// between samples, because an unresponsive node is assumed to hold the same data as before. Does no I/O.
/// </summary>
/// <param name="isVolatile">True at durability level memory, where a node loses its data when it exits.</param>
internal sealed class FaultBudget(SystemDescription system, BuiltInNode builtIn, ClusterLayout layout, bool isVolatile)
{
    private const int Exhausted = -1;

    /// <summary>
    /// The maximum length of an election in samples (3 s). A cluster that stays leaderless for longer is assumed to be
    /// unable to elect a leader.
    /// </summary>
    private const int LongestElection = 12;

    private readonly NodeShare[] _shares = [.. Enumerable.Repeat(NodeShare.Whole, layout.Nodes)];
    private readonly bool[] _serves = new bool[layout.Nodes];
    private int _leaderless;

    /// <summary>Computes the budget for the next sample. The row's timestamp is left at 0.</summary>
    public BudgetRow Next(IReadOnlyList<SeenNode> nodes)
    {
        IReadOnlyList<NodeStatus?> statuses = [.. nodes.Select(node => node.Status)];
        var leader = NodeStatus.Leader(statuses);
        var leading = leader is { } known ? statuses[known] : null;
        var isLed = !system.Facts.HasLeader
            || (leading is not null && !nodes[leader!.Value].IsAway && builtIn.Serves(leading));
        _leaderless = isLed ? 0 : _leaderless + 1;
        var picture = ClusterHealth.Of(
            system, layout.DataElements, isVolatile, statuses, node => nodes[node].State != "down",
            node => leading is not null && !builtIn.Counts(leading, node));
        var (holding, serving) = (0, 0);
        for (var node = 0; node < nodes.Count; node++)
        {
            _shares[node] = ShareOf(nodes[node], picture.Nodes[node], _shares[node]);
            var serves = Serves(node, nodes[node]);
            if (_shares[node] != NodeShare.Removed)
            {
                holding += _shares[node] is NodeShare.Empty or NodeShare.Recovering ? 0 : 1;
                serving += serves ? 1 : 0;
            }
        }

        var needed = picture.Members - system.Tolerates(layout with { Nodes = picture.Members });
        return new BudgetRow(
            0, Math.Max(Exhausted, serving - needed), Math.Max(Exhausted, holding - picture.Needed));
    }

    /// <summary>
    /// Treats an unresponsive node as empty if it was empty or recovering before, or if a fault erased its data.
    /// </summary>
    private static NodeShare ShareOf(SeenNode node, NodeShare now, NodeShare before) =>
        now is NodeShare.Stored or NodeShare.Silent
        && (node.IsEmptied || before is NodeShare.Empty or NodeShare.Recovering) ? NodeShare.Empty : now;

    /// <summary>
    /// Returns true if the node counts as serving. A busy node may miss one probe; after two it counts as down. No node
    /// reports serving during an election, so nodes that served before the election still count.
    /// </summary>
    private bool Serves(int node, SeenNode seen)
    {
        var before = _serves[node];
        var isElecting = _leaderless is > 0 and <= LongestElection;
        _serves[node] = seen.Status is { } status && (builtIn.Serves(status) || (isElecting && before));
        return !seen.IsAway && seen.State is "up" or "unknown"
            && (_serves[node] || (seen.Status is null && before));
    }
}
