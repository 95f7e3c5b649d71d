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
            ? (KvStatus.Rejected, $"nodes are n0 to n{Limits.Nodes - 1}")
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
                return (KvStatus.Rejected, $"{node} is a member");
            case RaftAdminKind.AddLearner:
                return Change(default, Note(node, mayJoin: true, request.Payload),
                    $"{node} becomes a learner as soon as its process asks");
            case RaftAdminKind.Promote when isVoter:
                return (KvStatus.Ok, $"{node} votes");
            case RaftAdminKind.Promote when !isMember:
                return (KvStatus.Rejected, $"{node} is no learner");
            case RaftAdminKind.Promote when !raft.Changes.HasCaughtUp(member):
                return (KvStatus.Busy, $"{node} has not caught up yet");
            case RaftAdminKind.Promote:
                return Change(
                    new[] { new MemberChange(MemberChangeKind.Voter, member) }, null, $"{node} is to vote");
            case RaftAdminKind.Remove when !isMember && !raft.Book.MayJoin(node):
                return (KvStatus.Ok, $"{node} is no member");
            case RaftAdminKind.Remove when isVoter && raft.Roster.Configuration.Incoming.Count == 1:
                return (KvStatus.Rejected, $"{node} is the last voter");
            case RaftAdminKind.Remove:
                return Change(
                    Array.ConvertAll(lives, life => new MemberChange(MemberChangeKind.Remove, life)),
                    Note(node, mayJoin: false, default), $"{node} is to leave");
            case RaftAdminKind.Transfer when !isVoter:
                return (KvStatus.Rejected, $"{node} has no vote");
            case RaftAdminKind.Transfer:
                return TryTransfer(node)
                    ? (KvStatus.Ok, $"{node} is asked to lead")
                    : (KvStatus.Busy, $"{node} is not heard, or another transfer is under way");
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
            ? (KvStatus.Busy, "too few of the voters that would be left are heard")
            : raft.Changes.TryPropose(new MembershipEntry(change, note))
            ? (KvStatus.Ok, text)
            : (KvStatus.Busy, "another change of the members is under way");
    }

    /// <summary>
    /// Builds a node note that preserves the nonce, so that the process with the newest incarnation is not assigned a
    /// second one.
    /// </summary>
    private NodeNote Note(NodeId node, bool mayJoin, ReadOnlyMemory<byte> address) =>
        new(node, raft.Book.Nonce(node), mayJoin, address);
}
