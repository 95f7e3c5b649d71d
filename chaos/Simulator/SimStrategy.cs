using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// All that the simulator must know of a strategy. Nothing has a default, so that a new strategy answers each
/// question itself.
/// </summary>
internal abstract class SimStrategy
{
    private static readonly SimStrategy Raft = new SimulatedRaft();
    private static readonly SimStrategy Ecc = new SimulatedEcc();

    public abstract IReadOnlyList<string> PlantNames { get; }

    public abstract bool HasLeader { get; }

    public abstract bool HasCompareAndSet { get; }

    /// <summary>Clients run the protocol themselves, so that one that stalls leaves work half done.</summary>
    public abstract bool ClientsCoordinate { get; }

    /// <summary>
    /// A node that comes back empty joins as a new member. Only seeds that drew it take disks away then.
    /// </summary>
    public abstract bool ChangesMembers { get; }

    /// <summary>A cluster that is LOST can be reset, and must then serve again.</summary>
    public abstract bool CanReset { get; }

    public static SimStrategy Of(SimulatedStrategy strategy) => strategy switch
    {
        SimulatedStrategy.Raft => Raft,
        SimulatedStrategy.Ecc => Ecc,
        _ => throw new ArgumentException($"the simulator does not support strategy {strategy}"),
    };

    public abstract (int Nodes, int DataElements) DrawSize(SimRandom random);

    /// <summary>Draws what only this strategy has, and for some seeds a corner of its own.</summary>
    public abstract ClusterShape DrawCorner(ClusterShape shape, SimRandom random);

    public abstract string Describe(ClusterShape shape);

    public abstract INodeCore NewNode(ClusterShape shape, SimNode node, ulong nonce);

    public abstract IClientCore NewClient(ClusterShape shape, int client);

    public abstract IClusterChecks NewChecks(SimCluster cluster);
}
