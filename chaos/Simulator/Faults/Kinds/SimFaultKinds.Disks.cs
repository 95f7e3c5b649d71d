namespace Testbed.Simulator;

/// <content>What happens to disks.</content>
internal static partial class SimFaultKinds
{
    public static SimFaultKind SlowDisk { get; } = new()
    {
        Suits = HasDisks,
        Act = acting => acting.Met.Disk.Slowness = 10 + (int)(acting.Fault.Detail % 200),
        Undo = acting => acting.Met.Disk.Slowness = 1,
    };

    /// <summary>Syncs of a node's disk fail: the process ends.</summary>
    public static SimFaultKind SyncError { get; } = new()
    {
        Suits = HasDisks,
        Takes = One,
        Act = acting => acting.Met.Disk.FailSyncs = true,
        Undo = acting => acting.Met.Disk.FailSyncs = false,
    };

    /// <summary>Writes of a node's disk fail: the process ends.</summary>
    public static SimFaultKind DiskFull { get; } = new()
    {
        Suits = HasDisks,
        Takes = One,
        Act = acting => acting.Met.Disk.SetFull(true),
        Undo = acting => acting.Met.Disk.SetFull(false),
    };

    /// <summary>A durable bit flips while the node is down: it must refuse to start.</summary>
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
    /// A log loses its end, a segment or all of them after a stop or a kill: the node must refuse it. Then
    /// the log is restored, or put aside where the cluster can do without it. Drawn apart from all others.
    /// </summary>
    public static SimFaultKind ShortLog { get; } = new()
    {
        Act = acting =>
        {
            var (node, cluster) = (acting.Met, acting.Cluster);
            if (!node.Alive)
            {
                // A power failure may have taken its last marks.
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
