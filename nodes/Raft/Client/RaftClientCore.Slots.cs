using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>Queues, sends, retries and completes operations.</summary>
public sealed partial class RaftClientCore
{
    private const int MaxRefusals = 16;

    /// <summary>The minimum and maximum backoff after a Busy reply. The backoff doubles with each Busy reply.</summary>
    private const long BusyMinMicros = 1_000, BusyMaxMicros = 64_000;

    /// <summary>
    /// Sends queued operations while a leader is known. Completion callbacks may submit new operations; the resulting
    /// reentrant call returns immediately.
    /// </summary>
    private void Drain(IClientOutput output)
    {
        if (_draining)
        {
            return;
        }

        _draining = true;
        while (_queued > 0 && _target != NoTarget && !_suspected && _nodes[_target].Up)
        {
            var slot = NextToSend(output);
            if (slot < 0)
            {
                break;
            }

            Unlink(slot);
            Send(slot, output);
        }

        _draining = false;
    }

    /// <summary>Returns the queued operation to send next, or -1 if none may be sent now.</summary>
    private int NextToSend(IClientOutput output)
    {
        var read = NextThatFits(_reads);
        if (read >= 0)
        {
            return read;
        }

        var write = NextThatFits(_writes);
        return write >= 0 && MayWrite(output) ? write : -1;
    }

    private void Send(int slot, IClientOutput output)
    {
        ref var it = ref _slots[slot];
        var left = it.Operation.DeadlineMonotonicMicros - _now;
        if (left <= 0)
        {
            Expire(slot, output);
            return;
        }

        if (!it.IsRead && !Number(slot, output))
        {
            return;
        }

        _counters.Resends += it.CorrelationId != 0 ? 1 : 0;
        it.State = SlotState.Sent;
        it.SentTo = it.IsRead ? ReadFrom() : _target;
        it.SentMicros = _now;
        it.SentBytes = SizeOf(it);
        LineOf(slot).SentBytes += it.SentBytes;
        it.CorrelationId = (++_sends << SlotBits) | (uint)slot;
        it.Rounds += it.Rounds < byte.MaxValue ? (byte)1 : (byte)0;
        Expect(it.SentTo);
        var hasValue = it.Operation.Kind is KvKind.Put or KvKind.CompareAndSet;
        var request = new KvRequest(
            it.CorrelationId, it.Operation.Kind, it.Operation.Key,
            hasValue ? it.Operation.Value : default, it.Operation.ScanLimit,
            (uint)long.Min(left, uint.MaxValue))
        {
            Stamp = it.IsRead ? default : new SessionStamp(_session, it.Sequence, _firstUnanswered),
            ExpectsValue = it.Operation.ExpectsValue,
            Expected = it.Operation.Expected,
        };
        output.End(request.Write(output.Begin(new NodeId((byte)it.SentTo), request.MaxBytes)));
    }

    private void Expect(int node)
    {
        if (_nodes[node].Outstanding++ == 0)
        {
            _heardMicros = _now;
        }
    }

    /// <summary>
    /// Returns the node to read from. This is the leader, unless the deliberate <c>FollowerRead</c> bug is enabled,
    /// which spreads reads over all nodes.
    /// </summary>
    private int ReadFrom()
    {
        if ((_options.Mutants & RaftMutants.FollowerRead) != 0)
        {
            var node = (int)(_sends % (ulong)_nodes.Length);
            return _nodes[node].Up ? node : _target;
        }

        return _target;
    }

    /// <summary>
    /// Expires operations that are past their deadline, and requeues operations whose backoff has ended.
    /// </summary>
    private void ExpireAndWake(IClientOutput output)
    {
        if (_now < _earliest)
        {
            return;
        }

        _earliest = long.MaxValue;
        for (var slot = 0; slot < _slots.Length; slot++)
        {
            ref var it = ref _slots[slot];
            if (it.State == SlotState.Free)
            {
                continue;
            }

            if (it.Operation.DeadlineMonotonicMicros <= _now)
            {
                Expire(slot, output);
                continue;
            }

            if (it.State == SlotState.Waiting && it.NotBefore <= _now)
            {
                Enqueue(slot);
            }

            LookAgainBy(it.Operation.DeadlineMonotonicMicros);
            LookAgainBy(it.State == SlotState.Waiting ? it.NotBefore : long.MaxValue);
        }
    }

    private void LookAgainBy(long micros) => _earliest = long.Min(_earliest, micros);

    private void Expire(int slot, IClientOutput output)
    {
        ref var it = ref _slots[slot];
        if (MayHaveActed(it))
        {
            Complete(slot, Outcome.Unknown, "no answer before the deadline", output);
        }
        else if (it.State == SlotState.Sent)
        {
            Complete(slot, Outcome.Failed, "no answer before the deadline; a read has no effect", output);
        }
        else if (!Searching && SizeOf(it) > SmallBytes)
        {
            Complete(slot, Outcome.Failed, "the request waited behind other large requests until its deadline", output);
        }
        else
        {
            Complete(slot, Outcome.Failed, "no leader accepted the request before the deadline", output);
        }
    }

