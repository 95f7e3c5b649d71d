using System.Globalization;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Runs.Persistent;

internal enum Step
{
    /// <summary>Stops the node and leaves it down.</summary>
    End,

    /// <summary>Stops the node and starts it again.</summary>
    Restart,

    /// <summary>Stops the node, deletes its data, and starts it as a new member.</summary>
    Replace,

    /// <summary>Removes the node from the cluster.</summary>
    Remove,
}

internal enum Ruling
{
    /// <summary>The action is safe and loses no data.</summary>
    Allowed,

    /// <summary>The action is unsafe now, but will be safe once the recovering nodes have caught up.</summary>
    TooEarly,

    /// <summary>The action would leave too few nodes that hold the data.</summary>
    Refused,
}

/// <summary>
/// Decides whether it is safe to stop, restart, replace or remove a node. The action must not lose data, or leave too
/// few caught-up nodes to rebuild a new member. An outage without data loss is allowed with a warning, since causing
/// outages is the purpose of a chaos tool. Has no side effects.
/// </summary>
internal static class StepRule
{
    /// <summary>Returns whether the action is allowed, and an explanation, which may be empty.</summary>
    public static (Ruling Ruling, string Why) Judge(ClusterHealth picture, Step step, int node)
    {
        var share = picture.Nodes[node];
        var holding = picture.Others(node, ClusterHealth.Holds);
        var needed = NeededAfter(picture, step, share);
        var why = Why(picture, needed, holding, node);
        if (holding >= needed || share == NodeShare.Removed)
        {
            return (Ruling.Allowed, "");
        }

        if (step is Step.End or Step.Restart)
        {
            if (!picture.IsVolatile)
            {
                return (Ruling.Allowed, step == Step.End ? "this causes an outage, but no data loss: " + why : "");
            }

            // Nothing is lost if the node holds no data, or if the cluster has already lost its data.
            if (share is NodeShare.Recovering or NodeShare.Empty
                || holding + 1 + picture.Others(node, ClusterHealth.MayHoldSoon) < needed)
            {
                return (Ruling.Allowed, "");
            }
        }

        return (holding + picture.Others(node, ClusterHealth.MayHoldSoon) >= needed
            ? Ruling.TooEarly : Ruling.Refused, why);
    }

    /// <summary>
    /// Returns true if a running node can catch up: either enough other nodes hold their data, or the node has its own
    /// log and enough others are running.
    /// </summary>
    public static bool CanBecomeWhole(ClusterHealth picture, int node)
    {
        // A node that is not responding right now may still hold its data.
        static bool MayHold(NodeShare share) => ClusterHealth.Holds(share) || share == NodeShare.Silent;
        return picture.Others(node, MayHold) + (MayHold(picture.Nodes[node]) ? 1 : 0) >= picture.Needed;
    }

    public static string Missing(ClusterHealth picture, int node) =>
        Why(picture, picture.Needed, picture.Others(node, ClusterHealth.Holds), node);

    /// <summary>
    /// Returns the number of up-to-date nodes that must remain after the action. Removing a voter requires a majority
    /// of the remaining voters. Removing the last voter is rejected by the node itself.
    /// </summary>
    private static int NeededAfter(ClusterHealth picture, Step step, NodeShare share)
    {
        var left = picture.Members - 1;
        return step == Step.Remove && share != NodeShare.Removed ? left - ((left - 1) / 2) : picture.Needed;
    }

    private static string Why(ClusterHealth picture, int needed, int holding, int node) => string.Create(
        CultureInfo.InvariantCulture,
        $"{holding} other node{(holding == 1 ? " has" : "s have")} caught up, {needed} are needed")
        + Exceptions(picture, node);

    /// <summary>
    /// Lists the other nodes that are unavailable, for example <c> (n1 is down, n2 has not caught up)</c>.
    /// </summary>
    private static string Exceptions(ClusterHealth picture, int node)
    {
        var others = picture.Nodes.Index()
            .Where(n => n.Index != node && !ClusterHealth.Holds(n.Item) && n.Item != NodeShare.Removed)
            .Select(n => string.Create(CultureInfo.InvariantCulture, $"n{n.Index} ") + n.Item switch
            {
                NodeShare.Recovering => "has not caught up",
                NodeShare.Silent => "does not answer",
                _ => "is down",
            }).ToList();
        return others.Count == 0 ? "" : $" ({string.Join(", ", others)})";
    }
}
