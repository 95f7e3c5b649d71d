using System.Numerics;

namespace Testbed.Ecc;

/// <summary>
/// Which nodes a get asks. Alone it asks those with data elements. Gets that begin together ask the same
/// nodes, whatever elements these hold: all of them travel to each node in one frame, are answered in one and
/// end together, so that those which follow them begin together as well. If each asked nodes of its own, a
/// frame would end only some of them, and what follows would be spread over all nodes in ever smaller frames;
/// these cost more than decoding.
/// </summary>
internal sealed class ReadChoice(Rounds rounds)
{
    /// <summary>
    /// Larger values fill frames by themselves; then it is better that all nodes have something to send.
    /// </summary>
    private const int MaxSharedBytes = 4096;

    /// <summary>
    /// Nodes that the first get of this batch asked; 0: there was none, or it found too few.
    /// </summary>
    private uint _shared;
    private int _lastValueBytes;

    private EccCode Code => rounds.Code;

    private PeerHealth Health => rounds.Health;

    /// <summary>A batch of inputs begins: what it begins is apart from what began before.</summary>
    internal void BeginBatch() => _shared = 0;

    /// <summary>A get has found a value of that size; the next ones are expected to be like it.</summary>
    internal void Found(int valueBytes) => _lastValueBytes = valueBytes;

    /// <summary>The nodes to ask first.</summary>
    internal uint Of(OperationSlot slot)
    {
        var mayShare = slot.Kind == OperationKind.Get && _lastValueBytes <= MaxSharedBytes;
        if (mayShare && _shared != 0 && (_shared & ~Health.LiveVoters) == 0)
        {
            slot.SharesNodes = true;
            return _shared;
        }

        // A node that lacks its own element asks the others first.
        var avoid = slot.Kind == OperationKind.Fill ? 1u << rounds.Options.Self : 0;

        // In the order of element indices: data elements first.
        var chosen = Health.Choose(Code.Quorum, Code.NodeOf(0, slot.KeyHash), Code.AllNodes, avoid, 0);
        if (mayShare && BitOperations.PopCount(chosen) == Code.Quorum)
        {
            _shared = chosen;
        }

        return chosen;
    }

    /// <summary>
    /// True when a data element of the get's target could not be had. Where nodes are shared, parity alone
    /// does not show that.
    /// </summary>
    internal bool LacksData(OperationSlot slot)
    {
        for (var index = 0; index < slot.Target.Width; index++)
        {
            var node = Code.NodeOf(index, slot.KeyHash);
            var isExpected = ((slot.Targets | ~Health.LiveVoters) & (1u << node)) != 0;
            if (isExpected && slot.Elements[node].Version != slot.Target)
            {
                return true;
            }
        }

        return false;
    }
}
