using System.Buffers.Binary;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Manages the client's session (Ongaro's thesis, 6.3). A session is opened before the first write, and again after it
/// expires. A write keeps its sequence number across retries, so the cluster applies it only once.
/// </summary>
/// <remarks>The cluster rejects writes from an expired session. A write that was sent only once then had no effect and
/// is retried in the next session. If an earlier attempt may have been applied, the outcome is
/// <see cref="Outcome.Unknown"/>.</remarks>
public sealed partial class RaftClientCore
{
    /// <summary>The reserved slot number in the correlation id of an open-session request.</summary>
    private const int SessionSlot = (1 << SlotBits) - 1;

    /// <summary>The retry timeout of an open-session request, as a multiple of the suspicion timeout.</summary>
    private const int OpenTimeoutFactor = 2;

    /// <summary>A ring buffer that marks the completed sequence numbers, starting at <c>_firstUnanswered</c>.</summary>
    private readonly bool[] _answered = new bool[Limits.SessionWindow];

    private readonly byte[] _nonce = new byte[KvRequest.NonceBytes];

    /// <summary>The id of the open session, or 0 if there is none.</summary>
    private ulong _session;

    private ulong _nextSequence = 1;

    /// <summary>The lowest sequence number that still awaits a reply, or the next number if none does.</summary>
    private ulong _firstUnanswered = 1;

    /// <summary>The correlation id of the pending open-session request, or 0 if there is none.</summary>
    private ulong _opening;
    private int _openingAt;
    private long _openingMicros;
    private long _openNotBefore;

    private bool IsOfSession(in Slot slot) => slot.Sequence != 0 && slot.Session == _session;

    /// <summary>Returns true if the first queued write may be sent. Requests a session if none is open.</summary>
    private bool MayWrite(IClientOutput output)
    {
        if (_session == 0)
        {
            OpenSession(output);
            return false;
        }

        return IsOfSession(_slots[_writes.Head]) || _nextSequence - _firstUnanswered < Limits.SessionWindow;
    }

    private void OpenSession(IClientOutput output)
    {
        if ((_opening != 0 && _now - _openingMicros < OpenTimeoutFactor * _options.SuspicionMicros)
            || _now < _openNotBefore)
        {
            return;
        }

        // An open-session request has no deadline, so retry it after a timeout. The node may have dropped the request
        // when it lost leadership, and then been re-elected.
        StopOpening();
        (_opening, _openingAt, _openingMicros) = ((++_sends << SlotBits) | SessionSlot, _target, _now);
        Expect(_target);
        BinaryPrimitives.WriteUInt64LittleEndian(_nonce, _random.Next());
        var request = new KvRequest(_opening, KvKind.OpenSession, default, _nonce, 0, 0);
        output.End(request.Write(output.Begin(new NodeId((byte)_openingAt), request.MaxBytes)));
    }

    /// <summary>Handles the reply to an open-session request. Returns false if the reply is malformed.</summary>
    private bool OnSessionReply(int from, in KvReply reply, IClientOutput output)
    {
        Heard(from);
        if (reply.CorrelationId != _opening || from != _openingAt)
        {
            return true;
        }

        var opened = reply.Status == KvStatus.Ok;
        if (opened && reply.Value.Length != sizeof(ulong))
        {
            return false;
        }

        StopOpening();
        if (opened)
        {
            _session = BinaryPrimitives.ReadUInt64LittleEndian(reply.Value.Span);
            (_nextSequence, _firstUnanswered) = (1, 1);
            Array.Clear(_answered);
            _counters.Sessions++;
            Trust(from);
        }
        else if (reply.Status is KvStatus.NotLeader or KvStatus.Unknown || IsLost(reply))
        {
            FollowHint(from, reply.LeaderHint);
            Search(output);
        }
        else
        {
            _openNotBefore = _now + BusyMinMicros + _random.Below(BusyMinMicros + 1);
        }

        return true;
    }

    /// <summary>Stops waiting for the pending open-session request.</summary>
    private void StopOpening()
    {
        if (_opening != 0)
        {
            _opening = 0;
            _nodes[_openingAt].Outstanding--;
        }
    }

    /// <summary>
    /// Assigns a session and a sequence number to a write that is about to be sent. Returns false if the write was
    /// completed as unknown instead, because an attempt in an expired session may have been applied.
    /// </summary>
    private bool Number(int slot, IClientOutput output)
    {
        ref var it = ref _slots[slot];
        if (IsOfSession(it))
        {
            return true;
        }

        if (it.IsDoubtful)
        {
            Complete(slot, Outcome.Unknown, "the session expired after the write was sent", output);
            return false;
        }

        (it.Session, it.Sequence) = (_session, _nextSequence++);
        return true;
    }

    /// <summary>Marks a write's sequence number as completed and advances the session window.</summary>
    private void Answered(in Slot slot)
    {
        if (!IsOfSession(slot))
        {
            return;
        }

        _answered[slot.Sequence % Limits.SessionWindow] = true;
        while (_firstUnanswered < _nextSequence && _answered[_firstUnanswered % Limits.SessionWindow])
        {
            _answered[_firstUnanswered++ % Limits.SessionWindow] = false;
        }
    }

    private void OnSessionExpired(int slot, IClientOutput output)
    {
        ref var it = ref _slots[slot];
        if (IsOfSession(it))
        {
            _session = 0;
            _counters.SessionsExpired++;
        }

        if (it.IsDoubtful)
        {
            Complete(slot, Outcome.Unknown, "the session expired after the write was sent", output);
            return;
        }

        it.Sequence = 0;
        Requeue(slot);
    }

    /// <summary>Requeues an operation whose outcome is unknown. A write keeps its sequence number.</summary>
    private void SendAgain(int slot)
    {
        _slots[slot].IsDoubtful |= !_slots[slot].IsRead;
        Requeue(slot);
    }
}
