using System.Net;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>An address could not be listened on; the message is one line for a person.</summary>
internal sealed class AddressTakenException(string message) : Exception(message);

/// <summary>Accepts connections at one address until it is disposed, and waits for their ends then.</summary>
internal sealed class Listener : IAsyncDisposable
{
    private const int Backlog = 4096;

    private readonly Socket _socket;
    private readonly Task _accepting;

    // Never disposed: without a timer there is nothing to free.
    private readonly CancellationTokenSource _stop = new();

    // Non-null while the listener is closed. Completes when it opens again.
    private volatile TaskCompletionSource? _reopened;

    /// <summary>Throws <see cref="AddressTakenException"/>, which names <paramref name="purpose"/>.</summary>
    /// <param name="maxConnections">More stay unanswered in the kernel's queue until others end.</param>
    public Listener(IPEndPoint address, string purpose, int maxConnections, Func<Socket, CancellationToken, Task> serve)
    {
        _socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _socket.Bind(address);
            _socket.Listen(Backlog);
        }
        catch (SocketException e)
        {
            throw new AddressTakenException($"cannot listen on {address} ({purpose}): {e.Message}");
        }

        Address = _socket.LocalEndPoint!.ToString()!;
        _accepting = AcceptAsync(new SemaphoreSlim(maxConnections), serve);
    }

    /// <summary>With the port that the system chose where 0 was asked for.</summary>
    public string Address { get; }

    /// <summary>
    /// Starts or stops listening. A closed listener refuses connections but keeps its port. Linux only, and not
    /// thread-safe.
    /// </summary>
    public void SetOpen(bool isOpen)
    {
        try
        {
            if (isOpen && _reopened is { } reopened)
            {
                _socket.Listen(Backlog);
                _reopened = null;
                reopened.SetResult();
            }
            else if (!isOpen && _reopened is null)
            {
                _reopened = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _socket.Shutdown(SocketShutdown.Receive);
            }
        }
        catch (Exception e) when (IsOver(e))
        {
            // The proxy is stopping, or another program is using the port. The next call tries again.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _socket.Dispose();
        await _accepting.ConfigureAwait(false);
    }

    private async Task AcceptAsync(SemaphoreSlim slots, Func<Socket, CancellationToken, Task> serve)
    {
        var connections = new List<Task>();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await slots.WaitAsync(_stop.Token).ConfigureAwait(false);
                if (_reopened is { } reopened)
                {
                    await reopened.Task.WaitAsync(_stop.Token).ConfigureAwait(false);
                }

                var socket = await _socket.AcceptAsync(_stop.Token).ConfigureAwait(false);
                connections.RemoveAll(static connection => connection.IsCompleted);
                connections.Add(ServeAsync(socket));
            }
            catch (Exception e) when (IsOver(e))
            {
                slots.Release();
            }
        }

        await Task.WhenAll(connections).ConfigureAwait(false);

        async Task ServeAsync(Socket socket)
        {
            try
            {
                socket.NoDelay = true;
                await serve(socket, _stop.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (IsOver(e))
            {
                // The other side is gone, or the proxy ends.
            }
            finally
            {
                socket.Dispose();
                slots.Release();
            }
        }
    }

    private static bool IsOver(Exception e) =>
        e is SocketException or IOException or ObjectDisposedException or OperationCanceledException;
}
