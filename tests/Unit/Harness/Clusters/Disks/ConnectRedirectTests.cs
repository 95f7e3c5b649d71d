using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters.Disks;

namespace Testbed.Tests.Unit.Clusters;

public sealed class ConnectRedirectTests
{
    [Theory]
    [InlineData("127.0.0.1:7001", 9001)]
    [InlineData("[::ffff:127.0.0.1]:7001", 9001)]
    [InlineData("127.0.0.1:7002", 7002)]
    [InlineData("127.0.0.2:7001", 7001)]
    [InlineData("[::1]:7001", 7001)]
    public void Only_the_address_of_another_node_is_rewritten(string dialled, int port)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems lay addresses out differently");
        var end = IPEndPoint.Parse(dialled);
        var address = end.Serialize();

        var route = new ConnectRoute(7001, 9001) { IsCut = () => true };
        _ = new ConnectRedirect(new Dictionary<int, ConnectRoute> { [7001] = route }).TryRewrite(address.Buffer.Span);

        Assert.Equal(new IPEndPoint(end.Address, port), end.Create(address));
    }

    [Fact]
    public void A_connection_goes_to_the_proxy_only_while_its_target_listens_or_its_link_is_cut()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "ports are probed only on Linux");
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        target.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var route = new ConnectRoute(((IPEndPoint)target.LocalEndPoint!).Port, ProxyPort: 9001);

        Assert.Equal(0, route.ChoosePort());
        Assert.Equal(9001, (route with { IsCut = () => true }).ChoosePort());

        target.Listen();
        Assert.Equal(9001, route.ChoosePort());
        Assert.False(target.Poll(TimeSpan.Zero, SelectMode.SelectRead), "the server saw the probe");
    }
}
