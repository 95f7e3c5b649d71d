using System.Net;
using System.Net.Sockets;
using k8s;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;

namespace Testbed.Tests.Unit.Clusters;

public sealed class ForwardedPortTests
{
    [Fact]
    public async Task Probes_and_clients_get_a_tunnel_to_every_port_of_a_Pod_and_peers_do_not()
    {
        using var api = new KubeApi(
            new k8s.Kubernetes(new KubernetesClientConfiguration { Host = "http://127.0.0.1:1" }), "default", "test");
        await using var access = new PodAccess(api, new KubePlace(), "published");
        var nats = ExternalSystems.Find("nats")!;
        var inside = ContainerLayout.Places(nats, ["service:7000"])[0];

        var outside = access.ViewOf("n0", inside);

        var tunnel = access.WayTo("n0", "service", inside.Ports["monitor"]);
        Assert.Equal(tunnel, nats.File.Values([outside]).Expand("{host}:{monitor_port}"));
        Assert.Equal(tunnel, outside.ClientAddressOf("monitor"));
        Assert.Equal($"{inside.Reach} service:7000", nats.File.Values([outside]).Expand("{reach} {reach_client}"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_behind_a_forwarder_is_ready_only_if_the_connection_stays_open(bool staysOpen)
    {
        var cancel = TestContext.Current.CancellationToken;
        using var forwarder = new TcpListener(IPAddress.Loopback, 0);
        forwarder.Start();
        var place = NodePlace.Of(["service:7000"])[0]
            .Through(_ => forwarder.LocalEndpoint.ToString()!, staysOpen ? TimeSpan.Zero : TimeSpan.FromMinutes(1));
        var system = new ExternalSystem(SystemFile.Read("mine", """{ "promises": "nothing", "client": "resp" }"""));
        using var probe = (ExternalProbe)system.CreateProbe([place]);

        var asking = probe.IsServingAsync(place.Address, cancel);
        using var accepted = await forwarder.AcceptSocketAsync(cancel);
        if (!staysOpen)
        {
            accepted.Close();
        }

        Assert.Equal(staysOpen, await asking);
    }

    [Fact]
    public async Task The_wait_for_a_forwarder_ends_with_the_first_success_and_returns_with_a_restart()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var forwarder = new TcpListener(IPAddress.Loopback, 0);
        forwarder.Start();
        var place = NodePlace.Of(["service:7000"])[0]
            .Through(_ => forwarder.LocalEndpoint.ToString()!, Timeout.InfiniteTimeSpan);
        var system = new ExternalSystem(SystemFile.Read("mine", """{ "promises": "nothing", "client": "resp" }"""));
        using var probe = (ExternalProbe)system.CreateProbe([place]);

        Assert.True(await AskAsync([1]));
        Assert.True(await AskAsync([]));
        probe.Forget(place.Address);
        Assert.False(await AskAsync([]));

        async Task<bool> AskAsync(byte[] greeting)
        {
            var asking = probe.IsServingAsync(place.Address, cancel);
            using var accepted = await forwarder.AcceptSocketAsync(cancel);
            await accepted.SendAsync(greeting, cancel);
            accepted.Close();
            return await asking;
        }
    }
}
