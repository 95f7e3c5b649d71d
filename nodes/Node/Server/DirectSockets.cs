using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Testbed.Node.Sockets;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>
/// A Kestrel transport for one address. It exposes each connection as a byte-counting <see cref="Stream"/> feature for
/// <see cref="RawStreams"/>. Kestrel's default transport adds a loop and a pipe in each direction, which cost more per
/// message than the store itself.
/// </summary>
/// <param name="epolls">The epoll threads. If empty, .NET's own socket polling is used, as on systems other than
/// Linux.</param>
internal sealed class DirectSockets(EndPoint address, ByteCounters network, IReadOnlyList<Epoll> epolls)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => ReferenceEquals(endpoint, address);

    public ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen();
            return new(new Listener(socket, network, epolls));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(taken.Message, taken);
        }
    }

    private sealed class Listener(Socket socket, ByteCounters network, IReadOnlyList<Epoll> epolls)
        : IConnectionListener
    {
        // The delay after a failed accept, for example when file descriptors run out.
        private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(10);

        private uint _accepted;

        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                try
                {
                    var accepted = await socket.AcceptAsync(cancellationToken);
                    return new Connection(accepted, StreamOf);
                }
                catch (Exception unbound) when (unbound is ObjectDisposedException
                    or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    return null;
                }
                catch (Exception lost) when (lost is SocketException or IOException)
                {
                    await Task.Delay(RetryAfter, cancellationToken);
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            return ValueTask.CompletedTask;
        }

        // The thread that receives a socket event handles the request and sends the reply. Nothing on that path blocks,
        // and waking a pool thread would cost more than handling the message.
        private Stream StreamOf(Socket accepted)
        {
            if (epolls.Count > 0)
            {
                return new PolledSocket(accepted, network, epolls[(int)(_accepted++ % epolls.Count)]);
            }

            EventThread.Serves(accepted);
            return new CountingStream(accepted, network);
        }
    }

    private sealed class Connection : DefaultConnectionContext
    {
        private readonly Socket _socket;
        private readonly Stream _bytes;

        public Connection(Socket socket, Func<Socket, Stream> streamOf)
        {
            _socket = socket;
            try
            {
                socket.NoDelay = true;
                (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
                _bytes = streamOf(socket);
            }
            catch
            {
                socket.Dispose();
                throw;
            }

            Features.Set(_bytes);
        }

        public override void Abort(ConnectionAbortedException abortReason)
        {
            Close();
            base.Abort(abortReason);
        }

        public override ValueTask DisposeAsync()
        {
            Close();
            return ValueTask.CompletedTask;
        }

        private void Close()
        {
            try
            {
                // Without a shutdown, closing during a pending read would reset the connection and lose the last data
                // sent.
                _socket.Shutdown(SocketShutdown.Both);
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                // The connection is already closed.
            }

            _bytes.Dispose();
        }
    }
}
