using System.Text;
using Testbed.Operations;
using Testbed.Wire;

namespace Testbed.Ecc;

/// <summary>Runs the ECC client protocol on behalf of thin clients, which make unary calls.</summary>
internal sealed class Gateway : IOperationOwner
{
    private static readonly byte[] s_noCompareAndSet = Encoding.UTF8.GetBytes(EccClientCore.NoCompareAndSet);
    private static readonly byte[] s_lost = Encoding.UTF8.GetBytes(OperationEngine.Lost);

    private readonly OperationEngine _engine;
    private readonly NodePort _port;
    private readonly Registration _registration;
    private readonly long _timeoutMicros;
    private readonly (Endpoint From, ulong CorrelationId)[] _askers;
    private readonly Stack<int> _free = new();

    internal Gateway(OperationEngine engine, NodePort port, EccOptions options, Registration registration)
    {
        (_engine, _port, _registration) = (engine, port, registration);
        _timeoutMicros = options.GatewayTimeoutMicros;
        _askers = new (Endpoint, ulong)[options.GatewaySlots];
        for (var i = options.GatewaySlots - 1; i >= 0; i--)
        {
            _free.Push(i);
        }
    }

    internal long Requests { get; private set; }

    internal long Refused { get; private set; }

    internal void Submit(Endpoint from, in KvRequest request)
    {
        Requests++;
        if (request.Kind >= KvKind.CompareAndSet)
        {
            // Session requests are rejected too. Each write has a unique tag, so sessions are unnecessary.
            Refused++;
            Reply(from, new KvReply(
                request.CorrelationId, KvStatus.Rejected, KvReply.NoLeader, s_noCompareAndSet, default));
            return;
        }

        if (request.Kind == KvKind.Scan && request.ScanLimit == 0)
        {
            Reply(from, KvReply.Plain(request.CorrelationId, KvStatus.Ok));
            return;
        }

        if (_registration.IsLost)
        {
            // Reject the request here. An unregistered node sends no requests to itself, so the operation would never
            // receive this node's own rejection.
            Refused++;
            Reply(from, new KvReply(request.CorrelationId, KvStatus.Busy, KvReply.NoLeader, s_lost, default));
            return;
        }

        if (!_free.TryPop(out var slot))
        {
            Refused++;
            Reply(from, KvReply.Overloaded(request.CorrelationId));
            return;
        }

        _askers[slot] = (from, request.CorrelationId);
        var timeoutMicros = request.TimeoutMicros == 0
            ? _timeoutMicros
            : Math.Min(request.TimeoutMicros, _timeoutMicros);
        var operation = new ClientOperation(
            request.Kind, request.Key, request.Value, request.ScanLimit, _engine.NowMicros + timeoutMicros);
        _engine.Submit(slot, EccClientCore.KindOf(request.Kind), operation, this);
    }

    public void Completed(OperationSlot slot, in ClientResult result)
    {
        var (from, correlationId) = _askers[slot.Index];
        _free.Push(slot.Index);
        if (result.Outcome == Outcome.Ok && result.Entries is { } entries)
        {
            ReplyEntries(from, correlationId, entries);
            return;
        }

        if (result.Reason == KvReply.StoreFull)
        {
            Reply(from, KvReply.Full(correlationId));
            return;
        }

        var status = result.Outcome switch
        {
            Outcome.Ok => KvStatus.Ok,
            Outcome.NotFound => KvStatus.NotFound,
            Outcome.Failed => KvStatus.Busy,
            _ => KvStatus.Unknown,
        };

        // A Busy reply without text means that a limit was reached and the client should retry.
        var value = status == KvStatus.Busy && result.Reason is { } why and not OperationEngine.NoRoom
            ? Encoding.UTF8.GetBytes(why)
            : result.Value;
        Reply(from, new KvReply(correlationId, status, KvReply.NoLeader, value, default));
    }

    private void Reply(Endpoint to, in KvReply reply)
    {
        var span = _port.Begin(to, reply.MaxBytes, false);
        _port.End(reply.Write(span));
    }

    /// <summary>
    /// Sends a scan result, truncated to a size that any client accepts. The client continues after the last key. The
    /// first entry is always included so that the scan makes progress; any single entry fits in a message.
    /// </summary>
    private void ReplyEntries(Endpoint to, ulong correlationId, IReadOnlyList<KvEntry> entries)
    {
        var bytes = 0;
        var count = 0;
        while (count < entries.Count)
        {
            var more = KvEntryCodec.Bytes(entries[count].Key.Length, entries[count].Value.Length);
            if (count > 0 && bytes + more > Limits.ScanAnswerBytes)
            {
                break;
            }

            bytes += more;
            count++;
        }

        var buffer = new byte[bytes];
        var writer = new WireWriter(buffer);
        for (var i = 0; i < count; i++)
        {
            writer.Short(entries[i].Key.Span);
            writer.Long(entries[i].Value.Span);
        }

        var status = count < entries.Count ? KvStatus.More : KvStatus.Ok;
        Reply(to, new KvReply(correlationId, status, KvReply.NoLeader, default, buffer));
    }

    internal void Report(IStatusSink sink)
    {
        sink.Counter("gateway_requests", Requests);
        sink.Counter("gateway_refused", Refused);
    }
}
