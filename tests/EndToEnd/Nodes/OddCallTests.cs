using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;

namespace Testbed.Tests.EndToEnd.Nodes;

/// <summary>Calls that are no proper ones, and questions about health.</summary>
[Concurrent]
public sealed class OddCallTests : IDisposable
{
    private static readonly Marshaller<byte[]> Plain = Marshallers.Create(bytes => bytes, bytes => bytes);

    private readonly ScratchDirectory _directory = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_call_that_is_no_proper_one_is_told_why_and_leaves_no_trace_in_the_log()
    {
        var nodes = StartedNode.FreeAddresses(1);
        await using var node = await StartedNode.StartAsync("raft", nodes, 0, _directory.Of(0));
        using var channel = GrpcChannel.ForAddress($"http://{nodes[0]}",
            new GrpcChannelOptions { MaxSendMessageSize = null });
        // A field of 80 bytes of which two are there.
        byte[] cut = [0x0a, 0x50, 1, 2];
        foreach (var (service, method) in new[]
        {
            ("testbed.v1.KvStore", "Get"), ("testbed.v1.KvStore", "Put"), ("testbed.v1.NodeAdmin", "Status"),
            ("grpc.health.v1.Health", "Check"), ("grpc.reflection.v1.ServerReflection", "ServerReflectionInfo"),
        })
        {
            await ExpectAsync(channel, service, method, cut, StatusCode.InvalidArgument,
                $"the request is not the protobuf message that /{service}/{method} takes");
        }

        await ExpectAsync(channel, "testbed.v1.KvStore", "Take", [], StatusCode.Unimplemented,
            "this node has no method /testbed.v1.KvStore/Take");
        await ExpectAsync(channel, "other.Store", "Get", [], StatusCode.Unimplemented,
            "this node has no method /other.Store/Get");
        await ExpectAsync(channel, "testbed.v1.KvStore", "Put", new byte[17 << 20],
            StatusCode.ResourceExhausted, "the request is too large: a value may be at most 16777216 bytes");
        Assert.Equal(0, await node.TerminateAsync());
        Assert.DoesNotContain("Exception", node.Log, StringComparison.Ordinal);
        Assert.DoesNotContain(" fail: ", node.Log, StringComparison.Ordinal);
        Assert.Contains("serves on", node.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_is_known_of_the_node_and_of_each_service_and_of_no_other()
    {
        var nodes = StartedNode.FreeAddresses(1);
        await using var node = await StartedNode.StartAsync("raft", nodes, 0, _directory.Of(0));
        using var channel = GrpcChannel.ForAddress($"http://{nodes[0]}");
        var health = new Health.HealthClient(channel);
        foreach (var service in new[] { "", "testbed.v1.KvStore", "testbed.v1.NodeAdmin" })
        {
            var request = new HealthCheckRequest { Service = service };
            var answer = await health.CheckAsync(request, cancellationToken: Cancel);
            Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, answer.Status);
            Assert.Equal(answer.Status, await WatchAsync(health, request));
        }

        var unknown = new HealthCheckRequest { Service = "other.Store" };
        var refused = await Assert.ThrowsAsync<RpcException>(() =>
            health.CheckAsync(unknown, cancellationToken: Cancel).ResponseAsync);
        Assert.Equal(StatusCode.NotFound, refused.StatusCode);
        Assert.Equal(
            HealthCheckResponse.Types.ServingStatus.ServiceUnknown, await WatchAsync(health, unknown));
    }

    private static async Task<HealthCheckResponse.Types.ServingStatus> WatchAsync(
        Health.HealthClient health, HealthCheckRequest request)
    {
        using var watch = health.Watch(request, cancellationToken: Cancel);
        Assert.True(await watch.ResponseStream.MoveNext(Cancel));
        return watch.ResponseStream.Current.Status;
    }

    private static async Task ExpectAsync(GrpcChannel channel, string service, string name, byte[] request,
        StatusCode code, string detail)
    {
        var method = new Method<byte[], byte[]>(MethodType.Unary, service, name, Plain, Plain);
        var refused = await Assert.ThrowsAsync<RpcException>(() => channel.CreateCallInvoker()
            .AsyncUnaryCall(method, null, new CallOptions(cancellationToken: Cancel), request).ResponseAsync);
        Assert.Equal((code, detail), (refused.StatusCode, refused.Status.Detail));
    }
}
