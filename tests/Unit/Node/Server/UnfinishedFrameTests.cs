using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Google.Protobuf;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Protos.V1;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node;

/// <summary>Senders that announce a frame of 16 MiB and stop after a part of it.</summary>
public sealed class UnfinishedFrameTests
{
    private const int Senders = 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly byte[] s_part = new byte[20_000];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_first_frame_that_is_longer_than_a_handshake_is_refused_before_it_has_come()
    {
        await using var node = await ListeningNode.StartAsync(options => options);
        await using var connection = await BeginRawAsync(node, null, Cancel);
        await RawOpening.ReadAsync(connection, Cancel);
        await using var stream = new RawStream(connection, Stream.Null, 60, () => { });
        var refused = await Assert.ThrowsAsync<StreamEndedException>(() => stream.ReadAsync(Cancel));
        Assert.Equal(StreamEnd.Malformed, refused.End);

        using var http = new HttpClient();
        using var answer = await BeginCall(http, node, "Stream", null, node.Ended);
        Assert.Equal(["3"], answer.Headers.GetValues("grpc-status"));
    }

    [Theory, Slow]
    [InlineData("raw", EndpointKind.Client)]
    [InlineData("raw", EndpointKind.Peer)]
    [InlineData("Stream", EndpointKind.Client)]
    [InlineData("Stream", EndpointKind.Peer)]
    [InlineData("Put", EndpointKind.Client)]
    public async Task Unfinished_frames_share_one_bound_and_large_values_of_others_get_through(
        string way, EndpointKind sender)
    {
        await using var node = await ListeningNode.StartAsync(options => options);
        var room = sender == EndpointKind.Peer ? node.Runtime.PeerFrames : node.Runtime.ClientFrames;
        using var http = new HttpClient();
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(node.Ended);
        for (var i = 1; i <= Senders; i++)
        {
            FrameHello? hello = way == "Put" ? null : node.Hello(sender, i);
            if (way == "raw")
            {
                leaving.Token.Register((await BeginRawAsync(node, hello, leaving.Token)).Dispose);
            }
            else
            {
                _ = BeginCall(http, node, way, hello, leaving.Token);
            }
        }

        await UntilAsync(() => room.Bytes == FrameMemoryBudget.LimitBytes);
        var puts = Task.WhenAll(
            PutAsync(node.Connect(usesGrpc: false, seed: 1)), PutAsync(node.Connect(usesGrpc: true, seed: 2)),
            PutAsync(KvClients.ConnectTo(node.HostAndPort)));
        await UntilAsync(() => room.Bytes > FrameMemoryBudget.LimitBytes || puts.IsCompleted);
        Assert.InRange(room.Bytes, 0, FrameMemoryBudget.LimitBytes);
        Assert.All(await puts, outcome => Assert.Equal(Outcome.Ok, outcome));

        await leaving.CancelAsync();
        await UntilAsync(() => room.Bytes == 0);
    }

    [Theory, Slow]
    [InlineData(false)]
    [InlineData(true)]
    public async Task More_of_the_largest_values_than_have_room_arrive_one_after_the_other(bool usesGrpc)
    {
        await using var node = await ListeningNode.StartAsync(options => options);
        var outcomes = await Task.WhenAll(
            Enumerable.Range(1, Senders).Select(seed => PutAsync(node.Connect(usesGrpc, (ulong)seed))));
        Assert.All(outcomes, outcome => Assert.Equal(Outcome.Ok, outcome));
    }

    private static async Task<Outcome> PutAsync(IKvClient client)
    {
        await using (client)
        {
            return (await client.PutAsync("k"u8.ToArray(), new byte[Limits.ValueBytes], Timeout)).Outcome;
        }
    }

    private static async Task<Stream> BeginRawAsync(
        ListeningNode node, FrameHello? hello, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(node.Address, cancel);
        byte[] first = hello?.ToFrame() is { } frame
            ? [.. BitConverter.GetBytes(frame.Length), .. frame] : [];
        byte[] bytes =
            [.. RawOpening.Line(""), .. first, .. BitConverter.GetBytes(Limits.ValueBytes), .. s_part];
        var connection = new NetworkStream(socket, ownsSocket: true);
        await connection.WriteAsync(bytes, cancel);
        return connection;
    }

    private static Task<HttpResponseMessage> BeginCall(
        HttpClient http, ListeningNode node, string method, FrameHello? hello, CancellationToken leaving)
    {
        byte[] first = [];
        if (hello is not null)
        {
            var message = new Frame { Payload = ByteString.CopyFrom(hello.Value.ToFrame()) }.ToByteArray();
            first = [.. Header(message.Length), .. message];
        }

        var request = new HttpRequestMessage(
            HttpMethod.Post, $"http://{node.HostAndPort}/testbed.v1.KvStore/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new EndlessContent([.. first, .. Header(Limits.ValueBytes), .. s_part], leaving),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        return http.SendAsync(request, leaving);

        static byte[] Header(int length) =>
            [0, .. BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(length))];
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(Timeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!holds())
        {
            await timer.WaitForNextTickAsync(limit.Token);
        }
    }

    /// <summary>A body that sends its bytes and stays open.</summary>
    private sealed class EndlessContent(byte[] bytes, CancellationToken leaving) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(bytes, leaving);
            await stream.FlushAsync(leaving);
            await new TaskCompletionSource().Task.WaitAsync(leaving);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
