namespace Testbed.Simulator;

/// <content>Simulated operator actions.</content>
internal static partial class SimFaultKinds
{
    /// <summary>Adds a node as a learner and promotes it once it has caught up.</summary>
    public static SimFaultKind MemberAdd { get; } = new()
    {
        Suits = shape => shape.Operates,
        Meets = acting => acting.AnyFrom(
            (int)acting.Random.Below(acting.Cluster.Shape.Nodes), node => !IsMember(acting, node)),
        Act = MemberOperator.Ask,
        Again = MemberOperator.Ask,
    };

    public static SimFaultKind MemberRemove { get; } = new()
    {
        Suits = shape => shape.Operates,
        Act = MemberOperator.Ask,
        Again = MemberOperator.Ask,

        // As in real clusters, a removal from a fault plan is healed by adding the node back. The fault stays active so
        // that the operator keeps sending those requests.
        CanEnd = acting =>
        {
            acting.Returns = acting.Fault.IsPlanned;
            return !acting.Returns;
        },
    };

    /// <summary>Transfers leadership to a node.</summary>
    public static SimFaultKind LeaderTransfer { get; } = new()
    {
        Suits = shape => shape.Operates,
        Meets = acting =>
        {
            var met = acting.NodeOf(acting.Fault.Target);
            return acting.Fault.IsPlanned && acting.Cluster.Nodes[met].Leads
                ? acting.AnyFrom((met + 1) % acting.Cluster.Shape.Nodes, node => IsMember(acting, node))
                : met;
        },
        Act = MemberOperator.Ask,
        Again = MemberOperator.Ask,
    };

    /// <summary>Restarts or replaces all members one at a time. Generated independently of other faults.</summary>
    public static SimFaultKind RollingRestart { get; } = new()
    {
        Act = acting =>
        {
            acting.Restarts = new RollingRestart(acting.Cluster, acting.Fault, acting.Random);
            GoOn(acting);
        },
        Again = GoOn,
        Undo = acting => acting.Restarts!.End(),
    };

    private static bool IsMember(ActingFault acting, int node) => acting.Cluster.Checks.IsMember(node);

    private static void GoOn(ActingFault acting)
    {
        if (acting.Active && acting.Restarts!.GoOn() is { } after)
        {
            acting.CallAgain(after);
        }
    }
}
