using System.Net;
using Docker.DotNet.Models;
using Testbed.Harness.Docker.Attached;

namespace Testbed.Tests.Unit.Clusters;

public sealed class DetourTests
{
    [Theory]
    [InlineData("172.20.0.1:7001", "0.0.0.0", true)]
    [InlineData("172.20.0.1:7001", "172.20.0.1", true)]
    [InlineData("192.168.65.254:7001", "", true)]
    [InlineData("[::ffff:192.168.1.5]:7001", "192.168.1.5", true)]
    [InlineData("[2001:db8::5]:7001", "::", true)]
    [InlineData("172.20.0.3:7001", "0.0.0.0", false)]
    [InlineData("[fd00::3]:7001", "::", false)]
    [InlineData("127.0.0.1:7001", "0.0.0.0", false)]
    [InlineData("172.20.0.1:50000", "0.0.0.0", false)]
    [InlineData("192.168.1.9:7001", "127.0.0.1", false)]
    public void Only_an_open_connection_to_a_peers_published_port_bypasses_a_partition(
        string remote, string publishedAt, bool bypasses)
    {
        var own = new EndpointSettings
        {
            IPAddress = "172.20.0.2", IPPrefixLen = 16, Gateway = "172.20.0.1",
            GlobalIPv6Address = "fd00::2", GlobalIPv6PrefixLen = 64, IPv6Gateway = "fd00::1",
        };
        var node = Container(new() { Networks = new Dictionary<string, EndpointSettings> { ["default"] = own } });
        var peer = Container(new()
        {
            Ports = new Dictionary<string, IList<PortBinding>> { ["6379/tcp"] = [new() { HostIP = publishedAt, HostPort = "7001" }] },
        });

        Assert.Equal(bypasses, Detours.Find(node, Table(remote, state: "01"), [peer]) is not null);
        Assert.Null(Detours.Find(node, Table(remote, state: "06"), [peer]));
    }

    private static UserContainer Container(NetworkSettings settings) => new(new() { NetworkSettings = settings });

    private static string Table(string remote, string state)
    {
        var end = IPEndPoint.Parse(remote);
        var words = end.Address.GetAddressBytes().Chunk(4).Select(word => $"{BitConverter.ToUInt32(word):X8}");
        return "  sl  local_address rem_address   st tx_queue rx_queue\n"
            + $"   0: 020014AC:A1B2 {string.Concat(words)}:{end.Port:X4} {state} 00000000:00000000\ndone\n";
    }
}
