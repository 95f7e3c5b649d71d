using System.Net;
using System.Net.Sockets;
using Testbed.Harness.Clusters.Processes;
using Testbed.Links;

namespace Testbed.Tests.Unit.Links;

public sealed class PortMirrorTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_link_refuses_connections_while_its_target_is_closed_unless_it_is_stalled()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "ports are probed only on Linux");
        using var reservation = new PortReservation();
        var addresses = reservation.Take(2).Select(port => new IPEndPoint(IPAddress.Loopback, port)).ToList();
        var link = new LinkSpec("a", "b", addresses[0], addresses[1]);
        await using var proxy = new ProxyServer([link], mirrorsPorts: true);

        for (var restart = 0; restart < 2; restart++)
        {
            await AssertRefusedAsync(link.Listen);
            using var server = new TcpListener(link.Target);
            server.Start();
            await ProxyFixture.UntilAsync(() => PortProbe.IsListening(link.Listen) == true);
            using var client = new TcpClient();
            await client.ConnectAsync(link.Listen, Cancel);
            using var accepted = await server.AcceptSocketAsync(Cancel);

            // Closing would not be enough while a process that another test forks still holds the socket.
            server.Server.Shutdown(SocketShutdown.Receive);
            accepted.Shutdown(SocketShutdown.Both);
            Assert.Empty(await ProxyFixture.ReceiveAsync(client.Client, 1));
        }

        await AssertRefusedAsync(link.Listen);
        Assert.Equal("ok\n", Commands.Answer(proxy, "rules b>a:stall", _ => { }));
        Assert.True(PortProbe.IsListening(link.Listen));
    }

    private static async Task AssertRefusedAsync(IPEndPoint address)
    {
        using var client = new TcpClient();
        var error = await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(address, Cancel).AsTask());
        Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
    }
}
