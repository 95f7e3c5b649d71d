using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Testbed.Client;
using Testbed.Node.Server;
using Testbed.Operations;
using Testbed.Transport;
using Testbed.Wire;

namespace Testbed.Tests.Unit.Node;

/// <summary>Clients reach nodes that take streams without HTTP, and those that speak gRPC alone.</summary>
public sealed class BareConnectionTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly string _folder = Directory.CreateTempSubdirectory("testbed-unit-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public async Task A_client_reaches_a_node_whether_it_knows_streams_without_HTTP_or_not(
        bool isKnown, bool hasTls)
    {
        var certificates = hasTls ? Certificates("own") : null;
        using var node = new LiveNode(1);
        await using var server = await ServeAsync(node, isKnown, certificates);
        using (var call = await OpenAsync(server, "", certificates))
        {
            Assert.Equal(isKnown, call is not null);
        }

        await using var client = KvClients.Connect(new KvClientOptions
        {
            Strategy = "raft", Nodes = [new Uri(server.Urls.Single()).Authority], Seed = 7,
            Certificates = certificates,
        });
        Assert.Equal(
            Outcome.Ok, (await client.PutAsync("k"u8.ToArray(), "v"u8.ToArray(), Patience)).Outcome);
        Assert.Equal("v"u8.ToArray(), (await client.GetAsync("k"u8.ToArray(), Patience)).Value.ToArray());
    }

    [Fact]
    public async Task No_stream_is_opened_over_TLS_without_the_certificate_of_the_node()
    {
        using var node = new LiveNode(1);
        await using var server = await ServeAsync(node, isKnown: true, Certificates("own"));
        await Assert.ThrowsAsync<AuthenticationException>(() => OpenAsync(server, "", Certificates("other")));
        try
        {
            Assert.Null(await OpenAsync(server, ""));
        }
        catch (IOException)
        {
            // The node may close the connection without a word.
        }
    }

    [Fact]
    public async Task A_client_hears_why_a_node_does_not_take_its_stream()
    {
        using var node = new LiveNode(1);
        node.Runtime.Cluster = "blåbær";
        await using var server = await ServeAsync(node, isKnown: true);
        using var call = await OpenAsync(server, "green");
        var hello = new FrameHello(
            FrameHello.CurrentVersion, "raft", 1, 0, EndpointKind.Client, default, default);
        await call!.RequestStream.WriteAsync(StreamFrame.Of(hello.ToFrame()), Cancel);
        var refused = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancel));
        Assert.Equal(
            (StatusCode.FailedPrecondition,
                "this is a node of cluster 'blåbær', the caller belongs to 'green'"),
            (refused.StatusCode, refused.Status.Detail));
    }

    [Fact]
    public async Task A_connection_ends_without_a_fault_when_the_network_is_gone()
    {
        using var node = new LiveNode(1);
        var input = new Pipe();
        await input.Writer.CompleteAsync(new SocketException((int)SocketError.TimedOut));
        await using var connection = new DefaultConnectionContext("lost");
        connection.Features.Set(input.Reader.AsStream());
        var isHandedOn = false;
        await new BareStreams(node.Runtime, null).ServeAsync(
            connection,
            _ =>
            {
                isHandedOn = true;
                return Task.CompletedTask;
            },
            Patience);
        Assert.False(isHandedOn);
    }

    private static Task<AsyncDuplexStreamingCall<StreamFrame, StreamFrame>?> OpenAsync(
        WebApplication server, string cluster, string? certificates = null)
    {
        var address = new Uri(server.Urls.Single());
        return BareOpening.OpenAsync(
            new DnsEndPoint(address.Host, address.Port), SharedCertificate.Load(certificates), cluster,
            new ByteCounters(), Cancel);
    }

    private string Certificates(string name)
    {
        var folder = Path.Combine(_folder, name);
        ClusterCertificate.Make(folder);
        return folder;
    }

    private static async Task<WebApplication> ServeAsync(
        LiveNode node, bool isKnown, string? certificates = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        var address = new IPEndPoint(IPAddress.Loopback, 0);
        var certificate = SharedCertificate.Load(certificates);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            if (isKnown)
            {
                new BareStreams(node.Runtime, certificate).TakeFrom(listen);
            }
            else if (certificate is not null)
            {
                listen.UseHttps(new TlsHandshakeCallbackOptions
                {
                    OnConnection = _ => ValueTask.FromResult(certificate.ToServer()),
                });
            }
        }));
        if (isKnown)
        {
            builder.Services.AddSingleton<IConnectionListenerFactory>(
                new DirectSockets(address, node.Runtime.Network));
        }

        builder.Services.AddGrpc();
        builder.Services.AddSingleton(new KvStoreService(node.Runtime));
        var server = builder.Build();
        server.MapGrpcService<KvStoreService>();
        await server.StartAsync(Cancel);
        return server;
    }
}
