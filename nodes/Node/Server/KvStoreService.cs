using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Testbed.Protos.V1;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Node.Server;

/// <summary>
/// Implements <c>testbed.v1.KvStore</c>: the unary calls, and the streams that carry benchmark traffic.
/// </summary>
internal sealed class KvStoreService(NodeRuntime node) : KvStore.KvStoreBase
{
    private const int DefaultScanLimit = 100;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    public override async Task<GetReply> Get(GetRequest request, ServerCallContext context)
    {
        var reply = await Unary.CallAsync(new KvRequest { Kind = KvKind.Get, Key = request.Key.Memory }, context);
        return new GetReply
        {
            Found = reply.Status == KvStatus.Ok,
            Value = UnsafeByteOperations.UnsafeWrap(reply.Value),
        };
    }

    public override async Task<PutReply> Put(PutRequest request, ServerCallContext context)
    {
        await Unary.CallAsync(
            new KvRequest { Kind = KvKind.Put, Key = request.Key.Memory, Value = request.Value.Memory }, context);
        return new PutReply();
    }

    public override async Task<DeleteReply> Delete(DeleteRequest request, ServerCallContext context)
    {
        await Unary.CallAsync(new KvRequest { Kind = KvKind.Delete, Key = request.Key.Memory }, context);
        return new DeleteReply();
    }

    public override async Task<CompareAndSetReply> CompareAndSet(
        CompareAndSetRequest request, ServerCallContext context)
    {
        var reply = await Unary.CallAsync(
            new KvRequest
            {
                Kind = KvKind.CompareAndSet,
                Key = request.Key.Memory,
                Value = request.Value.Memory,
                ExpectsValue = request.HasExpected,
                Expected = request.Expected.Memory,
            },
            context);
        return new CompareAndSetReply { Applied = reply.Status == KvStatus.Ok };
    }

    public override async Task<ScanReply> Scan(ScanRequest request, ServerCallContext context)
    {
        var limit = request.Limit == 0 ? DefaultScanLimit : (int)Math.Min(request.Limit, int.MaxValue);
        var answer = await Unary.CallAsync(
            new KvRequest { Kind = KvKind.Scan, Key = request.Start.Memory, ScanLimit = limit }, context);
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

    public override async Task Stream(
        IAsyncStreamReader<Frame> requestStream, IServerStreamWriter<Frame> responseStream,
        ServerCallContext context)
    {
        var caller = new StreamCaller(
            Encoding.UTF8.GetString(context.RequestHeaders.GetValueBytes(FrameHello.ClusterHeader) ?? []),
            context.CancellationToken, ((BoundedBody)context.GetHttpContext().Request.BodyReader).Incoming);
        try
        {
            await CarryAsync(new GrpcStream(requestStream, responseStream), caller);
        }
        catch (StreamEndedException ended)
        {
            throw AsStatus(ended);
        }
    }

    public static RpcException AsStatus(StreamEndedException ended) =>
        new(new Status((StatusCode)ended.End, ended.Message));

    /// <summary>
    /// Serves a stream until either side closes it. If this node closes it, throws an exception with the reason.
    /// </summary>
    public async Task CarryAsync(IFrameStream frames, StreamCaller caller)
    {
        var endpoint = await HandshakeAsync(frames, caller);

        // Check before replying to the handshake, because the client treats the reply as a sign that the node is ready.
        var loop = node.Loop ?? throw NotReady();
        (var traffic, caller.Incoming.Room) = endpoint.Kind == EndpointKind.Peer
            ? (node.PeerTraffic, node.PeerFrames) : (node.ClientTraffic, node.ClientFrames);
        using var stream = new ServerStream(endpoint, frames, node, caller.Gone);

        // Replace the old stream before replying. Once a peer has the reply, no message from its earlier process may be
        // handled.
        node.Replace(stream);
        try
        {
            await frames.WriteAsync(StreamFrame.Of(node.Hello.ToFrame()));
            loop.Opened(stream);
            await frames.ReadWhileAsync(frame => HandleAsync(frame, stream, loop, traffic), stream.Ended);
        }
        catch (Exception broken) when (
            broken is OperationCanceledException or IOException or InvalidOperationException)
        {
            // Either the caller or this node closed the stream. The checks below distinguish the two cases.
        }
        finally
        {
            node.Forget(stream);
            loop.Closed(stream);
            if (stream.Outbox is { } outbox)
            {
                await CloseAsync(outbox, caller);
            }
        }

        if (stream.Failure is { } failure)
        {
            throw new StreamEndedException(StreamEnd.Malformed, failure);
        }

        if (node.Stopping.IsCancellationRequested)
        {
            throw new StreamEndedException(StreamEnd.Unavailable, "the node is shutting down");
        }
    }

    private UnaryCalls Unary => node.Unary ?? throw AsStatus(NotReady());

    private static ValueTask<bool> HandleAsync(
        ReadOnlyMemory<byte> frame, ServerStream stream, NodeLoop loop, ByteCounters traffic)
    {
        traffic.AddReceived(frame.Length);
        stream.Unhandled.Enter(frame.Length);
        loop.Received(stream, frame);
        return stream.Unhandled.IsPassable && stream.Outbox?.Waiting.IsPassable != false
            ? new(true) : HoldBackAsync(stream);
    }

    // Applies backpressure while the loop is behind or the client is not reading its responses.
    private static async ValueTask<bool> HoldBackAsync(ServerStream stream)
    {
        await stream.Unhandled.WaitAsync();
        if (stream.Outbox is { } outbox)
        {
            await outbox.Waiting.WaitAsync().AsTask().WaitAsync(stream.Ended);
        }

        return true;
    }

    // Without the timeout, a client that stops reading could hold the call and its pending frame indefinitely.
    private async Task CloseAsync(Outbox outbox, StreamCaller caller)
    {
        var closing = outbox.CloseAsync();
        try
        {
            await closing.WaitAsync(ResponseBudget.StallTimeout, node.Time);
        }
        catch (TimeoutException)
        {
            caller.Incoming.Abort();
            await closing;
        }
    }

    private async Task<Endpoint> HandshakeAsync(IFrameStream frames, StreamCaller caller)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(caller.Gone, node.Stopping);
        timeout.CancelAfter(HandshakeTimeout);
        ReadOnlyMemory<byte> first;
        try
        {
            first = await frames.ReadAsync(timeout.Token);
        }
        catch (Exception late) when (late is OperationCanceledException or IOException)
        {
            throw new StreamEndedException(StreamEnd.TimedOut, "the handshake timed out");
        }

        if (!FrameHello.TryReadFrame(first, out var hello))
        {
            throw StreamEndedException.NoHandshake();
        }

        if (node.Refusal(hello, caller.Cluster) is { } mismatch)
        {
            throw new StreamEndedException(StreamEnd.Refused, mismatch);
        }

        // A caller that gave up, for example while this process was paused, has opened a newer stream by now. This
        // stale stream must not replace it.
        if (caller.Gone.IsCancellationRequested)
        {
            throw new StreamEndedException(StreamEnd.Cancelled, "the caller cancelled the stream");
        }

        return hello.Sender == EndpointKind.Peer
            ? Endpoint.Peer(hello.SenderNode)
            : Endpoint.Client(node.NextClientId());
    }

    private static StreamEndedException NotReady() => new(StreamEnd.Unavailable, "the node is recovering its log");
}
