using Testbed.Faults;

namespace Testbed.Simulator;

/// <summary>
/// Kills each newly elected leader after a random delay. The delays span several orders of magnitude, so leaders die
/// before, while and after their first entries are replicated.
/// </summary>
internal static class LeaderHunter
{
    public static void Elected(ActingFault acting)
    {
        if (acting.Random.OneIn(3))
        {
            Mute(acting);
        }

        acting.CallAgain(acting.Random.AnyScale(100, 10));
    }

    /// <summary>
    /// Kills the leader and schedules its restart after a random delay. Sometimes its outgoing traffic is blocked
    /// first, so that it dies with unreplicated entries.
    /// </summary>
    public static void Kill(ActingFault acting)
    {
        var cluster = acting.Cluster;
        var isMuted = acting.IsBlocking;
        var node = cluster.Nodes[isMuted ? acting.Node : acting.NodeOf(FaultTarget.Leader)];
        if (!acting.Active || !(node.Leads || isMuted))
        {
            return;
        }

        if (!isMuted && acting.Random.OneIn(3))
        {
            Mute(acting);
            acting.CallAgain(acting.Random.AnyScale(100, 10));
            return;
        }

        if (!cluster.MayForget(SimFaultKinds.Kill, node.Index))
        {
            cluster.Note("spared_memories");
            acting.Unblock();
            return;
        }

        cluster.Note("hunted_leaders");
        node.Die(power: cluster.Shape.Fsync && acting.Random.OneIn(2));
        node.PlanBoot(cluster.Now + acting.Random.AnyScale(1_000, 9));
        acting.Unblock();
    }

    // Blocks the leader's traffic to the other nodes. If it was just elected, none of its entries reach them.
    private static void Mute(ActingFault acting)
    {
        if (!acting.IsBlocking)
        {
            acting.Node = acting.NodeOf(FaultTarget.Leader);
            acting.Block();
        }
    }
}
