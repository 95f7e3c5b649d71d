using System.Net;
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

        _ = new ConnectRedirect(new Dictionary<int, int> { [7001] = 9001 }).TryRewrite(address.Buffer.Span);

        Assert.Equal(new IPEndPoint(end.Address, port), end.Create(address));
    }
}
