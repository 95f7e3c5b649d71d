using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Simulates an operator who repeatedly sends a membership request to every node that believes it is the leader. It
/// avoids changes that would cost the cluster its quorum.
/// </summary>
internal static class MemberOperator
{
    /// <summary>Sends the request once and schedules the next attempt.</summary>
    public static void Ask(ActingFault acting)
    {
        var cluster = acting.Cluster;
        var handsOver = acting.Fault.IsPlanned && acting.Fault.Kind == SimFaultKinds.LeaderTransfer;
        if (!acting.Active || (handsOver && acting.Done && acting.Met.Leads))
        {
            return;
        }

        if (handsOver && !acting.Done && cluster.Nodes.Any(leader => leader.Leads))
        {
            // The transfer target depends on the current leader, so choose it only once there is one.
            (acting.Node, acting.Done) = (acting.Fault.Kind.Meets(acting), true);
        }

        acting.CallAgain(5_000 + acting.Random.Below(100_000));
        var (checks, node) = ((RaftChecks)cluster.Checks, acting.Node);
        acting.Left |= !checks.IsMember(node);
        var kind = acting is { Returns: true, Left: true } ? SimFaultKinds.MemberAdd : acting.Fault.Kind;
        var isStale = kind == SimFaultKinds.MemberAdd && checks.IsStale(node) && !acting.Done;
        if (isStale && cluster.MayForget(SimFaultKinds.Wipe, node))
        {
            // A removed incarnation cannot rejoin, so restart the node without its state.
            acting.Done = true;
            if (cluster.Shape.Volatile)
            {
                acting.Met.Die(power: false);
            }
            else
            {
                acting.Met.Wipe();
            }

            acting.Met.Boot();
        }
        else if (isStale && acting.Fault.IsPlanned)
        {
            // Do not add the node yet. Its process still has the old incarnation and would never catch up.
            return;
        }

        if (!IsNeeded(acting, checks, kind))
        {
            Send(cluster, node, RequestFor(kind, checks.IsLearner(node)));
        }
    }

    private static bool IsNeeded(ActingFault acting, RaftChecks checks, SimFaultKind kind)
    {
        var forgets = acting.Cluster.Shape.Volatile || acting.Cluster.Shape.Wipes;
        var node = acting.Node;
        return (forgets && kind == SimFaultKinds.MemberRemove
                && !checks.Survives(-1, false, checks.Removal(node)))
            || (forgets && checks.IsLearner(node) && !checks.Survives(-1, false, checks.Promotion(node)));
    }

    private static RaftAdminKind RequestFor(SimFaultKind kind, bool isLearner) =>
        kind == SimFaultKinds.MemberRemove ? RaftAdminKind.Remove
        : kind == SimFaultKinds.LeaderTransfer ? RaftAdminKind.Transfer
        : isLearner ? RaftAdminKind.Promote
        : RaftAdminKind.AddLearner;

    private static void Send(SimCluster cluster, int node, RaftAdminKind request)
    {
        foreach (var leader in cluster.Nodes)
        {
            if (leader.Leads)
            {
                cluster.Note($"operator_{request}", $"operator asks n{leader.Index} to {request} n{node}");
                leader.Operate(request, node);
            }
        }
    }
}