    /// <summary>
    /// Ends all pending operations because the cluster is LOST. Later operations wait for the next reply to a leader
    /// query, since the cluster may have been recreated by then.
    /// </summary>
    private void GiveUp(string reason, IClientOutput output)
    {
        // Bound the loop by the current count: a client that resubmits from its callback could otherwise keep it
        // running forever.
        var ended = _slots.Count(it => it.State != SlotState.Free);
        for (var slot = 0; slot < _slots.Length && ended > 0; slot++)
        {
            if (_slots[slot].State != SlotState.Free)
            {
                ended--;
                Complete(
                    slot, MayHaveActed(_slots[slot]) ? Outcome.Unknown : Outcome.Failed, reason, output);
            }
        }
    }

    /// <summary>
    /// Returns true if the operation may have taken effect: it is a write with an attempt that was not rejected.
    /// </summary>
    private static bool MayHaveActed(in Slot it) =>
        !it.IsRead && (it.State == SlotState.Sent || it.IsDoubtful);

    /// <summary>Puts an operation back in the queue for a retry.</summary>
    private void Requeue(int slot)
    {
        Leave(slot);
        Enqueue(slot);
    }

    private void BackOff(int slot)
    {
        Leave(slot);
        ref var it = ref _slots[slot];
        var wait = long.Min(BusyMinMicros << it.Refusals, BusyMaxMicros);
        it.Refusals += it.Refusals < MaxRefusals ? (byte)1 : (byte)0;
        it.NotBefore = _now + wait / 2 + _random.Below(wait / 2 + 1);
        it.State = SlotState.Waiting;
        LookAgainBy(it.NotBefore);
    }

    /// <summary>
    /// Collects one page of a scan. If more entries are available and needed, requeues the rest of the scan with the
    /// same deadline.
    /// </summary>
    private void TakePage(int slot, IReadOnlyList<KvEntry> page, bool more, IClientOutput output)
    {
        ref var it = ref _slots[slot];
        if (more || it.Gathered is not null)
        {
            (it.Gathered ??= []).AddRange(page);
        }

        var left = it.Operation.ScanLimit - page.Count;
        if (more && left > 0 && KeyOrder.TryGetNext(page[^1].Key.Span, out var next))
        {
            Leave(slot);
            it = new Slot
            {
                Operation = it.Operation with { Key = next, ScanLimit = left }, Gathered = it.Gathered,
                Rounds = it.Rounds,
            };
            Enqueue(slot);
            return;
        }

        Complete(
            slot, new ClientResult { Outcome = Outcome.Ok, Entries = it.Gathered ?? page,
                Rounds = it.Rounds }, output);
    }

    private void Complete(int slot, Outcome outcome, string reason, IClientOutput output) =>
        Complete(
            slot, new ClientResult { Outcome = outcome, Reason = reason, Rounds = _slots[slot].Rounds },
            output);

    private void Complete(int slot, in ClientResult result, IClientOutput output)
    {
        Leave(slot);
        Answered(_slots[slot]);
        _slots[slot] = default;
        output.Complete(slot, result);
    }

    /// <summary>Removes the slot from its queue, or from its node's count of outstanding requests.</summary>
    private void Leave(int slot)
    {
        ref var it = ref _slots[slot];
        if (it.State == SlotState.Queued)
        {
            Unlink(slot);
        }
        else if (it.State == SlotState.Sent)
        {
            _nodes[it.SentTo].Outstanding--;
            LineOf(slot).SentBytes -= it.SentBytes;
        }
    }

    private ref Line LineOf(int slot) => ref _slots[slot].IsRead ? ref _reads : ref _writes;

    private void Enqueue(int slot)
    {
        ref var it = ref _slots[slot];
        ref var line = ref LineOf(slot);
        var first = IsOfSession(it);
        (it.State, it.Next, it.Previous) = (SlotState.Queued, first ? line.Head : -1, first ? -1 : line.Tail);
        Link(ref line, it.Previous, slot, before: false);
        Link(ref line, it.Next, slot, before: true);
        _queued++;
    }

    private void Unlink(int slot)
    {
        ref var it = ref _slots[slot];
        ref var line = ref LineOf(slot);
        Link(ref line, it.Previous, it.Next, before: false);
        Link(ref line, it.Next, it.Previous, before: true);
        it.State = SlotState.Free;
        _queued--;
    }

    /// <summary>
    /// Sets a slot's previous or next link. If <c>slot</c> is negative, sets the list's tail or head instead.
    /// </summary>
    private void Link(ref Line line, int slot, int neighbour, bool before)
    {
        if (before)
        {
            (slot < 0 ? ref line.Tail : ref _slots[slot].Previous) = neighbour;
        }
        else
        {
            (slot < 0 ? ref line.Head : ref _slots[slot].Next) = neighbour;
        }
    }
}
