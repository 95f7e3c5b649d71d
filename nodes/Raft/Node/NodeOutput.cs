using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Passes the protocol's log records and messages to the host at the end of a batch.</summary>
internal sealed class NodeOutput(
    RaftOptions options, RaftProtocol raft, Checkpoints checkpoints, Traffic traffic)
{
    /// <summary>
    /// Writes this batch's records. Must be called before sending messages, so that messages held until the log is
    /// durable also wait for these records.
    /// </summary>
    public void WriteRecords(ICoreOutput output)
    {
        LogSequence last = default;
        if (raft.Election.IsDirty)
        {
            last = RaftRecords.AppendHardState(raft, output);
            traffic.Records++;
        }

        var first = 0L;
        for (var next = raft.Unwritten; next <= raft.Log.LastIndex;)
        {
            last = RaftRecords.AppendEntries(raft, next, out var written, output);
            checkpoints.Logged(raft.Log.BytesBetween(next - 1, written));
            next = written + 1;
            first = first > 0 ? first : last.Value;
            traffic.Records++;
        }

        if (first > 0 && !options.Volatile)
        {
            checkpoints.Mark(first, raft.Log.LastIndex);
        }

        if (last.Value > 0)
        {
            raft.Written(last);
        }
    }

    /// <summary>Sends all queued messages. Appends are sent separately.</summary>
    public void SendOutbox(ICoreOutput output)
    {
        foreach (var outgoing in raft.Outbox)
        {
            if (!raft.IsCurrent(outgoing))
            {
                continue;
            }

            var to = Endpoint.Peer(new NodeId(outgoing.To));
            var bytes = RaftMessage.HeadBytes + outgoing.Message.Payload.Length;
            if (outgoing.AfterDurable)
            {
                Invariant.Holds(
                    outgoing.Message.Kind != RaftMessageKind.AppendReply || !outgoing.Message.IsAccepted
                    || outgoing.Message.Index < raft.Unwritten,
                    "R6 no acknowledgement before durable");
                output.End(outgoing.Message.Write(output.BeginAfterDurable(to, bytes)));
            }
            else
            {
                output.End(outgoing.Message.Write(output.Begin(to, bytes)));
            }

            traffic.MessagesSent++;
        }

        raft.Outbox.Clear();
    }

    /// <summary>Sends each member the entries that it is missing, if this node is the leader.</summary>
    public void SendAppends(ICoreOutput output)
    {
        if (raft.Role != RaftRole.Leader)
        {
            return;
        }

        foreach (var slot in raft.Roster.Configuration.Members)
        {
            while (raft.Replication.TryPlanAppend(slot, out var plan))
            {
                var to = Endpoint.Peer(raft.Roster[slot].Node);
                var room = output.Begin(to, RaftMessage.HeadBytes + plan.EntryBytes);
                var head = raft.Replication.AppendHead(slot, plan).WriteHead(room, plan.EntryBytes);
                raft.Log.CopyTo(room[head..], plan.First, plan.Last);
                output.End(head + plan.EntryBytes);
                traffic.MessagesSent++;
                traffic.AppendsSent++;
                traffic.AppendBytesSent += plan.EntryBytes;
            }
        }
    }
}
