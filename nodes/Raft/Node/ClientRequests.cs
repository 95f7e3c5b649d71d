using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Dispatches client and operator requests to their handlers, or rejects them.</summary>
internal sealed class ClientRequests(
    RaftOptions options, RaftProtocol raft, ClientWrites writes, ClientReads reads, ReadAnswers answers,
    Operators operators, Replies replies)
{
    /// <summary>The reason that a LOST cluster gives to clients and operators for rejecting their requests.</summary>
    private static readonly byte[] s_lost = [.. "LOST: most nodes have lost their memory"u8];

    /// <summary>Handles a client message. Returns false if it is malformed.</summary>
    public bool Receive(Endpoint from, ReadOnlyMemory<byte> message, ICoreOutput output)
    {
        var kind = message.IsEmpty ? default : (RaftMessageKind)message.Span[0];
        if (kind is RaftMessageKind.LeaderQuery or RaftMessageKind.Admin)
        {
            if (!RaftMessage.TryRead(message, out var asked))
            {
                return false;
            }

            if (kind == RaftMessageKind.Admin)
            {
                operators.Take(from, asked, output);
            }
            else
            {
                AnswerLeaderQuery(from, asked, output);
            }

            return true;
        }

        if (!KvRequest.TryRead(message, out var request))
        {
            return false;
        }

        Take(from, request, output);
        return true;
    }

    private void Take(Endpoint from, in KvRequest request, ICoreOutput output)
    {
        if (request.Kind == KvKind.Get && options.IsPlanted(RaftMutants.FollowerRead))
        {
            answers.Answer(new PendingRead(from, request.CorrelationId, request.Kind, request.Key, 0), output);
        }
        else if (raft.IsLost)
        {
            // Reply as the erasure-coded strategy does: the status is Busy (the request had no effect), and the value
            // holds the reason.
            replies.Refuse(from, KvReply.Plain(request.CorrelationId, KvStatus.Busy) with { Value = s_lost }, output);
        }
        else if (raft.Role != RaftRole.Leader)
        {
            replies.Answer(from, request.CorrelationId, KvStatus.NotLeader, output);
        }
        else if (request.IsWrite || request.Kind == KvKind.OpenSession)
        {
            writes.Take(from, request, output);
        }
        else
        {
            reads.Take(from, request, output);
        }
    }

    private void AnswerLeaderQuery(Endpoint from, in RaftMessage query, ICoreOutput output)
    {
        // Include the leader's address: the leader may have been added after the client was configured.
        var address = raft.IsLost ? s_lost
            : raft.Leader == RaftProtocol.None
            ? default
            : raft.Book.Address(new NodeId((byte)raft.Leader));
        var info = new RaftMessage
        {
            Kind = RaftMessageKind.LeaderInfo, Term = raft.Term, Question = query.Question,
            Leader = replies.LeaderHint, Leads = raft.Role == RaftRole.Leader, Payload = address,
        };
        output.End(info.Write(output.Begin(from, RaftMessage.HeadBytes + address.Length)));
    }
}
