namespace Testbed.Simulator;

/// <content>Disk faults.</content>
internal static partial class SimFaultKinds
{
    public static SimFaultKind SlowDisk { get; } = new()
    {
        Suits = HasDisks,
        Act = acting => acting.Met.Disk.Slowness = 10 + (int)(acting.Fault.Detail % 200),
        Undo = acting => acting.Met.Disk.Slowness = 1,
    };

    /// <summary>Makes a node's disk syncs fail, which causes the process to exit.</summary>
    public static SimFaultKind SyncError { get; } = new()
    {
        Suits = HasDisks,
        Takes = One,
        Act = acting => acting.Met.Disk.FailSyncs = true,
        Undo = acting => acting.Met.Disk.FailSyncs = false,
    };

    /// <summary>Makes a node's disk writes fail, which causes the process to exit.</summary>
    public static SimFaultKind DiskFull { get; } = new()
    {
        Suits = HasDisks,
        Takes = One,
        Act = acting => acting.Met.Disk.SetFull(true),
        Undo = acting => acting.Met.Disk.SetFull(false),
    };

    /// <summary>Flips a bit in durable data while the node is down. The node must refuse to start.</summary>
    public static SimFaultKind Corruption { get; } = new()
    {
        Suits = HasDisks,
        Takes = One,
        Forgets = shape => shape.Volatile,
        Act = acting =>
        {
            acting.Met.Die(power: false);
            acting.Done = acting.Met.Disk.Corrupt();
            BootOnDamage(acting.Met);
        },
        Undo = Restore,
    };

    /// <summary>
    /// Removes a log's tail, one segment or all segments after a stop or kill. The node must refuse to start. The log
    /// is then restored, or discarded if the cluster can tolerate that. Generated independently of other faults.
    /// </summary>
    public static SimFaultKind ShortLog { get; } = new()
    {
        Act = acting =>
        {
            var (node, cluster) = (acting.Met, acting.Cluster);
            if (!node.Alive)
            {
                // Skip a node that is down. A power loss may have erased the marker that records its log's durable
                // length, and then it could not detect the truncation.
                return;
            }

            if (acting.Random.OneIn(2))
            {
                node.Stop();
            }

            node.Die(power: false);
            if (node.Disk.Shorten(acting.Random) is { } way)
            {
                acting.Done = true;
                cluster.Note("log_" + way, $"the log of n{node.Index} is damaged: {way}");
            }

            BootOnDamage(node);
            if (acting.Done && Wipe!.Suits(cluster.Shape) && !acting.Random.OneIn(3)
                && cluster.MayForget(Wipe, node.Index))
            {
                cluster.Note("logs_put_aside", $"n{node.Index} sets its damaged log aside");
                node.Wipe();
                node.Boot();
            }
        },
        Undo = Restore,
    };

    private static bool HasDisks(ClusterShape shape) => !shape.Volatile;

    private static void BootOnDamage(SimNode node)
    {
        node.Boot();
        if (node.Disk.IsCorrupt && node.Alive)
        {
            throw new SimulationViolation($"n{node.Index} started although a durable part of its log is damaged");
        }
    }

    private static void Restore(ActingFault acting)
    {
        if (acting.Done)
        {
            acting.Met.Disk.Restore();
            acting.Met.Boot();
        }
    }
}
