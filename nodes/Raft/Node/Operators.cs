using System.Text;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Handles operator requests: membership changes and leadership transfers.</summary>
internal sealed class Operators(RaftProtocol raft, ClientReads reads, Replies replies)
{
    /// <summary>Executes a request if this node is the leader, and replies with a human-readable message.</summary>
    public void Take(Endpoint from, in RaftMessage request, ICoreOutput output)
    {
        if (raft.Role != RaftRole.Leader)
        {
            replies.Answer(from, request.Question, KvStatus.NotLeader, output);
            return;
        }

        var (status, text) = request.Node >= Limits.Nodes
            ? (KvStatus.Rejected, $"the node id must be between n0 and n{Limits.Nodes - 1}")
            : Carry(request, new NodeId((byte)request.Node));
        var reply = KvReply.Plain(request.Question, status, replies.LeaderHint)
            with { Value = Encoding.UTF8.GetBytes(text) };
        output.End(reply.Write(output.Begin(from, reply.MaxBytes)));
    }

    /// <summary>
    /// Executes a request. Ok means that the change was proposed; <c>Report</c> shows when it takes effect. Busy means
    /// that it cannot start yet, for example because another change is in progress.
    /// </summary>
    private (KvStatus Status, string Text) Carry(in RaftMessage request, NodeId node)
    {
        // An earlier incarnation of the node may still be a member, and even a voter.
        var lives = raft.Roster.Members.ToArray().Where(life => life != MemberId.None && life.Node == node).ToArray();
        var (member, isMember) = (lives.DefaultIfEmpty().Max(), lives.Length > 0);
        var isVoter = raft.Roster.VoterOn(node) >= 0;
        switch (request.Order)
        {
            case RaftAdminKind.AddLearner when isMember:
                return (KvStatus.Rejected, $"{node} is already a member");
            case RaftAdminKind.AddLearner:
                return Change(default, Note(node, mayJoin: true, request.Payload),
                    $"{node} will become a learner when it asks to join");
            case RaftAdminKind.Promote when isVoter:
                return (KvStatus.Ok, $"{node} is already a voter");
            case RaftAdminKind.Promote when !isMember:
                return (KvStatus.Rejected, $"{node} is not a learner");
            case RaftAdminKind.Promote when !raft.Changes.HasCaughtUp(member):
                return (KvStatus.Busy, $"{node} has not caught up yet");
            case RaftAdminKind.Promote:
                return Change(
                    new[] { new MemberChange(MemberChangeKind.Voter, member) }, null, $"promoting {node} to voter");
            case RaftAdminKind.Remove when !isMember && !raft.Book.MayJoin(node):
                return (KvStatus.Ok, $"{node} is not a member");
            case RaftAdminKind.Remove when isVoter && raft.Roster.Configuration.Incoming.Count == 1:
                return (KvStatus.Rejected, $"{node} is the last voter");
            case RaftAdminKind.Remove:
                return Change(
                    Array.ConvertAll(lives, life => new MemberChange(MemberChangeKind.Remove, life)),
                    Note(node, mayJoin: false, default), $"removing {node}");
            case RaftAdminKind.Transfer when !isVoter:
                return (KvStatus.Rejected, $"{node} is not a voter");
            case RaftAdminKind.Transfer:
                return TryTransfer(node)
                    ? (KvStatus.Ok, $"transferring leadership to {node}")
                    : (KvStatus.Busy, $"{node} is not responding, or another transfer is in progress");
            default:
                return (KvStatus.Rejected, "unknown request");
        }
    }

    /// <summary>
    /// Starts a leadership transfer. Votes for the successor ignore the read lease, so the lease must end before the
    /// successor is told to campaign.
    /// </summary>
    private bool TryTransfer(NodeId node)
    {
        var begun = raft.Transfer.TryBegin(node);
        if (begun && raft.Transfer.IsUnderWay)
        {
            reads.EndLease();
        }

        return begun;
    }

    private (KvStatus Status, string Text) Change(
        ReadOnlyMemory<MemberChange> changes, NodeNote? note, string text)
    {
        var change = new ConfigurationChange(Transition.Automatic, changes);
        return !changes.IsEmpty && !raft.Changes.WouldDecide(change)
            ? (KvStatus.Busy, "the change would leave too few reachable voters for a quorum")
            : raft.Changes.TryPropose(new MembershipEntry(change, note))
            ? (KvStatus.Ok, text)
            : (KvStatus.Busy, "another membership change is in progress");
    }

    /// <summary>
    /// Builds a metadata update for a node. The nonce is preserved so that the node's current process is not assigned a
    /// second incarnation.
    /// </summary>
    private NodeNote Note(NodeId node, bool mayJoin, ReadOnlyMemory<byte> address) =>
        new(node, raft.Book.Nonce(node), mayJoin, address);
}
