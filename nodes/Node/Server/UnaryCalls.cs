using System.Text;
using Grpc.Core;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>
/// Translates unary calls into core requests. The host acts as a single client and matches replies by correlation ID.
/// Unary calls are meant for manual use and third-party clients. Benchmarks use streams.
/// </summary>
internal sealed class UnaryCalls(NodeRuntime node, OutstandingCalls outstanding)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Runs one operation on the core, without a session or retries. Throws <see cref="RpcException"/> if it fails or
    /// its outcome is unknown.
    /// </summary>
    public async Task<KvReply> CallAsync(KvRequest call, ServerCallContext context)
    {
        Check(call);
        var (timeout, effect) = (TimeoutOf(context), call.IsWrite ? ": the write may or may not have been applied" : "");
        var id = outstanding.NextId();
        var request = call with { CorrelationId = id, TimeoutMicros = (uint)timeout.TotalMicroseconds };
        var reply = await AskAsync(id, timeout, FrameWriter.Of(request.MaxBytes, request.Write), effect);
        UnaryAnswer.Watch(node.Answers, context, OutstandingCalls.CountedBytes(reply), node.Time);
        return Checked(call.Kind, reply, effect);
    }

    /// <summary>
    /// Requests a membership change and returns the core's message. Throws <see cref="RpcException"/> on failure.
    /// </summary>
    public async Task<string> ChangeMembersAsync(
        byte change, uint member, ReadOnlyMemory<byte> address, ServerCallContext context)
    {
        if (address.Length > RaftMessage.AddressBytes)
        {
            throw Refused(StatusCode.InvalidArgument, "the address is too long");
        }

        var id = outstanding.NextId();
        var reply = await AskAsync(
            id, TimeoutOf(context), node.Options.Core.AskMembers(id, change, member, address),
            ": the change may or may not have been applied");
        return reply.Status switch
        {
            KvStatus.Busy => throw Refused(StatusCode.ResourceExhausted, TextOf(reply)),
            KvStatus.Rejected => throw Refused(StatusCode.InvalidArgument, TextOf(reply)),
            _ => TextOf(Checked(KvKind.Get, reply, "")),
        };
    }

    /// <summary>Asks the core to discard its data. Throws <see cref="RpcException"/> on failure.</summary>
    public async Task ResetAsync(uint incarnation, ServerCallContext context)
    {
        var id = outstanding.NextId();
        var reply = await AskAsync(
            id, TimeoutOf(context), node.Options.Core.AskReset(id, incarnation),
            ": the node may or may not have been reset");
        if (reply.Status != KvStatus.Ok)
        {
            throw Refused(StatusCode.FailedPrecondition, TextOf(reply));
        }
    }

    // Cancellation by the caller is not monitored. The call completes by its deadline, and the server discards the
    // reply.
    private async ValueTask<KvReply> AskAsync(ulong id, TimeSpan timeout, ReadOnlyMemory<byte> frame, string effect)
    {
        try
        {
            return await (outstanding.TryAsk(id, timeout, frame)
                ?? throw Refused(StatusCode.ResourceExhausted, "too many concurrent unary calls; the request was not executed"))
                ;
        }
        catch (TimeoutException)
        {
            throw Refused(StatusCode.DeadlineExceeded, "the request timed out" + effect);
        }
        catch (OperationCanceledException)
        {
            throw Refused(StatusCode.Unavailable, "the node is shutting down" + effect);
        }
    }

    private TimeSpan TimeoutOf(ServerCallContext context)
    {
        var timeout = context.Deadline == DateTime.MaxValue
            ? DefaultTimeout
            : context.Deadline.ToUniversalTime() - node.Time.GetUtcNow().UtcDateTime;
        return TimeSpan.FromTicks(Math.Clamp(timeout.Ticks, 1, MaxTimeout.Ticks));
    }

    private static void Check(in KvRequest call)
    {
        var valueBytes = (long)call.Value.Length + call.Expected.Length;
        var wrong = (call.Kind, call.Key.Length) switch
        {
            (not KvKind.Scan, 0) => "the key is empty",
            (_, > Limits.KeyBytes) =>
                $"the key has {call.Key.Length} bytes, at most {Limits.KeyBytes} are allowed",
            _ when valueBytes > Limits.ValueBytes =>
                $"the value has {valueBytes} bytes, at most {Limits.ValueBytes} are allowed",
            _ when call.ScanLimit is < 0 or > Limits.ScanKeys =>
                $"the scan limit must not exceed {Limits.ScanKeys} keys",
            _ => null,
        };
        if (wrong is not null)
        {
            throw Refused(StatusCode.InvalidArgument, wrong);
        }
    }

    private KvReply Checked(KvKind kind, in KvReply reply, string effect) => reply.Status switch
    {
        KvStatus.Ok or KvStatus.More or KvStatus.NotFound or KvStatus.PreconditionFailed => reply,
        KvStatus.NotLeader =>
            throw Refused(StatusCode.FailedPrecondition, reply.LeaderHint switch
            {
                KvReply.NoLeader => "this node is not the leader, and no leader is known",
                var leader when leader < node.Options.Nodes.Count =>
                    $"this node is not the leader; the leader is n{leader} at {node.Options.Nodes[leader]}",
                var added => $"this node is not the leader; the leader is n{added}, which is not listed in this node's --nodes",
            }),
        KvStatus.Busy when !reply.Value.IsEmpty =>
            throw Refused(StatusCode.FailedPrecondition, TextOf(reply) + "; the request was not executed"),
        KvStatus.Busy =>
            throw Refused(StatusCode.ResourceExhausted, "a resource limit was reached and the request was not executed; try again"),
        KvStatus.Rejected when reply.IsFull =>
            throw Refused(StatusCode.ResourceExhausted, KvReply.StoreFull + "; the request was not executed"),
        KvStatus.Rejected when kind == KvKind.CompareAndSet =>
            throw Refused(StatusCode.Unimplemented, TextOf(reply)),
        KvStatus.Rejected =>
            throw Refused(StatusCode.InvalidArgument, "the node rejected the request without executing it"),
        _ => throw Refused(StatusCode.Unavailable, "the node could not complete the request" + effect),
    };

    private static string TextOf(in KvReply reply) => Encoding.UTF8.GetString(reply.Value.Span);

    private static RpcException Refused(StatusCode code, string detail) => new(new Status(code, detail));
}
