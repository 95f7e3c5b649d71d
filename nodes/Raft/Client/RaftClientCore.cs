using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// The client of the Raft strategy. It finds the leader and sends all operations there. When a reply is lost, the
/// operation is retried until its deadline; a session ensures that the cluster applies each write only once. A write
/// that was sent but has no reply by its deadline ends as <see cref="Outcome.Unknown"/>.
/// </summary>
/// <remarks>While no leader is known, the client sends a leader query, which has no side effects, to every connected
/// node. The claim with the highest term wins. Meanwhile up to <see cref="RaftClientOptions.MaxInFlight"/> operations
/// wait, each until its deadline.</remarks>
public sealed partial class RaftClientCore : IClientCore
{
    private const int SlotBits = 20;

    /// <summary>The maximum number of consecutive leader hints to follow before querying all nodes.</summary>
    private const int Hops = 2;

    private const long ScanMicros = 2_000;

    private readonly RaftClientOptions _options;
    private readonly SplitMix64 _random;
    private readonly Slot[] _slots;
    private readonly Node[] _nodes;

    /// <summary>
    /// The queues of unsent operations, linked through the slots. Retried writes go to the front, because they already
    /// hold sequence numbers in the session window. If they queued behind a new write that is waiting for space in that
    /// window, neither could proceed.
    /// </summary>
    private Line _reads = new();
    private Line _writes = new();
    private int _queued;

    private long _now;
    private long _scanDue;

    /// <summary>A lower bound on all deadlines and backoff times. The slots are not scanned before this time.</summary>
    private long _earliest = long.MaxValue;

    private ulong _sends;
    private bool _draining;
    private Counters _counters;

    /// <summary>Creates a client that does not know the leader yet.</summary>
    public RaftClientCore(RaftClientOptions options)
    {
        options.Validate();
        _options = options;
        _random = new SplitMix64(options.Seed);
        _slots = new Slot[options.MaxInFlight];
        _nodes = new Node[Limits.Nodes];
        _nodes.AsSpan(0, options.Nodes).Fill(new Node { Known = true });
    }

    private enum SlotState : byte
    {
        /// <summary>The slot holds no operation.</summary>
        Free,

        Queued,

        /// <summary>
        /// The operation is backing off after a Busy reply, and is requeued at <see cref="Slot.NotBefore"/>.
        /// </summary>
        Waiting,

        /// <summary>The operation was sent and awaits a reply.</summary>
        Sent,
    }

    /// <remarks>While writes wait for a session, a tick is always due so that the open-session request can be
    /// retried.</remarks>
    public long DueMicros => long.Min(
        long.Max(_earliest, _scanDue),
        Searching ? _searchDue : _session == 0 && _writes.Head >= 0 ? 0 : SuspicionDue);

    public void Tick(CoreTime now, IClientOutput output)
    {
        _now = long.Max(_now, now.MonotonicMicros);
        Suspect();
        Search(output);
        if (_now >= _scanDue)
        {
            _scanDue = _now + ScanMicros;
            ExpireAndWake(output);
        }

        Drain(output);
    }

    public void Submit(int slot, in ClientOperation operation, IClientOutput output)
    {
        ref var it = ref _slots[slot];
        Invariant.Holds(it.State == SlotState.Free, "R12 one operation per slot");
        it = new Slot { Operation = operation };
        if (operation.DeadlineMonotonicMicros <= _now)
        {
            Expire(slot, output);
            return;
        }

        LookAgainBy(operation.DeadlineMonotonicMicros);
        Enqueue(slot);
        Drain(output);
    }

    public bool Receive(NodeId from, ReadOnlyMemory<byte> message, IClientOutput output)
    {
        if (from.Index >= _nodes.Length || message.IsEmpty)
        {
            return false;
        }

        bool wellFormed;
        if (message.Span[0] == (byte)RaftMessageKind.LeaderInfo)
        {
            wellFormed = RaftMessage.TryRead(message, out var info);
            if (wellFormed)
            {
                OnLeaderInfo(from.Index, info, output);
            }
        }
        else
        {
            wellFormed = KvReply.TryRead(message, out var reply) && OnReply(from.Index, reply, output);
        }

        Drain(output);
        return wellFormed;
    }

    public void LinkUp(NodeId node, IClientOutput output)
    {
        _nodes[node.Index].Up = true;
        if (Searching)
        {
            Ask(node.Index, output);
        }

        Drain(output);
    }

    public void LinkDown(NodeId node, IClientOutput output)
    {
        _nodes[node.Index].Up = false;
        _counters.LinkBreaks++;
        if (_target == node.Index)
        {
            ForgetLeader();
        }

        if (_openingAt == node.Index)
        {
            StopOpening();
        }

        for (var slot = 0; slot < _slots.Length && _nodes[node.Index].Outstanding > 0; slot++)
        {
            ref var it = ref _slots[slot];
            if (it.State != SlotState.Sent || it.SentTo != node.Index)
            {
                continue;
            }

            SendAgain(slot);
        }

        Search(output);
        Drain(output);
    }

    public void Report(IStatusSink sink)
    {
        sink.Text("leader", _target < 0 ? "" : new NodeId((byte)_target).ToString());
        sink.Gauge("queued_operations", _queued);
        sink.Counter("sends", (long)_sends);
        sink.Counter("resends", _counters.Resends);
        sink.Counter("not_leader_replies", _counters.NotLeader);
        sink.Counter("busy_replies", _counters.Busy);
        sink.Counter("leader_queries", _counters.Queries);
        sink.Counter("leader_changes", _counters.LeaderChanges);
        sink.Counter("leader_suspicions", _counters.Suspicions);
        sink.Counter("link_breaks", _counters.LinkBreaks);
        sink.Counter("sessions_opened", _counters.Sessions);
        sink.Counter("sessions_expired", _counters.SessionsExpired);
    }

