using System.Buffers.Binary;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Proposes client writes as log entries, and replies once they are applied.</summary>
internal sealed class ClientWrites(
    RaftOptions options, RaftProtocol raft, StateMachine machine, Replies replies)
{
    /// <summary>With <c>TestLie</c>, one in this many puts is acknowledged without being executed.</summary>
    private const long LieEvery = 50;

    /// <summary>
    /// The writes that this leader has proposed but not yet applied, in log order. The limit on uncommitted bytes
    /// bounds the queue.
    /// </summary>
    private readonly RingQueue<PendingWrite> _waiting = new(256);
    private readonly byte[] _opened = new byte[sizeof(ulong)];
    private long _lies;

    public long Puts { get; private set; }

    public long Deletes { get; private set; }

    public long CompareAndSets { get; private set; }

    /// <summary>The number of writes that are waiting to be applied.</summary>
    public int Count => _waiting.Count;

    public void Take(Endpoint from, in KvRequest request, ICoreOutput output)
    {
        if (options.TestLie && request.Kind == KvKind.Put && ++_lies % LieEvery == 0)
        {
            replies.Answer(from, request.CorrelationId, KvStatus.Ok, output);
            return;
        }

        if (raft.Transfer.IsUnderWay)
        {
            replies.Answer(from, request.CorrelationId, KvStatus.Busy, output);
            return;
        }

        // The limit does not apply when all entries are committed, so that a single large write can proceed.
        var uncommitted = raft.UncommittedBytes;
        if (uncommitted > 0 && uncommitted + request.Value.Length + request.Expected.Length > options.UncommittedBytes)
        {
            replies.Refuse(from, KvReply.Overloaded(request.CorrelationId), output);
            return;
        }

        if (request.Kind is KvKind.Put or KvKind.CompareAndSet && !HasRoom(from, request, output))
        {
            return;
        }

        var index = raft.Propose(new RaftCommand
        {
            Kind = request.Kind switch
            {
                KvKind.Put => RaftEntryKind.Put,
                KvKind.Delete => RaftEntryKind.Delete,
                KvKind.CompareAndSet => RaftEntryKind.CompareAndSet,
                _ => RaftEntryKind.OpenSession,
            },
            Stamp = request.Stamp,
            Key = request.Key.Span,
            Value = request.Kind == KvKind.Delete ? default : request.Value.Span,
            ExpectsValue = request.ExpectsValue,
            Expected = request.Expected.Span,
        });
        _waiting.Add() = new PendingWrite(index, from, request.CorrelationId);
        Puts += request.Kind == KvKind.Put ? 1 : 0;
        Deletes += request.Kind == KvKind.Delete ? 1 : 0;
        CompareAndSets += request.Kind == KvKind.CompareAndSet ? 1 : 0;
    }

    /// <summary>
    /// Returns true if the store has capacity for a write, and rejects the write otherwise. The check precedes the
    /// proposal because every node must apply a committed entry.
    /// </summary>
    private bool HasRoom(Endpoint from, in KvRequest request, ICoreOutput output)
    {
        var bytes = (long)request.Key.Length + request.Value.Length;
        if (!machine.Store.HasRoomFor(bytes))
        {
            replies.Refuse(from, KvReply.Full(request.CorrelationId, replies.LeaderHint), output);
            return false;
        }

        if (!machine.Store.HasRoomFor(bytes + raft.UnappliedBytes))
        {
            // Unapplied writes may use up the remaining capacity or free some, so the client should retry.
            replies.Answer(from, request.CorrelationId, KvStatus.Busy, output);
            return false;
        }

        return true;
    }

    /// <summary>Sends the result of an applied entry to its client, if this node proposed the entry.</summary>
    public void Applied(ulong index, KvStatus status, bool opensSession, ICoreOutput output)
    {
        if (_waiting.Count > 0 && _waiting[0].Index == index)
        {
            Answer(_waiting[0], status, opensSession, output);
            _waiting.RemoveFront();
        }

        Invariant.Holds(_waiting.Count == 0 || _waiting[0].Index > index, "R5 state machine safety");
    }

    /// <summary>
    /// Replies Unknown to uncommitted writes after this node loses leadership. Writes that were committed before it
    /// stepped down still get their reply when applied. Later entries may have been overwritten in the same step, so
    /// the current commit index says nothing about them.
    /// </summary>
    public void EndLeadership(ICoreOutput output)
    {
        while (_waiting.Count > 0 && _waiting[_waiting.Count - 1].Index > raft.Election.CommitAtStepDown)
        {
            var write = _waiting[_waiting.Count - 1];
            _waiting.RemoveBack();
            replies.Answer(write.From, write.CorrelationId, KvStatus.Unknown, output);
        }
    }

    /// <summary>
    /// Replies Unknown to all waiting writes after a snapshot has replaced the state. The writes are committed, but
    /// they are part of the snapshot and will not be applied individually.
    /// </summary>
    public void LoseResults(ICoreOutput output)
    {
        while (_waiting.Count > 0)
        {
            var write = _waiting[0];
            _waiting.RemoveFront();
            replies.Answer(write.From, write.CorrelationId, KvStatus.Unknown, output);
        }
    }

    private void Answer(in PendingWrite write, KvStatus status, bool opensSession, ICoreOutput output)
    {
        if (!opensSession)
        {
            replies.Answer(write.From, write.CorrelationId, status, output);
            if (options.TestChatter)
            {
                replies.Answer(write.From, write.CorrelationId, status, output);
            }

            return;
        }

        BinaryPrimitives.WriteUInt64LittleEndian(_opened, machine.Opened);
        var room = output.Begin(write.From, KvReply.HeaderBytes + _opened.Length);
        output.End(KvReply.Write(
            room, write.CorrelationId, KvStatus.Ok, replies.LeaderHint, _opened, default));
    }

    private readonly record struct PendingWrite(ulong Index, Endpoint From, ulong CorrelationId);
}
