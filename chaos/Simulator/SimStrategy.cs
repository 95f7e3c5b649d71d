using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// Adapts a replication strategy to the simulator. All members are abstract, so that a new strategy must define each
/// one explicitly.
/// </summary>
internal abstract class SimStrategy
{
    private static readonly SimStrategy Raft = new SimulatedRaft();
    private static readonly SimStrategy Ecc = new SimulatedEcc();

    public abstract IReadOnlyList<string> PlantNames { get; }

    public abstract bool HasLeader { get; }

    public abstract bool HasCompareAndSet { get; }

    /// <summary>True if clients coordinate the protocol, so a stalled client leaves operations half done.</summary>
    public abstract bool ClientsCoordinate { get; }

    /// <summary>
    /// True if a node that restarts empty joins as a new member. Disks are then wiped only if the seed enables it.
    /// </summary>
    public abstract bool ChangesMembers { get; }

    /// <summary>True if a LOST cluster can be reset, after which it must serve requests again.</summary>
    public abstract bool CanReset { get; }

    public static SimStrategy Of(SimulatedStrategy strategy) => strategy switch
    {
        SimulatedStrategy.Raft => Raft,
        SimulatedStrategy.Ecc => Ecc,
        _ => throw new ArgumentException($"the simulator does not support strategy {strategy}"),
    };

    public abstract (int Nodes, int DataElements) DrawSize(SimRandom random);

    /// <summary>
    /// Chooses the strategy-specific settings and, for some seeds, a configuration that targets a corner case.
    /// </summary>
    public abstract ClusterShape DrawCorner(ClusterShape shape, SimRandom random);

    public abstract string Describe(ClusterShape shape);

    public abstract INodeCore NewNode(ClusterShape shape, SimNode node, ulong nonce);

    public abstract IClientCore NewClient(ClusterShape shape, int client);

    public abstract IClusterChecks NewChecks(SimCluster cluster);
}