    /// <summary>Handles a reply. Returns false, without changing any state, if the reply is malformed.</summary>
    private bool OnReply(int from, in KvReply reply, IClientOutput output)
    {
        var slot = (int)(reply.CorrelationId & ((1UL << SlotBits) - 1));
        if (slot == SessionSlot)
        {
            return OnSessionReply(from, reply, output);
        }

        if (slot >= _slots.Length || _slots[slot].State != SlotState.Sent
            || _slots[slot].CorrelationId != reply.CorrelationId || _slots[slot].SentTo != from)
        {
            Heard(from);
            return true;
        }

        ref var it = ref _slots[slot];
        var kind = it.Operation.Kind;
        var scanned = kind == KvKind.Scan && reply.Status is KvStatus.Ok or KvStatus.More;
        var page = scanned ? KvEntryCodec.TryRead(reply.Entries) : null;
        if ((scanned && page is null) || (reply.Status == KvStatus.More && page is not { Count: > 0 }))
        {
            return false;
        }

        Heard(from);
        if (reply.Status is KvStatus.Ok or KvStatus.More)
        {
            LineOf(slot).TookMicros = _now - it.SentMicros;
        }

        if (it.IsRead && reply.Status is KvStatus.Ok or KvStatus.More)
        {
            NoteResponse(reply.Value.Length + reply.Entries.Length);
        }

        switch (reply.Status)
        {
            case KvStatus.Ok or KvStatus.More when page is not null:
                Trust(from);
                TakePage(slot, page, reply.Status == KvStatus.More, output);
                break;
            case KvStatus.Ok:
            case KvStatus.NotFound:
                Trust(from);
                var missing = kind == KvKind.Get && reply.Status == KvStatus.NotFound;
                var outcome = missing ? Outcome.NotFound : Outcome.Ok;
                Complete(slot,
                    new ClientResult { Outcome = outcome, Value = reply.Value, Rounds = it.Rounds }, output);
                break;
            case KvStatus.NotLeader:
            case KvStatus.Busy when IsLost(reply):
                _counters.NotLeader++;
                Requeue(slot);
                FollowHint(from, reply.LeaderHint);
                Search(output);
                break;
            case KvStatus.PreconditionFailed:
                Trust(from);
                Complete(
                    slot, Outcome.PreconditionFailed, "the key does not have the expected value", output);
                break;
            case KvStatus.Rejected:
                Complete(
                    slot, it.IsDoubtful ? Outcome.Unknown : Outcome.Failed,
                    reply.IsFull ? KvReply.StoreFull : "the node rejected the request", output);
                break;
            case KvStatus.SessionExpired:
                OnSessionExpired(slot, output);
                break;
            case KvStatus.Unknown when !it.IsRead:
                // Leadership was lost after the write was appended.
                SendAgain(slot);
                FollowHint(from, reply.LeaderHint);
                Search(output);
                break;
            case KvStatus.Busy when reply.IsOverloaded && FailsInOverload(it):
                _counters.Busy++;
                Complete(slot, it.IsDoubtful ? Outcome.Unknown : Outcome.Failed, KvReply.NodeBusy, output);
                break;
            default:
                _counters.Busy++;
                BackOff(slot);
                break;
        }

        return true;
    }

    private struct Slot
    {
        public ClientOperation Operation;
        public SlotState State;

        /// <summary>
        /// The id of the latest attempt, made of the send count and the slot number. Replies to earlier attempts are
        /// ignored. It is 0 if the operation, or the request for a scan's next page, has not been sent yet.
        /// </summary>
        public ulong CorrelationId;
        public int SentTo;

        /// <summary>The size with which the latest attempt counts in <see cref="Line.SentBytes"/>.</summary>
        public int SentBytes;
        public long SentMicros;
        public long NotBefore;
        public byte Rounds;
        public byte Refusals;

        /// <summary>A write's sequence number within <c>Session</c>, or 0 if none is assigned yet.</summary>
        public ulong Sequence;
        public ulong Session;

        /// <summary>True if an earlier attempt has an unknown outcome, so the write may have been applied.</summary>
        public bool IsDoubtful;

        /// <summary>The entries from a scan's earlier pages, or null if there are none.</summary>
        public List<KvEntry>? Gathered;

        /// <summary>The links to the adjacent slots while the operation is queued.</summary>
        public int Next;
        public int Previous;

        public readonly bool IsRead => Operation.Kind is KvKind.Get or KvKind.Scan;
    }

    /// <summary>A doubly linked list of slots, terminated by -1.</summary>
    private struct Line()
    {
        public int Head = -1;
        public int Tail = -1;

        /// <summary>The total size of the operations that were sent from this queue and await a reply.</summary>
        public long SentBytes;

        /// <summary>The time from sending to the reply, for the latest success of this queue.</summary>
        public long TookMicros;
    }

    private struct Node
    {
        /// <summary>
        /// True if the host has the node's address, either from the initial configuration or from a reply to a leader
        /// query.
        /// </summary>
        public bool Known;
        public bool Up;
        public int Outstanding;
    }

    private struct Counters
    {
        public long Resends;
        public long NotLeader;
        public long Busy;
        public long Queries;
        public long LeaderChanges;
        public long Suspicions;
        public long LinkBreaks;
        public long Sessions;
        public long SessionsExpired;
    }
}
