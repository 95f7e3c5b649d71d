using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Tracks when the leader last heard from each member, and which outgoing connections are down.</summary>
internal sealed class Contacts(RaftOptions options, ProtocolTime time, MemberTracker members)
{
    /// <summary>The time of the last contact with each member, indexed by slot. Used for check-quorum.</summary>
    private readonly long[] _heardMicros = new long[PeerSet.Slots];

    /// <summary>A bit set of the nodes whose connection broke and has not been restored.</summary>
    private uint _cutOff;

    /// <summary>
    /// Sets a member's last contact time to now. Called when a message arrives, or to give the member a grace period.
    /// </summary>
    public void Heard(int slot) => _heardMicros[slot] = time.Now;

    /// <summary>Returns true if the member has responded within the minimum election timeout.</summary>
    public bool IsHeard(int slot) => time.Now - _heardMicros[slot] <= options.ElectionTimeoutMicros;

    /// <summary>Returns true if this node and the recently active voters form a quorum.</summary>
    public bool HearsQuorum(in Configuration configuration)
    {
        var heard = default(PeerSet);
        foreach (var slot in configuration.Voters)
        {
            heard |= slot == members.Self || IsHeard(slot) ? PeerSet.Of(slot) : default;
        }

        return configuration.Quorum.Result(heard, ~heard) == VoteResult.Won;
    }

    /// <summary>Returns true if the connection to the member's node is down.</summary>
    public bool IsCutOff(int slot) => IsCutOff(members.Roster[slot].Node);

    /// <summary>Returns true if the connection to the node is down.</summary>
    public bool IsCutOff(NodeId node) => (_cutOff >> node.Index & 1) != 0;

    public void LinkUp(int peer) => _cutOff &= ~(1u << peer);

    public void LinkDown(int peer) => _cutOff |= 1u << peer;

    /// <summary>
    /// Shifts all contact times forward, so that a pause of this process does not count as silence of its peers.
    /// </summary>
    public void DiscountStall(long micros)
    {
        foreach (ref var heard in _heardMicros.AsSpan())
        {
            heard += micros;
        }
    }
}
