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
        await ProxyFixture.UntilFreeAsync(link.Listen);
        await ProxyFixture.UntilFreeAsync(link.Target);
        await using var proxy = new ProxyServer([link], mirrorsPorts: true);

        for (var restart = 0; restart < 2; restart++)
        {
            await AssertRefusedAsync(link.Listen);
            using var server = new TcpListener(link.Target);
            server.Start();
            await ProxyFixture.UntilAsync(() => PortProbe.IsListening(link.Listen) == true);
            using var client = new TcpClient();
            await client.ConnectAsync(link.Listen, Cancel);
            await ProxyFixture.SendAsync(client.Client, new byte[1]);
            using var accepted = await AcceptSenderAsync(server);

            // Closing would not be enough while a process that another test forks still holds the socket.
            server.Server.Shutdown(SocketShutdown.Receive);
            accepted.Shutdown(SocketShutdown.Both);
            Assert.Empty(await ProxyFixture.ReceiveAsync(client.Client, 1));
        }

        await AssertRefusedAsync(link.Listen);
        Assert.Equal("ok\n", Commands.Answer(proxy, "rules b>a:stall", _ => { }));
        using var stalled = new TcpClient();
        await stalled.ConnectAsync(link.Listen, Cancel);
        Assert.True(stalled.Connected);
    }

    /// <summary>
    /// Accepts the connection that sends a byte. A probe reaches the server too if it is not reset in time, for example
    /// because a forked process still holds its socket.
    /// </summary>
    private static async Task<Socket> AcceptSenderAsync(TcpListener server)
    {
        while (true)
        {
            var socket = await server.AcceptSocketAsync(Cancel).AsTask().WaitAsync(TimeSpan.FromSeconds(60), Cancel);
            try
            {
                if ((await ProxyFixture.ReceiveAsync(socket, 1)).Length == 1)
                {
                    return socket;
                }
            }
            catch (SocketException)
            {
                // A probe ends with a reset.
            }

            socket.Dispose();
        }
    }

    private static async Task AssertRefusedAsync(IPEndPoint address)
    {
        using var client = new TcpClient();
        var error = await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(address, Cancel).AsTask());
        Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
    }
}
