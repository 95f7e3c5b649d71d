using System.Globalization;
using Testbed.Harness.Clusters;

namespace Testbed.Harness.Kept;

internal enum Step
{
    /// <summary>Ends its process and leaves it down.</summary>
    End,

    /// <summary>Ends its process and starts it again.</summary>
    Restart,

    /// <summary>Ends it, removes its data, and starts it as a new member.</summary>
    Replace,

    /// <summary>Takes it out of the cluster.</summary>
    Remove,
}

internal enum Ruling
{
    /// <summary>Nothing is lost.</summary>
    Allowed,

    /// <summary>One too many now; not once nodes that are about to have caught up do.</summary>
    TooEarly,

    /// <summary>One too many.</summary>
    Refused,
}

/// <summary>
/// The one rule of which steps an operator may take: none that loses data, and none after which too few nodes
/// have caught up to give it to a new member. An outage alone is allowed, for that is what a chaos tool is
/// for; the text says so then. Pure.
/// </summary>
internal static class StepRule
{
    /// <summary>The ruling, and one clause that says why; empty when there is nothing to say.</summary>
    public static (Ruling Ruling, string Why) Judge(ClusterPicture picture, Step step, int node)
    {
        var share = picture.Nodes[node];
        var holding = picture.Others(node, ClusterPicture.Holds);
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

            // Whoever holds nothing loses nothing; nor does a cluster that has lost its data before.
            if (share is NodeShare.Recovering or NodeShare.Empty
                || holding + 1 + picture.Others(node, ClusterPicture.MayHoldSoon) < needed)
            {
                return (Ruling.Allowed, "");
            }
        }

        return (holding + picture.Others(node, ClusterPicture.MayHoldSoon) >= needed
            ? Ruling.TooEarly : Ruling.Refused, why);
    }

    /// <summary>
    /// True when a node that runs can get its whole share: enough others hold theirs, or it has its own log
    /// and enough others run.
    /// </summary>
    public static bool CanBecomeWhole(ClusterPicture picture, int node)
    {
        // One that does not answer at this moment may well hold its share.
        static bool MayHold(NodeShare share) => ClusterPicture.Holds(share) || share == NodeShare.Silent;
        return picture.Others(node, MayHold) + (MayHold(picture.Nodes[node]) ? 1 : 0) >= picture.Needed;
    }

    public static string Missing(ClusterPicture picture, int node) =>
        Why(picture, picture.Needed, picture.Others(node, ClusterPicture.Holds), node);

    /// <summary>
    /// A cluster that a voter leaves needs a majority of those that are left; where none is left, the node
    /// itself refuses to go and says why.
    /// </summary>
    private static int NeededAfter(ClusterPicture picture, Step step, NodeShare share)
    {
        var left = picture.Members - 1;
        return step == Step.Remove && share != NodeShare.Removed ? left - ((left - 1) / 2) : picture.Needed;
    }

    private static string Why(ClusterPicture picture, int needed, int holding, int node) => string.Create(
        CultureInfo.InvariantCulture,
        $"{holding} other node{(holding == 1 ? " has" : "s have")} caught up, {needed} are needed")
        + Exceptions(picture, node);

    /// <summary>
    /// The nodes that are the reason, such as <c> (n1 is down, n2 gets its share again)</c>.
    /// </summary>
    private static string Exceptions(ClusterPicture picture, int node)
    {
        var others = picture.Nodes.Index()
            .Where(n => n.Index != node && !ClusterPicture.Holds(n.Item) && n.Item != NodeShare.Removed)
            .Select(n => string.Create(CultureInfo.InvariantCulture, $"n{n.Index} ") + n.Item switch
            {
                NodeShare.Recovering => "has not caught up",
                NodeShare.Silent => "does not answer",
                _ => "is down",
            }).ToList();
        return others.Count == 0 ? "" : $" ({string.Join(", ", others)})";
    }
}
