using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// What a checker over a whole cluster is told. Each method throws <see cref="SimulationViolation"/> when
/// something must not be; ids are those of docs/design/invariants.md.
/// </summary>
internal interface IClusterChecks
{
    /// <summary>
    /// What was known of a node's disk no longer counts; all that its log holds follows, from this record on:
    /// those before it were released.
    /// </summary>
    void Forget(int node, ulong firstSequence);

    /// <summary>A record on a node's disk is durable at the level of the run.</summary>
    void Durable(int node, byte type, ReadOnlyMemory<byte> payload);

    /// <summary>A node's log may drop the records up to this one.</summary>
    void Released(int node, ulong upTo)
    {
        // Where nothing is checked here, the next recovery shows what is missing.
    }

    /// <summary>A node's disk was replaced by an empty one.</summary>
    void Wiped(int node)
    {
        // Only clusters whose nodes recover from each other survive it.
    }

    /// <summary>A node has taken back its log.</summary>
    void Recovered(SimNode node);

    /// <summary>
    /// A node has handled a batch of inputs, and not yet put out anything. Raft may drop entries after that.
    /// </summary>
    void Batch(SimNode node);

    /// <summary>A client has a definite answer.</summary>
    void Completed(KvKind kind, int key, ulong identity, EccVersion version);

    /// <summary>Whether enough nodes remember after this node, or all, lost memory or disk.</summary>
    bool SurvivesLoss(int node, bool all, bool ofDisk);

    /// <summary>Whether the nodes would then found another, empty cluster, and could not know it.</summary>
    bool StartsAnew(int node, bool all) => false;

    /// <summary>Too few nodes know that the cluster is founded: all must start again.</summary>
    bool IsUnborn() => false;

    /// <summary>After everything healed: whether the cluster is LOST, and has reason to be.</summary>
    bool IsLost();

    bool IsMember(int node) => true;

    /// <summary>Whether all nodes agree and none has anything to do.</summary>
    bool IsAtRest();

    /// <summary>Compares the nodes once they are at rest.</summary>
    void AtRest();

    string Describe();

    /// <summary>The simulation has ended: stores go back to its memory.</summary>
    void GiveBack();

    /// <summary>Adds to the counts of rare things.</summary>
    void Collect();
}
