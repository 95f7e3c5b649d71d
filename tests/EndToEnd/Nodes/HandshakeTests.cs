using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Testbed.Client;
using Testbed.Protos.V1;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Wire;

namespace Testbed.Tests.EndToEnd.Nodes;

/// <summary>Who may speak with whom: wire versions and names of clusters.</summary>
[Concurrent]
public sealed class HandshakeTests : IDisposable
{
    /// <summary>
    /// What the programs of 2abd54a send: a client to n0 of raft with one node, and its answer.
    /// </summary>
    private const string ReleasedClient = "0D00000003060100010000040072616674";
    private const string ReleasedNode = "0D00000003060100000000040072616674";

    private readonly ScratchDirectory _directory = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_node_understands_the_released_handshake_and_names_versions_and_clusters_that_do_not_fit()
    {
        var nodes = StartedNode.FreeAddresses(1);
        await using var node = await StartedNode.StartAsync(
            "raft", nodes, 0, _directory.Of(0), "--cluster", "blåbær");
        using var channel = GrpcChannel.ForAddress($"http://{nodes[0]}");
        Assert.Equal(ReleasedNode, await OpenAsync(channel, ReleasedClient, null));
        Assert.Equal(ReleasedNode, await OpenAsync(channel, ReleasedClient, "blåbær"));
        Assert.Equal("this node belongs to cluster 'blåbær', but the caller belongs to 'green'",
            await OpenAsync(channel, ReleasedClient, "green"));
        Assert.Equal("wire version 5 spoken to a node of version 6",
            await OpenAsync(channel, "0D00000003050100010000040072616674", null));

        // Of later versions only the first two bytes are known.
        Assert.Equal("wire version 7 spoken to a node of version 6",
            await OpenAsync(channel, "050000000307FFFFFF", null));
        using var probe = new NodeProbe(nodes[0]);
        Assert.Null(await probe.WireRefusalAsync(Cancel));
    }

    [Theory]
    [InlineData("050000000307FFFFFF", null, "wire version 6 spoken to a node of version 7")]
    [InlineData(null, "wire version 6 spoken to a node of version 5",
        "wire version 6 spoken to a node of version 5")]
    [InlineData(null, "this cluster is raft with 1 nodes, the caller expects  with 0 nodes", null)]
    [InlineData(ReleasedNode, null, null)]
    public async Task A_client_finds_out_that_a_node_speaks_another_version(
        string? answer, string? refusal, string? expected)
    {
        await using var server = await StandInAsync(0, answer, refusal);
        using var probe = new NodeProbe(AddressOf(server));
        Assert.Equal(expected, await probe.WireRefusalAsync(Cancel));
    }

    [Fact]
    public async Task Commands_and_runs_against_nodes_of_another_version_end_with_one_line_that_names_both()
    {
        const string refusal = "wire version 6 spoken to a node of version 5";
        await using var first = await StandInAsync(0, null, refusal);
        await using var second = await StandInAsync(1, null, refusal);
        var nodes = $"{AddressOf(first)},{AddressOf(second)}";
        await StartedNode.ServingStatusAsync(AddressOf(first));
        await StartedNode.ServingStatusAsync(AddressOf(second));
        foreach (var words in new[]
        {
            "get k", "set k v", "scan k", "delete k", "run --cluster attach --duration 1s",
        })
        {
            var (code, said, error) = await HarnessProcess.RunAsync([.. words.Split(' '), "--nodes", nodes]);

            // The first node that responds within a second is named.
            Assert.Contains((code, said, error.Trim()), nodes.Split(',').Select(node =>
                (4, "", $"{node}: {refusal}; use the same version for the harness and the nodes")));
        }
    }

    /// <summary>The bytes of the answer, or the reason of the refusal.</summary>
    private static async Task<string> OpenAsync(GrpcChannel channel, string hello, string? cluster)
    {
        var headers = new Metadata();
        if (cluster is not null)
        {
            headers.Add(FrameHello.ClusterHeader, Encoding.UTF8.GetBytes(cluster));
        }

        using var call = new KvStore.KvStoreClient(channel).Stream(
            new CallOptions(headers, DateTime.UtcNow.AddSeconds(20), Cancel));
        try
        {
            var first = new Frame { Payload = ByteString.CopyFrom(Convert.FromHexString(hello)) };
            await call.RequestStream.WriteAsync(first, Cancel);
            Assert.True(await call.ResponseStream.MoveNext(Cancel));
            return Convert.ToHexString(call.ResponseStream.Current.Payload.Span);
        }
        catch (RpcException refused)
        {
            Assert.Equal(StatusCode.FailedPrecondition, refused.StatusCode);
            return refused.Status.Detail;
        }
    }

    private static string AddressOf(WebApplication server) => new Uri(server.Urls.Single()).Authority;

    /// <summary>
    /// A node of a Raft cluster of two of which only health, status and the first answer on a stream are
    /// there.
    /// </summary>
    private static async Task<WebApplication> StandInAsync(int node, string? answer, string? refusal)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0")
            .ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(
                listen => listen.Protocols = HttpProtocols.Http2));
        var server = builder.Build();
        server.Run(async context =>
        {
            context.Response.ContentType = "application/grpc";
            var isStream = context.Request.Path.Value!.EndsWith("/Stream", StringComparison.Ordinal);
            if (isStream && refusal is not null)
            {
                context.Response.Headers["grpc-status"] = "9";
                context.Response.Headers["grpc-message"] = refusal;
                return;
            }

            // The frame is field 1 of its message; health's 1 is SERVING.
            var message = isStream ? [10, (byte)(answer!.Length / 2), .. Convert.FromHexString(answer)]
                : context.Request.Path.Value.EndsWith("/Check", StringComparison.Ordinal) ? [8, 1]
                : StatusOf(node).ToByteArray();
            var head = new byte[5];
            BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), message.Length);
            await context.Response.Body.WriteAsync((byte[])[.. head, .. message], Cancel);
            context.Response.AppendTrailer("grpc-status", "0");
        });
        await server.StartAsync(Cancel);
        return server;
    }

    private static StatusReply StatusOf(int node) => new()
    {
        Values =
        {
            ["node"] = $"n{node}", ["strategy"] = "raft", ["founders"] = "2", ["data_elements"] = "0",
            ["durability"] = "os", ["build"] = "jit",
        },
    };
}
