namespace Testbed.Clients.Connections;

/// <summary>A connection that has logged in.</summary>
internal interface IConnection
{
    /// <summary>
    /// The time of the last response, even to a request that had timed out. Only a connection whose ping can wait
    /// behind other requests needs to report it.
    /// </summary>
    long HeardAt => long.MinValue;

    /// <summary>
    /// Completes when the server responds to a request that never waits for locks or replicas. Throws if the connection
    /// is broken.
    /// </summary>
    Task PingAsync();

    /// <summary>Closes the connection without blocking.</summary>
    void Close();
}

/// <summary>
/// Keeps one working connection to a node's address. When requests go unanswered, it pings. When the ping goes
/// unanswered too, it dials: a paused server answers the old connection first, whereas a new connection that overtakes
/// the ping proves that the old one leads nowhere. So a failover behind the address is noticed whatever the operations'
/// timeout. Thread-safe.
/// </summary>
internal sealed class NodeLine<T> : IDisposable
    where T : class, IConnection
{
    private const long Never = long.MaxValue;

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly TimeSpan _roundTrip;
    private readonly Dialer<(long DialledAt, T Connection)> _dialer;
    private readonly ITimer _timer;
    private volatile Held? _held;
    private TaskCompletionSource<Held>? _next;

    // The time of the first request since the last response.
    private long _askedAt = Never;

    // The test for a connection that should replace the current one. Null unless Renew has asked for one.
    private Func<T, Task<bool>>? _isBetter;
    private long? _dialEndedAt;
    private bool _isDisposed;

    /// <param name="isLoginProven">True if another login with the same credentials has just succeeded.</param>
    public NodeLine(
        Func<CancellationToken, Task<T>> logIn, TimeSpan roundTrip, TimeProvider time, bool isLoginProven = false)
    {
        _time = time;
        _roundTrip = roundTrip;
        _dialer = new(
            async cancel => (time.GetTimestamp(), await logIn(cancel)),
            fresh => _ = AdoptAsync(fresh.Connection, fresh.DialledAt), Fail, time);
        if (isLoginProven)
        {
            _dialer.Restart();
        }

        _timer = time.CreateTimer(_ => Watch(), null, ConnectionPolicy.Tick, ConnectionPolicy.Tick);
    }

    /// <summary>
    /// Called after the line has taken a new connection. The argument is the time since which older connections have
    /// not responded, or null if they may still work.
    /// </summary>
    public Action<long?>? Changed { get; init; }

    /// <summary>Receives the connections that the line does not need. If null, they are closed.</summary>
    public Action<T>? Surplus { get; init; }

    /// <summary>The connection, or null if there is none.</summary>
    public T? Current => _held?.Connection;

    private bool IsSilent => Volatile.Read(ref _askedAt) is not Never and var asked
        && _time.GetElapsedTime(asked) >= ConnectionPolicy.SilenceLimit(_roundTrip);

    /// <summary>Returns the connection, and dials if there is none. Throws the error of a failed login.</summary>
    public async Task<T> ConnectAsync() => (await HoldAsync()).Connection;

    /// <summary>
    /// Sends a request, and ends it with a broken connection's error if the line loses that connection.
    /// </summary>
    public async Task<TResult> UseAsync<TResult>(
        Func<T, CancellationToken, Task<TResult>> request, CancellationToken cancel)
    {
        var held = _held ?? await HoldAsync().WaitAsync(cancel);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, held.Lost.Token);
        Asked();
        try
        {
            var result = await request(held.Connection, either.Token);
            Heard();
            return result;
        }
        catch (Exception) when (held.Lost.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new StoreFaultException(StoreFault.Broken);
        }
    }

    /// <summary>Records that a request was sent to the node.</summary>
    public void Asked()
    {
        if (Volatile.Read(ref _askedAt) == Never)
        {
            Volatile.Write(ref _askedAt, _time.GetTimestamp());
        }
    }

    /// <summary>Records a response. A connection that is newer than a silence says nothing about older ones.</summary>
    /// <param name="openedAt">The time at which the responding connection was opened, if it is not the line's.</param>
    public void Heard(long openedAt = long.MinValue)
    {
        if (openedAt < Volatile.Read(ref _askedAt))
        {
            Volatile.Write(ref _askedAt, Never);
        }
    }

    /// <summary>Closes a connection that is broken. The next request dials again.</summary>
    public void Discard(T broken)
    {
        Held? held;
        lock (_lock)
        {
            held = _held;
            if (held?.Connection != broken)
            {
                return;
            }

            _held = null;
        }

        held.Close();
    }

    /// <summary>
    /// Tries a new connection, which replaces the current one if it passes the test. After a failover behind a name or
    /// a balancer, only new connections reach the new primary. Call this repeatedly while a better one is needed.
    /// </summary>
    /// <param name="count">The number of connections to try at once.</param>
    public void Renew(Func<T, Task<bool>> isBetter, int count = 1)
    {
        lock (_lock)
        {
            _isBetter = isBetter;
            DialAfterPause(count);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _next?.TrySetCanceled();
        }

        _timer.Dispose();
        _dialer.Dispose();
        if (Current is { } connection)
        {
            Discard(connection);
        }
    }

    private Task<Held> HoldAsync()
    {
        lock (_lock)
        {
            if (_held is { } held)
            {
                return Task.FromResult(held);
            }

            if (_isDisposed)
            {
                return Task.FromCanceled<Held>(new CancellationToken(canceled: true));
            }

            _next ??= new TaskCompletionSource<Held>(TaskCreationOptions.RunContinuationsAsynchronously);
            _dialer.Want(1);
            return _next.Task;
        }
    }

    private void Watch()
    {
        lock (_lock)
        {
            if (_held is not { } held)
            {
                if (_next is not null || IsSilent)
                {
                    DialAfterPause(1);
                }
            }
            else if (IsSilent && held.PingedAt is null)
            {
                held.PingedAt = _time.GetTimestamp();
                _ = Task.Run(() => PingAsync(held));
            }
            else if (IsMute(held))
            {
                DialAfterPause(1);
            }
        }
    }

    private void DialAfterPause(int count)
    {
        if (_dialEndedAt is not { } ended || _time.GetElapsedTime(ended) >= ConnectionPolicy.RedialPause)
        {
            _dialer.Want(count);
        }
    }

    private bool IsMute(Held held)
    {
        if (!IsSilent || held.PingedAt is not { } pinged)
        {
            return false;
        }

        // Late responses show that the ping is waiting behind a backlog, which any new connection would overtake.
        // They may have come before the ping, if the server then serves other connections for a while.
        var heard = held.Connection.HeardAt;
        var isLate = heard > Math.Min(pinged, Volatile.Read(ref _askedAt));
        if (isLate && _time.GetElapsedTime(heard) < ConnectionPolicy.BacklogPatience)
        {
            return false;
        }

        return _time.GetElapsedTime(pinged) >= ConnectionPolicy.PingLimit(_roundTrip);
    }

    private async Task PingAsync(Held held)
    {
        var ping = held.Connection.PingAsync();
        await ping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ping.IsCompletedSuccessfully)
        {
            Discard(held.Connection);
            return;
        }

        lock (_lock)
        {
            held.PingedAt = null;
            if (held == _held)
            {
                Heard();
            }
        }
    }

    private void Fail(Exception error)
    {
        lock (_lock)
        {
            _dialEndedAt = _time.GetTimestamp();
            _next?.TrySetException(error);
            _next = null;
        }
    }

    private async Task AdoptAsync(T fresh, long dialledAt)
    {
        Held? former;
        Func<T, Task<bool>>? isBetter;
        bool isMute;
        lock (_lock)
        {
            _dialEndedAt = _time.GetTimestamp();
            former = _held;

            // A slow login that began before the ping has not overtaken it.
            isMute = former is not null && IsMute(former) && former.PingedAt <= dialledAt;
            isBetter = _isBetter;
        }

        var replaces = former is null;
        if (isMute)
        {
            // A server that has just resumed may be about to answer the ping.
            await Task.Delay(ConnectionPolicy.Tick, _time);
            replaces = IsMute(former!);
        }
        else if (!replaces && isBetter is not null)
        {
            var test = isBetter(fresh);
            await ((Task)test.WaitAsync(ConnectionPolicy.LoginTimeout, _time))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!test.IsCompletedSuccessfully || !await test)
            {
                fresh.Close();
                return;
            }

            replaces = true;
        }

        if (replaces && TryReplace(former, fresh))
        {
            return;
        }

        if (Surplus is null)
        {
            fresh.Close();
        }
        else
        {
            Surplus(fresh);
        }
    }

    private bool TryReplace(Held? former, T fresh)
    {
        long? silentSince;
        lock (_lock)
        {
            if (_isDisposed || (_held is not null && _held != former))
            {
                return false;
            }

            former = _held;
            silentSince = IsSilent ? _askedAt : null;
            _held = new Held(fresh);
            _isBetter = null;
            Heard();
            _next?.TrySetResult(_held);
            _next = null;
        }

        Changed?.Invoke(silentSince);
        former?.Close();
        return true;
    }

    private sealed class Held(T connection)
    {
        public T Connection => connection;

        /// <summary>Cancelled when the line gives the connection up.</summary>
        public CancellationTokenSource Lost { get; } = new();

        /// <summary>The time of the ping that has no response yet, or null.</summary>
        public long? PingedAt { get; set; }

        public void Close()
        {
            _ = Lost.CancelAsync();
            connection.Close();
        }
    }
}
