using System.Net.Sockets;
using Testbed.Transport;

namespace Testbed.Node.Sockets;

/// <summary>
/// A byte-counting socket stream driven by an <see cref="Epoll"/>. Compared with .NET's asynchronous sockets, it saves
/// one empty read and several layers of code per message.
/// </summary>
internal sealed class PolledSocket : ConnectionStream
{
    private readonly Socket _socket;
    private readonly ByteCounters _counters;
    private readonly Epoll _epoll;
    private readonly int _number;
    private readonly Attempts _reads;
    private readonly Attempts _writes;
    private Memory<byte> _room;
    private ReadOnlyMemory<byte> _unsent;

    // A short read means that the socket is drained, unless the connection is closing or has received urgent data.
    private volatile bool _isUnusual;

    /// <summary>
    /// Takes ownership of a socket. It must not have been used for asynchronous I/O, or .NET would keep polling it too.
    /// </summary>
    public PolledSocket(Socket socket, ByteCounters counters, Epoll epoll)
    {
        (_socket, _counters, _epoll) = (socket, counters, epoll);
        (_reads, _writes) = (new Attempts(Receive), new Attempts(Send));
        socket.Blocking = false;
        _number = epoll.Watch(socket.SafeHandle, Tell);
    }

    public override ValueTask<int> ReadAsync(
        Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // TLS issues a zero-byte read before it rents a buffer. That read must not consume the readiness event.
        _room = buffer;
        return buffer.IsEmpty ? new(0) : _reads.RunAsync(cancellationToken);
    }

    public override ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _counters.AddSent(buffer.Length);
        _unsent = buffer;
        return Send() == Attempts.NotReady ? new(_writes.RunAsync(cancellationToken).AsTask()) : default;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <summary>Writes without blocking. TLS may use this to send an alert to a rejected client.</summary>
    public override void Write(byte[] buffer, int offset, int count)
    {
        _counters.AddSent(count);
        _unsent = buffer.AsMemory(offset, count);
        if (Send() == Attempts.NotReady)
        {
            throw new IOException("the remote end is not reading");
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _epoll.Forget(_number);
            _socket.Dispose();
            _reads.TellElsewhere();
            _writes.TellElsewhere();
        }

        base.Dispose(disposing);
    }

    private void Tell(SocketEvents events)
    {
        if ((events & SocketEvents.Unusual) != 0)
        {
            _isUnusual = true;
        }

        if ((events & (SocketEvents.Writable | SocketEvents.Unusual)) != 0)
        {
            _writes.Tell();
        }

        if ((events & (SocketEvents.Readable | SocketEvents.Unusual)) != 0)
        {
            _reads.Tell();
        }
    }

    private int Receive()
    {
        var bytes = _socket.Receive(_room.Span, SocketFlags.None, out var error);
        if (error != SocketError.Success)
        {
            return NotReady(error);
        }

        if (bytes == _room.Length || _isUnusual)
        {
            _reads.Tell();
        }

        _room = default;
        _counters.AddReceived(bytes);
        return bytes;
    }

    private int Send()
    {
        var bytes = _socket.Send(_unsent.Span, SocketFlags.None, out var error);
        if (error != SocketError.Success)
        {
            return NotReady(error);
        }

        _unsent = bytes < _unsent.Length ? _unsent[bytes..] : default;
        return _unsent.IsEmpty ? 0 : Attempts.NotReady;
    }

    private static int NotReady(SocketError error) => error == SocketError.WouldBlock
        ? Attempts.NotReady
        : throw new IOException("the connection is broken", new SocketException((int)error));
}
