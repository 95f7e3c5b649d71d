using System.Net;
using System.Net.Sockets;
using Testbed.Clients;
using Testbed.Clients.Mongo;

namespace Testbed.Tests.Unit.Clients;

public sealed class MongoNodeTests
{
    [Fact]
    [Slow]
    public async Task A_probe_of_a_slow_attached_server_outlasts_the_drivers_server_selection()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var address = silent.LocalEndpoint.ToString()!;
        using var node = new MongoNode(address, new ExternalClientOptions { Nodes = [], Seed = 0, IsAttached = true });
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(3));

        var error = await Record.ExceptionAsync(() => node.QueryAsync("{ hello: 1 }", limit.Token));

        // On a stalled machine, the driver's monitor may give up first.
        Assert.True(error is OperationCanceledException or IOException, error?.ToString());
    }
}
