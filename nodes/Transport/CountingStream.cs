using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Testbed.Transport;

/// <summary>Thread-safe counters of the sockets opened, and of the bytes sent and received on them.</summary>
internal sealed class ByteCounters
{
    private long _received;
    private long _sent;
    private long _connections;

    public long Connections => Interlocked.Read(ref _connections);

    public long Received => Interlocked.Read(ref _received);

    public long Sent => Interlocked.Read(ref _sent);

    public void AddConnection() => Interlocked.Increment(ref _connections);

    public void AddReceived(long bytes) => Interlocked.Add(ref _received, bytes);

    public void AddSent(long bytes) => Interlocked.Add(ref _sent, bytes);
}

internal sealed class CountingStream(Socket socket, ByteCounters counters)
    : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>An HTTP connect callback that discards the byte counts.</summary>
    public static ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context,
        CancellationToken cancel) =>
        ConnectAsync(context.DnsEndPoint, new ByteCounters(), cancel);

    /// <summary>Connects with Nagle's algorithm disabled.</summary>
    public static ValueTask<Stream> ConnectAsync(
        DnsEndPoint endpoint, ByteCounters counters, CancellationToken cancel) =>
        ConnectAsync(endpoint, counters, onEventThread: false, cancel);

    /// <summary>
    /// Connects with Nagle's algorithm disabled, optionally running completions on the <see cref="EventThread"/>.
    /// </summary>
    public static async ValueTask<Stream> ConnectAsync(
        DnsEndPoint endpoint, ByteCounters counters, bool onEventThread, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endpoint, cancel);
            RefuseItself(socket, endpoint.Port);
            if (onEventThread)
            {
                EventThread.Serves(socket);
            }

            counters.AddConnection();
            return new CountingStream(socket, counters);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Throws if the socket connected to itself, which happens when nothing is listening and the OS picks the target
    /// port as the source port. Such a socket would read its own output and block the node from rebinding the port.
    /// </summary>
    public static void RefuseItself(Socket socket, int port)
    {
        if (socket.LocalEndPoint is IPEndPoint own && own.Port == port && own.Equals(socket.RemoteEndPoint))
        {
            // Close with a reset, so that the port is freed immediately.
            socket.LingerState = new LingerOption(true, 0);
            throw new SocketException((int)SocketError.ConnectionRefused);
        }
    }

    /// <summary>
    /// Returns true if the socket has unread data. Returns false instead of throwing if it is closed.
    /// </summary>
    public bool HasUnread()
    {
        try
        {
            return DataAvailable;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    // In a derived class, NetworkStream's span overloads call these array overloads of Read and Write.
    public override int Read(byte[] buffer, int offset, int count)
    {
        var read = base.Read(buffer, offset, count);
        counters.AddReceived(read);
        return read;
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        counters.AddSent(count);
        base.Write(buffer, offset, count);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await base.ReadAsync(buffer, cancellationToken);
        counters.AddReceived(read);
        return read;
    }

    public override ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        counters.AddSent(buffer.Length);
        return base.WriteAsync(buffer, cancellationToken);
    }

    public override Task<int> ReadAsync(
        byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(
        byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
