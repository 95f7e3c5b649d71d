using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Transfers leadership to another voter (thesis, 3.10). The leader accepts no writes during a transfer.
/// </summary>
internal sealed class LeaderTransfer(
    RaftOptions options, ProtocolTime time, MemberTracker members, ReplicaLog log, Election election,
    Contacts contacts, Mail mail)
{
    /// <summary>
    /// The slot of the member that is to become leader, or <c>None</c> if no transfer is in progress.
    /// </summary>
    private int _to = RaftProtocol.None;
    private long _deadline;
    private bool _isAsked;

    /// <summary>True while a transfer is in progress.</summary>
    public bool IsUnderWay => election.Leads && _to != RaftProtocol.None;

    /// <summary>
    /// Starts a transfer to a node. Returns false if the node is not a responsive voter or another transfer is in
    /// progress. Returns true and does nothing if the node is already the leader.
    /// </summary>
    public bool TryBegin(NodeId node)
    {
        var slot = members.Roster.VoterOn(node);
        if (!election.Leads || slot < 0 || slot == members.Self || IsUnderWay || !contacts.IsHeard(slot))
        {
            return election.Leads && slot >= 0 && slot == members.Self;
        }

        (_to, _isAsked) = (slot, false);
        _deadline = time.Now + options.ElectionTimeoutMicros;
        Continue(slot);
        return true;
    }

    /// <summary>
    /// Sends TimeoutNow once the successor has our entire log. The resulting election ignores our lease.
    /// </summary>
    public void Continue(int slot)
    {
        if (slot == _to && !_isAsked && members[slot].Match == log.Entries.LastIndex)
        {
            _isAsked = true;
            mail.SendToSlot(
                slot, new RaftMessage { Kind = RaftMessageKind.TimeoutNow, Term = election.Term });
        }
    }

    /// <summary>Aborts a transfer that has not succeeded within an election timeout.</summary>
    public void Tick()
    {
        if (_to != RaftProtocol.None && time.Now >= _deadline)
        {
            GiveUp();
        }
    }

    /// <summary>Aborts the transfer if the successor is no longer a voter.</summary>
    public void MembersChanged()
    {
        if (_to != RaftProtocol.None && !members.Roster.Configuration.Voters.Contains(_to))
        {
            GiveUp();
        }
    }

    public void GiveUp() => _to = RaftProtocol.None;
}
