using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// The callbacks of a cluster-wide invariant checker. Each method throws <see cref="SimulationViolation"/> if an
/// invariant is violated. The invariant IDs are defined in docs/design/invariants.md.
/// </summary>
internal interface IClusterChecks
{
    /// <summary>
    /// Resets the checker's view of a node's disk before recovery. The log's records are then reported again, starting
    /// at <c>firstSequence</c>. Earlier records have been removed by log compaction.
    /// </summary>
    void Forget(int node, ulong firstSequence);

    /// <summary>Called when a record on a node's disk becomes durable at the run's durability level.</summary>
    void Durable(int node, byte type, ReadOnlyMemory<byte> payload);

    /// <summary>Called when a node allows its log to drop the records up to the given sequence number.</summary>
    void Released(int node, ulong upTo)
    {
        // By default nothing is checked here. The next recovery reveals any missing records.
    }

    /// <summary>Called when a node's disk is replaced with an empty one.</summary>
    void Wiped(int node)
    {
        // Relevant only to clusters whose nodes can rebuild their state from peers.
    }

    /// <summary>Called after a node has replayed its log.</summary>
    void Recovered(SimNode node);

    /// <summary>
    /// Called after a node has processed a batch of inputs and before it sends any output. Raft may discard log entries
    /// after that point.
    /// </summary>
    void Batch(SimNode node);

    /// <summary>Called when a client operation completes successfully.</summary>
    void Completed(KvKind kind, int key, ulong identity, EccVersion version);

    /// <summary>
    /// Returns true if the cluster can survive the given node (or every node, if <c>all</c> is set) losing its
    /// in-memory state or its disk.
    /// </summary>
    bool SurvivesLoss(int node, bool all, bool ofDisk);

    /// <summary>
    /// Returns true if losing the state of the given node (or of all nodes) would erase every trace of the cluster, so
    /// that the nodes would bootstrap a new, empty one.
    /// </summary>
    bool StartsAnew(int node, bool all) => false;

    /// <summary>
    /// Returns true if the bootstrap is stuck because too few nodes completed it. All nodes must then be restarted.
    /// </summary>
    bool IsUnborn() => false;

    /// <summary>
    /// Returns true if the cluster reports the LOST state and the injected faults justify that. Called after all faults
    /// are healed.
    /// </summary>
    bool IsLost();

    bool IsMember(int node) => true;

    /// <summary>Returns true if all nodes agree and are idle.</summary>
    bool IsAtRest();

    /// <summary>Compares the nodes' states once the cluster is quiescent.</summary>
    void AtRest();

    string Describe();

    /// <summary>Returns the checker's stores to the pool at the end of the simulation.</summary>
    void GiveBack();

    /// <summary>Adds the cluster's statistics to the coverage counters.</summary>
    void Collect();
}
