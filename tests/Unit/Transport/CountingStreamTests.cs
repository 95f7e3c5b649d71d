using System.Net;
using System.Net.Sockets;
using Testbed.Transport;

namespace Testbed.Tests.Unit.Transport;

/// <summary>How clients and nodes connect.</summary>
public sealed class CountingStreamTests
{
    [Fact]
    public async Task A_socket_that_has_reached_itself_because_nobody_listens_is_refused()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems may not connect a socket to itself");
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var own = (IPEndPoint)socket.LocalEndPoint!;
        await socket.ConnectAsync(own, TestContext.Current.CancellationToken);
        var refused = Assert.Throws<SocketException>(() => CountingStream.RefuseItself(socket, own.Port));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Fact]
    public async Task Every_way_to_read_and_write_counts_its_bytes_once()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var counters = new ByteCounters();
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        await using var stream = await CountingStream.ConnectAsync(address, counters, cancel);
        using var other = await listener.AcceptSocketAsync(cancel);
        await other.SendAsync(new byte[7], cancel);

        stream.Write(new byte[1].AsSpan());
        stream.WriteByte(0);
        await stream.WriteAsync(new byte[4], cancel);
        stream.ReadExactly(new byte[2]);
        stream.ReadByte();
        await stream.ReadExactlyAsync(new byte[4], cancel);
        Assert.Equal((6, 7), (counters.Sent, counters.Received));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reader_goes_on_without_a_worker_of_the_pool_where_that_is_asked_for(bool isAsked)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "there workers see the events");
        var cancel = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        await using var stream = await CountingStream.ConnectAsync(
            address, new ByteCounters(), onEventThread: isAsked, cancel);
        using var other = await listener.AcceptSocketAsync(cancel);

        var isWorker = IsReadByWorkerAsync(stream, cancel);
        await other.SendAsync(new byte[1], cancel);
        Assert.Equal(!isAsked, await isWorker);
    }

    private static async Task<bool> IsReadByWorkerAsync(Stream stream, CancellationToken cancel)
    {
        await stream.ReadExactlyAsync(new byte[1], cancel);
        var isWorker = Thread.CurrentThread.IsThreadPoolThread;

        // Other tests' sockets need this thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return isWorker;
    }
}
