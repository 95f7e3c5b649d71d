using System.Text;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Client;

/// <summary>
/// A thin client core that sends every operation to one node. An ECC node executes it. A Raft follower returns a leader
/// hint, and the operation is resent to the leader. There is no Raft session to deduplicate writes, so they are retried
/// only after an explicit rejection.
/// </summary>
internal sealed class PinnedClientCore(int pinned) : IClientCore
{
    private const long RetryMicros = 20_000;
    private const int SlotBits = 20;

    private readonly Dictionary<int, Pending> _pending = [];
    private readonly HashSet<int> _connected = [];
    private long _now;
    private long _retryAt;
    private ulong _sends;

    public long DueMicros => _pending.Count > 0 ? _retryAt : long.MaxValue;

    public void Tick(CoreTime now, IClientOutput output)
    {
        _now = now.MonotonicMicros;
        if (_now < _retryAt)
        {
            return;
        }

        _retryAt = _now + RetryMicros;
        foreach (var it in _pending.Values.ToArray())
        {
            if (it.Operation.DeadlineMonotonicMicros <= _now)
            {
                GiveUp(it, it.SentTo is null ? it.Refusal : "no answer before the deadline", output);
            }
            else if (it.SentTo is null)
            {
                Send(it, pinned, output);
            }
        }
    }

    public void Submit(int slot, in ClientOperation operation, IClientOutput output) =>
        Send(_pending[slot] = new Pending(slot, operation), pinned, output);

    public bool Receive(NodeId from, ReadOnlyMemory<byte> message, IClientOutput output)
    {
        if (!KvReply.TryRead(message, out var reply))
        {
            return false;
        }

        if (_pending.GetValueOrDefault((int)(reply.CorrelationId % (1 << SlotBits))) is { } it
            && it.CorrelationId == reply.CorrelationId && it.SentTo == from.Index)
        {
            Take(it, reply, output);
        }

        return true;
    }

    public void LinkUp(NodeId node, IClientOutput output) => _connected.Add(node.Index);

    public void LinkDown(NodeId node, IClientOutput output)
    {
        _connected.Remove(node.Index);
        foreach (var it in _pending.Values.Where(it => it.SentTo == node.Index).ToArray())
        {
            GiveUp(it, "the connection broke", output);
        }
    }

    public void Report(IStatusSink sink) => sink.Counter("sends", (long)_sends);

    private void Take(Pending it, in KvReply reply, IClientOutput output)
    {
        switch (reply.Status)
        {
            case KvStatus.Ok or KvStatus.More when it.Operation.Kind == KvKind.Scan:
                TakePage(it, reply, output);
                break;
            case KvStatus.NotFound when it.Operation.Kind == KvKind.Get:
                End(it, new() { Outcome = Outcome.NotFound }, output);
                break;
            case KvStatus.Ok or KvStatus.NotFound:
                End(it, new() { Outcome = Outcome.Ok, Value = reply.Value }, output);
                break;
            case KvStatus.PreconditionFailed:
                End(it, new() { Outcome = Outcome.PreconditionFailed }, output);
                break;
            case KvStatus.NotLeader when it.SentTo == pinned && reply.LeaderHint != pinned:
                Send(it, reply.LeaderHint, output);
                break;
            case KvStatus.Busy when reply.IsOverloaded && it.Operation.SparesBusyNodes:
                it.SentTo = null;
                GiveUp(it, KvReply.NodeBusy, output);
                break;
            case KvStatus.NotLeader:
            case KvStatus.Busy when reply.Value.IsEmpty:
                (it.SentTo, it.Refusal) = (null, "no node accepted the request before the deadline");
                break;
            case KvStatus.Busy or KvStatus.Rejected:
                it.SentTo = null;
                GiveUp(it, reply.Value.IsEmpty ? "the node rejected the request" : Encoding.UTF8.GetString(reply.Value.Span), output);
                break;
            default:
                GiveUp(it, "the node could not complete the request", output);
                break;
        }
    }

    /// <summary>Collects one page of a scan, and requests the next if the node cut its response short.</summary>
    private void TakePage(Pending it, in KvReply reply, IClientOutput output)
    {
        var hasMore = reply.Status == KvStatus.More;
        if (KvEntryCodec.TryRead(reply.Entries) is not { } page || (hasMore && page.Count == 0))
        {
            GiveUp(it, "the node's response was malformed", output);
            return;
        }

        IReadOnlyList<KvEntry> entries = it.Scanned.Count == 0 ? page : [.. it.Scanned, .. page];
        var left = it.Operation.ScanLimit - page.Count;
        if (hasMore && left > 0 && KeyOrder.TryGetNext(page[^1].Key.Span, out var next))
        {
            var rest = new Pending(it.Slot, it.Operation with { Key = next, ScanLimit = left }) { Scanned = entries };
            _pending[it.Slot] = rest;
            Send(rest, pinned, output);
            return;
        }

        End(it, new() { Outcome = Outcome.Ok, Entries = entries }, output);
    }

    private void Send(Pending it, int node, IClientOutput output)
    {
        if (!_connected.Contains(node))
        {
            (it.SentTo, it.Refusal) = (null, node == pinned ? "no connection to the pinned node" : "the leader is unknown or unreachable");
            return;
        }

        it.Sends++;
        var operation = it.Operation;
        (it.SentTo, it.CorrelationId) = (node, (++_sends << SlotBits) | (uint)it.Slot);
        var request = new KvRequest(
            it.CorrelationId, operation.Kind, operation.Key,
            operation.Kind is KvKind.Put or KvKind.CompareAndSet ? operation.Value : default, operation.ScanLimit,
            (uint)Math.Clamp(operation.DeadlineMonotonicMicros - _now, 1, uint.MaxValue))
        {
            ExpectsValue = operation.ExpectsValue, Expected = operation.Expected,
        };
        output.End(request.Write(output.Begin(new NodeId((byte)node), request.MaxBytes)));
    }

    private void GiveUp(Pending it, string reason, IClientOutput output)
    {
        var isUndone = it.SentTo is null || it.Operation.Kind is KvKind.Get or KvKind.Scan;
        End(it, new() { Outcome = isUndone ? Outcome.Failed : Outcome.Unknown, Reason = reason }, output);
    }

    private void End(Pending it, in ClientResult result, IClientOutput output)
    {
        _pending.Remove(it.Slot);
        output.Complete(it.Slot, result with { Rounds = byte.CreateSaturating(it.Sends) });
    }

    private sealed record Pending(int Slot, ClientOperation Operation)
    {
        /// <summary>
        /// The node whose response is awaited, or null while the operation waits to be sent or retried.
        /// </summary>
        public int? SentTo { get; set; }

        public int Sends { get; set; }

        public ulong CorrelationId { get; set; }

        /// <summary>The entries from the earlier pages of a scan.</summary>
        public IReadOnlyList<KvEntry> Scanned { get; init; } = [];

        public string Refusal { get; set; } = "";
    }
}
