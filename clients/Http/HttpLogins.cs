using Testbed.Clients.Connections;

namespace Testbed.Clients.Http;

/// <summary>
/// Opens the connections that .NET's handler asks for, by the policy of all bundled clients. The handler alone would
/// wait for a handshake that hangs, instead of beginning another. Thread-safe.
/// </summary>
internal sealed class HttpLogins : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<TaskCompletionSource<Stream>> _waiters = [];
    private readonly Dialer<Stream> _dialer;
    private readonly TimeProvider _time;

    /// <param name="logIn">Connects to the node, and negotiates TLS if it is used.</param>
    public HttpLogins(Func<CancellationToken, Task<Stream>> logIn, TimeProvider time)
    {
        _time = time;
        _dialer = new Dialer<Stream>(logIn, Deliver, Fail, time) { Delivered = Dial };

        // A handshake sends no password, so even the first one can be repeated without locking an account.
        _dialer.Restart();
    }

    /// <summary>Returns the next connection that opens, whichever request caused its login.</summary>
    public async ValueTask<Stream> OpenAsync(CancellationToken cancel)
    {
        var waiter = new TaskCompletionSource<Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _waiters.Add(waiter);
        }

        using var leaving = cancel.Register(() => Leave(waiter, cancel));
        using var timer = _time.CreateTimer(_ => Dial(), null, ConnectionPolicy.Tick, ConnectionPolicy.Tick);
        Dial();
        return await waiter.Task;
    }

    public void Dispose() => _dialer.Dispose();

    private void Dial()
    {
        lock (_lock)
        {
            _dialer.Want(_waiters.Count);
        }
    }

    private void Leave(TaskCompletionSource<Stream> waiter, CancellationToken cancel)
    {
        lock (_lock)
        {
            _waiters.Remove(waiter);
            waiter.TrySetCanceled(cancel);
        }
    }

    private void Deliver(Stream connection)
    {
        lock (_lock)
        {
            if (_waiters.Count == 0)
            {
                connection.Dispose();
                return;
            }

            _waiters[0].SetResult(connection);
            _waiters.RemoveAt(0);
        }
    }

    // Nothing was sent, so the requests can go to another node.
    private void Fail(Exception error)
    {
        lock (_lock)
        {
            _waiters.ForEach(waiter => waiter.SetException(error));
            _waiters.Clear();
        }
    }
}
