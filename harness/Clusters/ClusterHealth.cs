using Testbed.Harness.Stores;

namespace Testbed.Harness.Clusters;

/// <summary>The last known state of a node and the data that it stores.</summary>
internal enum NodeShare
{
    /// <summary>The node responds, votes and is fully caught up.</summary>
    Whole,

    /// <summary>The node votes and has all the data it acknowledged, but is still catching up.</summary>
    Votes,

    /// <summary>The node responds, but restarted without its data and is rebuilding it.</summary>
    Recovering,

    /// <summary>The process is running but does not respond. It may be paused, busy or partitioned.</summary>
    Silent,

    /// <summary>The node is down and will recover from its log.</summary>
    Stored,

    /// <summary>The node is down and has lost all its data.</summary>
    Empty,

    /// <summary>The node was removed from the cluster.</summary>
    Removed,
}

/// <summary>
/// A snapshot of the cluster's health as reported by its nodes, used to decide whether an operator action is safe.
/// </summary>
/// <param name="IsVolatile">True at durability level memory, where a node loses its data when it exits.</param>
/// <param name="Members">The number of members, excluding removed nodes.</param>
/// <param name="Needed">The number of members that must be caught up for the cluster to serve requests.</param>
internal sealed record ClusterHealth(
    bool IsVolatile, int Members, int Needed, IReadOnlyList<NodeShare> Nodes)
{
    /// <summary>Builds the snapshot from the state file's settings and the nodes' statuses.</summary>
    /// <param name="elements">The number of data elements (k) of the erasure code.</param>
    /// <param name="isVolatile">True if the durability level is memory.</param>
    /// <param name="statuses">The status of each node, or null for a node that does not respond.</param>
    public static ClusterHealth Of(
        SystemDescription system, int elements, bool isVolatile,
        IReadOnlyList<NodeStatus?> statuses, Func<int, bool> isAlive,
        Func<int, bool> isRemoved)
    {
        NodeShare[] nodes =
        [
            .. statuses.Select((status, node) =>
                isRemoved(node) ? NodeShare.Removed
                : status is not null ? ShareOf(system, status)
                : isAlive(node) ? NodeShare.Silent
                : isVolatile ? NodeShare.Empty : NodeShare.Stored),
        ];
        var members = MembersIn(system, statuses);
        members = members > 0 ? members : nodes.Count(n => n != NodeShare.Removed);
        return new ClusterHealth(isVolatile, members, members - system.Survives(members, elements), nodes);
    }

    /// <summary>Returns true if the node votes and has all the data it acknowledged.</summary>
    public static bool Holds(NodeShare share) => share is NodeShare.Whole or NodeShare.Votes;

    /// <summary>
    /// Returns true if the node is recovering or unresponsive, so its data may be available again soon.
    /// </summary>
    public static bool MayHoldSoon(NodeShare share) => share is NodeShare.Recovering or NodeShare.Silent;

    /// <summary>Counts the other nodes whose state matches the predicate.</summary>
    public int Others(int node, Func<NodeShare, bool> are) =>
        Nodes.Where((s, i) => i != node && are(s)).Count();

    private static NodeShare ShareOf(SystemDescription system, NodeStatus status)
    {
        if (status.IsRemoved)
        {
            return NodeShare.Removed;
        }

        if (system.BuiltIn is { } builtIn && !builtIn.Votes(status))
        {
            return NodeShare.Recovering;
        }

        return status.IsCaughtUp ? NodeShare.Whole : NodeShare.Votes;
    }

    /// <summary>
    /// Returns the member count according to the leader or, without a leader, the node with the highest applied index.
    /// Returns 0 if the count is unknown.
    /// </summary>
    private static int MembersIn(
        SystemDescription system, IReadOnlyList<NodeStatus?> statuses)
    {
        var status = NodeStatus.Leader(statuses) is { } leader
            ? statuses[leader]
            : statuses.MaxBy(s => s?.AppliedIndex ?? -1);
        return status is null ? 0 : system.BuiltIn?.MembersIn(status) ?? 0;
    }
}
