namespace Testbed.Clients.Connections;

/// <summary>
/// The connections to one node, for drivers that carry one request at a time on each. A request that finds none idle
/// causes a login, and takes whichever connection is free first. If the server refuses more connections, the requests
/// share the open ones. Thread-safe.
/// </summary>
internal sealed class ConnectionPool<T> : IDisposable
    where T : PooledConnection
{
    // The most logins at once. A distant login mostly waits for the network, but a nearby one is limited by the CPU
    // time for TLS and password hashing, which it takes from the requests.
    private const int DistantLogins = 16;
    private const int NearbyLogins = 2;

    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Func<Exception, StoreFault> _faultOf;
    private readonly TimeProvider _time;
    private readonly int _maxLogins;
    private readonly Dialer<T> _dialer;
    private readonly ITimer _timer;
    private readonly Lane _reads;
    private readonly Lane _writes;
    private readonly HashSet<Lease> _open = [];

    // The last connection is used first, so that a small load stays on a few warm ones.
    private readonly List<Lease> _idle = [];
    private PoolSize _size;

    // The number of connections that OpenAsync waits for, and its signal.
    private int _target;
    private TaskCompletionSource? _filled;

    // The time of the last failed login, and the pause that it demands.
    private long _failedAt;
    private TimeSpan _pause;
    private long _checkedAt = long.MinValue;
    private long? _redialedAt;
    private bool _hasServed;
    private bool _isDisposed;

    public ConnectionPool(
        Func<CancellationToken, Task<T>> logIn, Func<Exception, StoreFault> faultOf, PoolSize size, TimeSpan roundTrip,
        TimeProvider time)
    {
        _faultOf = faultOf;
        _size = size;
        _time = time;
        _maxLogins = roundTrip < ConnectionPolicy.Nearby ? NearbyLogins : DistantLogins;
        _reads = new Lane(new ServiceWatch(roundTrip, time));
        _writes = new Lane(new ServiceWatch(roundTrip, time));
        _dialer = new Dialer<T>(logIn, Add, Fail, time);
        _timer = time.CreateTimer(_ => Locked(Dispatch), null, ConnectionPolicy.Tick, ConnectionPolicy.Tick);
    }

    /// <summary>Receives the number of connections in use, and of the waits for them. May be null.</summary>
    public ConnectionUse? Use { get; init; }

    /// <summary>Is called when a connection has answered a request that had timed out. May be null.</summary>
    public Action<Lease>? AnsweredLate { get; init; }

    /// <summary>The error with which the server last refused an additional connection, or null.</summary>
    public StoreFault? Refusal { get; private set; }

    public int Count => _open.Count;

    /// <summary>Waits for a connection. The caller must pass it to <see cref="Return"/>.</summary>
    /// <param name="deadline">Is told how long the request waited, and why. Null for a probe, which
    /// goes first because all operations may be waiting for it.</param>
    public async ValueTask<Lease> RentAsync(bool isRead, Deadline? deadline, CancellationToken cancel)
    {
        var lane = isRead ? _reads : _writes;
        LinkedListNode<Waiter> place;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_idle.Count > 0 && RoomOf(lane) > 0)
            {
                return Take(lane);
            }

            place = deadline is null ? lane.Waiters.AddFirst(new Waiter(queuedAt: null, TimeSpan.Zero))
                : lane.Waiters.AddLast(new Waiter(_time.GetTimestamp(), deadline.Timeout));
            Dispatch();
        }

        var waiter = place.Value;
        await ((Task)waiter.Task.WaitAsync(cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (place.List is not null)
            {
                EndWait(lane, place, hasTimedOut: true);
                waiter.SetCanceled(cancel);
            }
        }

        if (waiter.Wait is { } wait)
        {
            deadline?.AddWait(wait);
        }

        return await waiter.Task;
    }

    /// <summary>Takes a connection back as soon as its request has ended, which may be long after a timeout.</summary>
    /// <param name="expired">The request's timeout if it has expired, and otherwise null.</param>
    public void Return(Lease lease, TimeSpan? expired = null) => _ = ReturnAsync(lease, expired);

    /// <summary>Opens connections until there are this many, the pool is full or the server refuses.</summary>
    public Task OpenAsync(int count)
    {
        lock (_lock)
        {
            _target = count;
            _filled ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var filled = _filled.Task;
            Dispatch();
            return filled;
        }
    }

    /// <summary>Starts logins before a request waits for them, unless connections are idle.</summary>
    public void OpenSpare(int count) => Locked(() => _dialer.Want(_idle.Count > 0 ? 0 : count, isPatient: true));

    public void Resize(PoolSize size) => Locked(() => _size = size);

    /// <summary>Adds a new connection, or closes it if the pool is full.</summary>
    public void Add(T connection) => Locked(() =>
    {
        var lease = new Lease(connection, _time.GetTimestamp());
        _open.Add(lease);
        PutBack(lease, isUsable: _open.Count <= _size.Total);
    });

    /// <summary>Sets the idle connections aside, and takes each back as soon as it passes a test.</summary>
    public Task TestIdleAsync(Func<T, Task<bool>> test)
    {
        Lease[] tested;
        lock (_lock)
        {
            _checkedAt = _time.GetTimestamp();
            tested = [.. _idle];
            _idle.Clear();
        }

        return Task.WhenAll(tested.Select(lease => TestAsync(lease, test)));
    }

    /// <summary>Gives up the connections that were opened before a time, and ends the requests on them.</summary>
    public void DropOlderThan(long timestamp) => Locked(() =>
    {
        foreach (var lease in _open.Where(lease => lease.OpenedAt < timestamp).ToList())
        {
            Release(lease, isAnswered: false);
            _idle.Remove(lease);
            Drop(lease);
        }
    });

    /// <summary>Dials again without waiting for the logins in progress, because the node has changed.</summary>
    public void Redial() => Locked(() =>
    {
        if (_hasServed)
        {
            _reads.Service.Reconnected();
            _writes.Service.Reconnected();
            _redialedAt = _time.GetTimestamp();
        }

        _dialer.Restart();
        _pause = TimeSpan.Zero;
        Dispatch();
    });

    /// <summary>Closes up to this many idle connections, but not the only one.</summary>
    public void Shrink(int count) => Locked(() =>
    {
        for (var closed = 0; closed < count && _open.Count > 1 && _idle.Count > 0; closed++)
        {
            Drop(_idle[0]);
            _idle.RemoveAt(0);
        }
    });

    public void Dispose()
    {
        Locked(() =>
        {
            _isDisposed = true;
            FailWaiters(new ObjectDisposedException(nameof(ConnectionPool<>)));
        });
        _timer.Dispose();
        _dialer.Dispose();
        DropOlderThan(long.MaxValue);
    }

    private static async Task<bool> RespondsAsync(T connection)
    {
        await connection.PingAsync();
        return true;
    }

    private async Task ReturnAsync(Lease lease, TimeSpan? expired)
    {
        var isWhole = await lease.Connection.SettleAsync();
        if (isWhole && expired is not null)
        {
            AnsweredLate?.Invoke(lease);
        }

        // A request may time out just as it gets its connection. If the store still answers in time, counting it as
        // unserved would make the next waits the store's too, and so on for as long as the pool is full.
        var isLate = _time.GetElapsedTime(lease.RentedAt) >= expired;
        lock (_lock)
        {
            var doubtsOthers = !isWhole && _open.Contains(lease) && lease.RentedAt > _checkedAt;
            Release(lease, isWhole && !isLate);
            if (doubtsOthers)
            {
                // After a restart of the node, each of the other connections would fail one more request.
                _ = TestIdleAsync(RespondsAsync);
            }

            PutBack(lease, isWhole && !lease.Connection.IsRetired);
        }
    }

    private async Task TestAsync(Lease lease, Func<T, Task<bool>> test)
    {
        var testing = Task.Run(() => test(lease.Connection)).WaitAsync(ConnectionPolicy.LoginTimeout, _time);
        await ((Task)testing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var hasPassed = testing.IsCompletedSuccessfully && await testing;
        Locked(() => PutBack(lease, hasPassed));
    }

    private void Fail(Exception error) => Locked(() =>
    {
        _failedAt = _time.GetTimestamp();
        _pause = ConnectionPolicy.Tick;
        EndFilling();
        if (_open.Count == 0)
        {
            FailWaiters(error);
        }
        else if (_faultOf(error) is { IsFull: true } or { Mistake: not null })
        {
            // PgBouncer reports its limit of connections with the same code as a failed login.
            Refusal = _faultOf(error);
            _pause = RefusalPause;
        }
    });

    private void Locked(Action change)
    {
        lock (_lock)
        {
            change();
        }
    }

    // The callers of the following methods hold the lock.

    private int RoomOf(Lane lane) => (lane == _reads ? _size.Reads : _size.Writes) - lane.Busy;

    /// <summary>Hands the idle connections to the oldest requests, and starts the logins that others need.</summary>
    private void Dispatch()
    {
        while (_idle.Count > 0 && NextLane() is { } lane)
        {
            var place = lane.Waiters.First!;
            EndWait(lane, place, hasTimedOut: false);
            place.Value.SetResult(Take(lane));
        }

        var room = _size.Total - _open.Count;
        if (_open.Count >= _target || room <= 0)
        {
            EndFilling();
        }

        var waiting = Math.Min(_reads.Waiters.Count, RoomOf(_reads)) + Math.Min(_writes.Waiters.Count, RoomOf(_writes));
        var wanted = Math.Min(Math.Max(waiting, _target - _open.Count), room);
        if (wanted <= 0 || _time.GetElapsedTime(_failedAt) < _pause)
        {
            return;
        }

        // Just after a failover, a balancer may still send every other login to the dead server, where it hangs.
        var isUrgent = _open.Count == 0 && _redialedAt is { } redialed
            && _time.GetElapsedTime(redialed) < ConnectionPolicy.RepeatedLoginTimeout;
        if (isUrgent)
        {
            wanted = Math.Min(Math.Max(wanted, NearbyLogins), room);
        }

        // No request is being measured while the pool is filled.
        var logins = Math.Min(wanted, _target > 0 ? DistantLogins : _maxLogins);
        _dialer.Want(logins, isPatient: !isUrgent || _maxLogins == DistantLogins);
    }

    private Lane? NextLane()
    {
        var read = RoomOf(_reads) > 0 ? _reads.Waiters.First?.Value : null;
        var write = RoomOf(_writes) > 0 ? _writes.Waiters.First?.Value : null;
        if (read is null)
        {
            return write is null ? null : _writes;
        }

        return write?.QueuedAt < read.QueuedAt ? _writes : _reads;
    }

    private void EndWait(Lane lane, LinkedListNode<Waiter> place, bool hasTimedOut)
    {
        lane.Waiters.Remove(place);
        if (place.Value.QueuedAt is not { } queuedAt)
        {
            return;
        }

        var other = lane == _reads ? _writes : _reads;
        var timeout = place.Value.Timeout;
        place.Value.Wait = lane.Service.EndWait(queuedAt, timeout) ?? other.Service.EndWait(queuedAt, timeout);
        var isFull = _open.Count >= _size.Total || RoomOf(lane) <= 1 || Refusal is not null;
        if (isFull && place.Value.Wait?.BlamesPool(hasTimedOut) == true)
        {
            Use?.AddWait();
        }
    }

    private Lease Take(Lane lane)
    {
        var lease = _idle[^1];
        _idle.RemoveAt(_idle.Count - 1);
        _hasServed = true;
        lease.Lane = lane;
        lease.RentedAt = _time.GetTimestamp();
        lane.Busy++;
        lane.Service.Sent();
        Use?.Enter();
        return lease;
    }

    private void Release(Lease lease, bool isAnswered)
    {
        if (lease.Lane is { } lane)
        {
            lease.Lane = null;
            lane.Busy--;
            lane.Service.Ended(lease.RentedAt, isAnswered);
            Use?.Leave();
        }
    }

    private void PutBack(Lease lease, bool isUsable)
    {
        if (!isUsable || _isDisposed)
        {
            Drop(lease);
        }
        else if (_open.Contains(lease))
        {
            _idle.Add(lease);
        }

        Dispatch();
    }

    private void Drop(Lease lease)
    {
        if (_open.Remove(lease))
        {
            _ = lease.Lost.CancelAsync();
            lease.Connection.Close();
        }
    }

    private void EndFilling()
    {
        _target = 0;
        _filled?.SetResult();
        _filled = null;
    }

    private void FailWaiters(Exception error)
    {
        foreach (var waiter in _reads.Waiters.Concat(_writes.Waiters))
        {
            waiter.SetException(error);
        }

        _reads.Waiters.Clear();
        _writes.Waiters.Clear();
        EndFilling();
    }

    /// <summary>An open connection of the pool.</summary>
    internal sealed class Lease(T connection, long openedAt)
    {
        public T Connection => connection;

        public long OpenedAt => openedAt;

        /// <summary>Cancelled when the pool gives the connection up.</summary>
        public CancellationTokenSource Lost { get; } = new();

        public long RentedAt { get; set; }

        /// <summary>The lane of the current request, or null if there is none.</summary>
        public Lane? Lane { get; set; }
    }

    /// <summary>The reads or the writes.</summary>
    internal sealed class Lane(ServiceWatch service)
    {
        public ServiceWatch Service => service;

        public LinkedList<Waiter> Waiters { get; } = [];

        public int Busy { get; set; }
    }

    internal sealed class Waiter(long? queuedAt, TimeSpan timeout)
        : TaskCompletionSource<Lease>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        /// <summary>The start of the wait, or null for a probe.</summary>
        public long? QueuedAt => queuedAt;

        public TimeSpan Timeout => timeout;

        /// <summary>The wait once it has ended. Null for a probe, or if the store was sent nothing meanwhile.</summary>
        public ConnectionWait? Wait { get; set; }
    }
}
