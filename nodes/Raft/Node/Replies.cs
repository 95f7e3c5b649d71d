using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Sends status-only replies to clients and counts the rejections.</summary>
internal sealed class Replies(RaftProtocol raft)
{
    /// <summary>The leader's index, which every reply includes so that clients can redirect.</summary>
    public byte LeaderHint => raft.Leader == RaftProtocol.None ? KvReply.NoLeader : (byte)raft.Leader;

    /// <summary>The number of requests rejected because this node is not the leader.</summary>
    public long NotLeader { get; private set; }

    /// <summary>The number of requests rejected for lack of capacity.</summary>
    public long Busy { get; private set; }

    /// <summary>The number of writes whose outcome this node could not determine.</summary>
    public long Unknown { get; private set; }

    public void Answer(Endpoint to, ulong correlationId, KvStatus status, ICoreOutput output)
    {
        NotLeader += status == KvStatus.NotLeader ? 1 : 0;
        Busy += status == KvStatus.Busy ? 1 : 0;
        Unknown += status == KvStatus.Unknown ? 1 : 0;
        var reply = KvReply.Plain(correlationId, status, LeaderHint);
        output.End(reply.Write(output.Begin(to, KvReply.HeaderBytes)));
    }

    /// <summary>Sends a rejection that tells its reason. The request has no effect.</summary>
    public void Refuse(Endpoint to, in KvReply refusal, ICoreOutput output)
    {
        Busy++;
        output.End(refusal.Write(output.Begin(to, refusal.MaxBytes)));
    }
}
