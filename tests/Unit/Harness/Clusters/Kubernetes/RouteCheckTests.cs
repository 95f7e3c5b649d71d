using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters;
using Testbed.Harness.Kubernetes;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>A listener on loopback stands for the node, and this machine's network for that of its Pod.</summary>
public sealed class RouteCheckTests : IDisposable
{
    private readonly TcpListener _node = new(IPAddress.Loopback, 0);
    private readonly RouteCheck _check;

    public RouteCheckTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "sockets are read from /proc");
        _node.Start();
        _check = new RouteCheck(
            () => File.ReadAllTextAsync("/proc/net/tcp", Cancel), ((IPEndPoint)_node.LocalEndpoint).Port);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task An_address_that_leads_to_the_Pod_is_accepted()
    {
        Assert.True(await _check.ListensAsync(Task.Delay(Timeout.Infinite, Cancel), RouteCheck.Timeout, Cancel));
        await _check.RequireAsync(_node.LocalEndpoint.ToString()!, RouteCheck.Timeout, Cancel);
    }

    [Fact]
    public async Task Another_server_at_the_address_is_refused_and_gets_no_byte()
    {
        using var stranger = new TcpListener(IPAddress.Loopback, 0);
        stranger.Start();

        await Assert.ThrowsAsync<KubeException>(
            () => _check.RequireAsync(stranger.LocalEndpoint.ToString()!, TimeSpan.Zero, Cancel));

        do
        {
            using var connection = await stranger.AcceptSocketAsync(Cancel);
            Assert.Equal(0, await connection.ReceiveAsync(new byte[1], Cancel));
        }
        while (stranger.Pending());
    }

    [Fact]
    public async Task An_address_that_takes_no_connection_is_refused()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        await Assert.ThrowsAsync<KubeException>(
            () => _check.RequireAsync(closed.LocalEndPoint!.ToString()!, TimeSpan.Zero, Cancel));
    }

    [Theory]
    [InlineData("KUBERNETES_SERVICE_HOST token", null, true)]
    [InlineData("KUBERNETES_SERVICE_HOST token KUBECONFIG", null, false)]
    [InlineData("KUBERNETES_SERVICE_HOST token config", null, false)]
    [InlineData("KUBERNETES_SERVICE_HOST token", "other", false)]
    [InlineData("KUBERNETES_SERVICE_HOST", null, false)]
    [InlineData("", null, false)]
    public void Only_a_Pod_without_a_kubeconfig_trusts_Service_addresses(string present, string? context, bool trusts)
    {
        var names = present.Split(' ');
        var place = new KubePlace { Context = context };

        Assert.Equal(trusts, place.IsOwnClusterWith(
            variable => names.Contains(variable) ? "set" : null, file => names.Contains(Path.GetFileName(file))));
    }
}
