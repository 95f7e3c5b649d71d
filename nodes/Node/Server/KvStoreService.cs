using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Testbed.Protos.V1;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>The service <c>testbed.v1.KvStore</c>: unary calls, and streams that carry the load.</summary>
internal sealed class KvStoreService(NodeRuntime node) : KvStoreBase
{
    private const int UsualScanLimit = 100;

    private static readonly TimeSpan HandshakePatience = TimeSpan.FromSeconds(5);

    public override async Task<GetReply> Get(GetRequest request, ServerCallContext context)
    {
        var reply = await Unary.CallAsync(new Call(KvKind.Get, request.Key.Memory), context)
            .ConfigureAwait(false);
        return new GetReply
        {
            Found = reply.Status == KvStatus.Ok,
            Value = UnsafeByteOperations.UnsafeWrap(reply.Value),
        };
    }

    public override async Task<PutReply> Put(PutRequest request, ServerCallContext context)
    {
        await Unary.CallAsync(
            new Call(KvKind.Put, request.Key.Memory) { Value = request.Value.Memory }, context)
            .ConfigureAwait(false);
        return new PutReply();
    }

    public override async Task<DeleteReply> Delete(DeleteRequest request, ServerCallContext context)
    {
        await Unary.CallAsync(new Call(KvKind.Delete, request.Key.Memory), context).ConfigureAwait(false);
        return new DeleteReply();
    }

    public override async Task<CompareAndSetReply> CompareAndSet(
        CompareAndSetRequest request, ServerCallContext context)
    {
        var reply = await Unary.CallAsync(
            new Call(KvKind.CompareAndSet, request.Key.Memory)
            {
                Value = request.Value.Memory,
                ExpectsValue = request.HasExpected,
                Expected = request.Expected.Memory,
            },
            context).ConfigureAwait(false);
        return new CompareAndSetReply { Applied = reply.Status == KvStatus.Ok };
    }

    public override async Task<ScanReply> Scan(ScanRequest request, ServerCallContext context)
    {
        var limit = request.Limit == 0 ? UsualScanLimit : (int)Math.Min(request.Limit, int.MaxValue);
        var answer = await Unary.CallAsync(
            new Call(KvKind.Scan, request.Start.Memory) { ScanLimit = limit }, context)
            .ConfigureAwait(false);
        var reply = new ScanReply { More = answer.Status == KvStatus.More };
        foreach (var entry in KvEntryCodec.TryRead(answer.Entries) ?? [])
        {
            reply.Entries.Add(new Entry
            {
                Key = UnsafeByteOperations.UnsafeWrap(entry.Key),
                Value = UnsafeByteOperations.UnsafeWrap(entry.Value),
            });
        }

        return reply;
    }

    public override Task Stream(
        IAsyncStreamReader<StreamFrame> requests, IServerStreamWriter<StreamFrame> responses,
        ServerCallContext context) =>
        CarryAsync(requests, responses, new StreamCaller(
            Encoding.UTF8.GetString(context.RequestHeaders.GetValueBytes(FrameHello.ClusterHeader) ?? []),
            context.CancellationToken, () => context.GetHttpContext().Abort()));

    /// <summary>
    /// Carries a stream until one side ends it, whatever it comes over; throws the status with which this
    /// side does.
    /// </summary>
    public async Task CarryAsync(
        IAsyncStreamReader<StreamFrame> requests, IServerStreamWriter<StreamFrame> responses,
        StreamCaller caller)
    {
        var endpoint = await HandshakeAsync(requests, caller).ConfigureAwait(false);

        // Before the answer, because a client that sees it may rely on the node being ready.
        var loop = Loop;
        var traffic = endpoint.Kind == EndpointKind.Peer ? node.PeerTraffic : node.ClientTraffic;
        using var stream = new ServerStream(endpoint, responses, node, caller.Gone);

        // Before the answer, too: once a peer's process has it, nothing that an earlier one said is handled.
        node.Replace(stream);
        try
        {
            await responses.WriteAsync(StreamFrame.Of(node.Hello.ToFrame()), caller.Gone)
                .ConfigureAwait(false);
            loop.Opened(stream);
            await requests.ReadWhileAsync(frame => TakeAsync(frame, stream, loop, traffic), stream.Ended)
                .ConfigureAwait(false);
        }
        catch (Exception broken) when (
            broken is OperationCanceledException or IOException or InvalidOperationException)
        {
            // This side or the other ended the stream; which one is sorted out below.
        }
        finally
        {
            node.Forget(stream);
            loop.Closed(stream);
            if (stream.Outbox is { } outbox)
            {
                await CloseAsync(outbox, caller).ConfigureAwait(false);
            }
        }

        if (stream.Failure is { } failure)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, failure));
        }

        if (node.Stopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the node stops"));
        }
    }

    private UnaryCalls Unary => node.Unary ?? throw NotReady();

    private NodeLoop Loop => node.Loop ?? throw NotReady();

    private static ValueTask<bool> TakeAsync(
        StreamFrame frame, ServerStream stream, NodeLoop loop, ByteCounters traffic)
    {
        if (frame.Refusal is { } refusal)
        {
            stream.Fail(refusal);
            return new(false);
        }

        traffic.AddReceived(frame.Payload.Length);
        stream.Unhandled.Enter(frame.Payload.Length);
        loop.Received(stream, frame.Payload);
        return stream.Unhandled.IsPassable && stream.Outbox?.Waiting.IsPassable != false
            ? new(true) : HoldBackAsync(stream);
    }

    // No further frame while the loop is behind, or the client does not read its answers.
    private static async ValueTask<bool> HoldBackAsync(ServerStream stream)
    {
        await stream.Unhandled.WaitAsync().ConfigureAwait(false);
        if (stream.Outbox is { } outbox)
        {
            await outbox.Waiting.WaitAsync().AsTask().WaitAsync(stream.Ended).ConfigureAwait(false);
        }

        return true;
    }

    // Who does not read would otherwise keep the call, and the frame on its way, for as long as it likes.
    private async Task CloseAsync(Outbox outbox, StreamCaller caller)
    {
        var closing = outbox.CloseAsync();
        try
        {
            await closing.WaitAsync(AnswerRoom.Patience, node.Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            caller.Abort();
            await closing.ConfigureAwait(false);
        }
    }

    private async Task<Endpoint> HandshakeAsync(
        IAsyncStreamReader<StreamFrame> requests, StreamCaller caller)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(caller.Gone, node.Stopping);
        patience.CancelAfter(HandshakePatience);
        try
        {
            if (!await requests.MoveNext(patience.Token).ConfigureAwait(false))
            {
                throw new RpcException(new Status(StatusCode.InvalidArgument, "no handshake"));
            }
        }
        catch (Exception late) when (late is OperationCanceledException or IOException)
        {
            throw new RpcException(new Status(StatusCode.DeadlineExceeded, "no handshake in time"));
        }

        if (requests.Current.Refusal is { } refusal)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, refusal));
        }

        if (!FrameHello.TryReadFrame(requests.Current.Payload, out var hello))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument,
                "the first frame is not a handshake"));
        }

        if (node.Refusal(hello, caller.Cluster) is { } mismatch)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, mismatch));
        }

        // Who did not wait for us, as while this process stood still, has another stream by now: that one
        // must not be replaced.
        if (caller.Gone.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the caller has given up"));
        }

        return hello.Sender == EndpointKind.Peer
            ? Endpoint.Peer(hello.SenderNode)
            : Endpoint.Client(node.NextClientId());
    }

    private static RpcException NotReady() =>
        new(new Status(StatusCode.Unavailable, "the node recovers its log"));
}
