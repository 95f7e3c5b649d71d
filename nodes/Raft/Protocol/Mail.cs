using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Queues outgoing messages other than appends, in order, until the end of the batch. Each message carries the sender's
/// incarnation. Messages between members also carry the receiver's, so that no other incarnation accepts them.
/// </summary>
internal sealed class Mail(MemberTracker members)
{
    /// <summary>The queued messages. The caller that sends them must clear the list.</summary>
    public List<Outgoing> Outbox { get; } = new(64);

    /// <summary>Queues a message to a node without setting the receiver's incarnation.</summary>
    public void Send(int to, in RaftMessage message, bool afterDurable = false) =>
        Outbox.Add(new Outgoing((byte)to, afterDurable, message with { From = members.Incarnation }));

    /// <summary>Queues a reply to the incarnation that sent the request.</summary>
    public void Reply(int to, in RaftMessage question, in RaftMessage answer, bool afterDurable = false) =>
        Send(to, answer with { To = question.From }, afterDurable);

    /// <summary>Queues a message to the member in a slot.</summary>
    public void SendToSlot(int slot, in RaftMessage message, bool afterDurable = false)
    {
        var member = members.Roster[slot];
        Send(member.Node.Index, message with { To = member.Incarnation }, afterDurable);
    }

    /// <summary>Queues a message to each of the given members except this node.</summary>
    public void SendAll(PeerSet slots, in RaftMessage message, bool afterDurable = false)
    {
        foreach (var slot in slots)
        {
            if (slot != members.Self)
            {
                SendToSlot(slot, message, afterDurable);
            }
        }
    }

    /// <summary>
    /// Queues an acknowledgement that our log matches the leader's up to <c>last</c>. Acknowledgements are cumulative,
    /// so those to the same leader in one batch are merged.
    /// </summary>
    public void Acknowledge(int to, uint incarnation, ulong term, ulong last, bool afterDurable)
    {
        for (var i = Outbox.Count - 1; i >= 0; i--)
        {
            var earlier = Outbox[i];
            if (earlier.To == to && earlier.Message.Kind == RaftMessageKind.AppendReply
                && earlier.Message.Term == term && earlier.Message.To == incarnation)
            {
                if (!earlier.Message.IsAccepted)
                {
                    break;
                }

                last = ulong.Max(last, earlier.Message.Index);
                Outbox[i] = earlier with { Message = earlier.Message with { Index = last } };
                return;
            }
        }

        Send(
            to,
            new RaftMessage
            {
                Kind = RaftMessageKind.AppendReply, Term = term, To = incarnation, IsAccepted = true,
                Index = last,
            },
            afterDurable);
    }
}
