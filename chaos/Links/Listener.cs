using System.Net;
using System.Net.Sockets;

namespace Testbed.Links;

/// <summary>The proxy could not listen on an address. The message is a single line for the user.</summary>
internal sealed class AddressTakenException(string message) : Exception(message);

/// <summary>Accepts connections on one address. Disposal stops accepting and waits for them to close.</summary>
internal sealed class Listener : IAsyncDisposable
{
    private const int Backlog = 4096;
    private const int OutOfFilesExitCode = 71;

    private readonly Socket _socket;
    private readonly Task _accepting;

    // Never disposed: without a timer there is nothing to free.
    private readonly CancellationTokenSource _stop = new();

    // Non-null while the listener is closed. Completes when it opens again.
    private volatile TaskCompletionSource? _reopened;

    /// <summary>
    /// Starts listening. On failure, throws an <see cref="AddressTakenException"/> that mentions
    /// <paramref name="purpose"/>.
    /// </summary>
    /// <param name="maxConnections">Connections beyond this limit wait in the kernel's backlog.</param>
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

    /// <summary>The bound address. If port 0 was requested, it has the port that the system chose.</summary>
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
        await _stop.CancelAsync();
        _socket.Dispose();
        await _accepting;
    }

    private async Task AcceptAsync(SemaphoreSlim slots, Func<Socket, CancellationToken, Task> serve)
    {
        var connections = new List<Task>();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await slots.WaitAsync(_stop.Token);
                if (_reopened is { } reopened)
                {
                    await reopened.Task.WaitAsync(_stop.Token);
                }

                var socket = await _socket.AcceptAsync(_stop.Token);
                connections.RemoveAll(static connection => connection.IsCompleted);
                connections.Add(ServeAsync(socket));
            }
            catch (Exception e) when (IsOver(e))
            {
                ExitIfOutOfFiles(e);
                slots.Release();
            }
        }

        await Task.WhenAll(connections);

        async Task ServeAsync(Socket socket)
        {
            try
            {
                socket.NoDelay = true;
                await serve(socket, _stop.Token);
            }
            catch (Exception e) when (IsOver(e))
            {
                // Usually the peer has disconnected, or the proxy is stopping.
                ExitIfOutOfFiles(e);
            }
            finally
            {
                socket.Dispose();
                slots.Release();
            }
        }
    }

    /// <summary>
    /// Without descriptors, the proxy would stall or drop connections, and the store would be blamed. Exiting voids the
    /// run instead. There is no orderly shutdown, because the runtime needs descriptors to load code and start threads.
    /// </summary>
    private static void ExitIfOutOfFiles(Exception e)
    {
        if (e is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets })
        {
            Console.Error.WriteLine(
                "testbed-linkd: too many open files; raise the hard limit (ulimit -Hn), or use fewer nodes or connections");
            Environment.Exit(OutOfFilesExitCode);
        }
    }

    private static bool IsOver(Exception e) =>
        e is SocketException or IOException or ObjectDisposedException or OperationCanceledException;
}
