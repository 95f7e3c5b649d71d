namespace Testbed.Clients.Connections;

/// <summary>
/// Runs the logins to one node in the background, each with its own deadline. Logins that make no progress keep
/// running, but no longer count, so that they cannot delay another attempt. Thread-safe.
/// </summary>
/// <param name="opened">Receives each new connection, even if nobody needs it any more.</param>
/// <param name="failed">Receives the error of each login that failed before its deadline.</param>
internal sealed class Dialer<T>(
    Func<CancellationToken, Task<T>> logIn, Action<T> opened, Action<Exception> failed, TimeProvider time)
    : IDisposable
{
    /// <summary>A driver's own timeout may end a login this much before ours.</summary>
    private static readonly TimeSpan TimeoutMargin = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();

    // The logins in progress that count. Raising the round writes them all off.
    private int _counted;
    private int _round;

    // The time at which a login last began or ended.
    private long _changedAt;

    // The time since which logins have been in progress and none has ended. Null if the last event was an end.
    private long? _waitingSince;

    // True if the last login succeeded. Otherwise only one login counts at a time.
    private bool _isProven;
    private TimeSpan? _lastLogin;

    // The start of the last login that got the full deadline while others hung. Null once any login has ended.
    private long? _patientSince;

    /// <summary>Is called once a successful login no longer counts as in progress. May be null.</summary>
    public Action? Delivered { get; init; }

    /// <summary>Starts logins until the given number is in progress. Call it again while more are needed.</summary>
    /// <param name="isPatient">True to wait for twice a login's usual time, which saves logins but notices a hang
    /// later.</param>
    public void Want(int count, bool isPatient = false)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_changedAt) > ConnectionPolicy.LoginTimeout)
            {
                _waitingSince = null;
            }

            if (_counted > 0 && time.GetElapsedTime(_changedAt) >= Patience(isPatient))
            {
                WriteOff();
                _isProven = false;
            }

            var wanted = _isProven ? count : Math.Min(count, 1);
            while (_counted < wanted && !_stop.IsCancellationRequested)
            {
                _counted++;
                _changedAt = time.GetTimestamp();
                _waitingSince ??= _changedAt;
                var round = _round;
                var limit = LimitOfNext();
                _ = Task.Run(() => LogInAsync(round, limit));
            }
        }
    }

    /// <summary>Stops counting the logins in progress, because a login elsewhere has just succeeded.</summary>
    public void Restart()
    {
        lock (_lock)
        {
            WriteOff();
            _waitingSince = null;
            _isProven = true;
            _lastLogin ??= TimeSpan.Zero;
        }
    }

    public void Dispose() => _stop.Cancel();

    private void WriteOff()
    {
        _round++;
        _counted = 0;
    }

    private TimeSpan Patience(bool isPatient)
    {
        if (_lastLogin is not { } usual)
        {
            return ConnectionPolicy.FirstLoginPatience;
        }

        var patience = ConnectionPolicy.LoginPatience(time.GetElapsedTime(_waitingSince ?? _changedAt));
        return isPatient ? (2 * usual) + (4 * patience) : patience;
    }

    /// <summary>
    /// Returns a new login's deadline. While logins hang, only one at a time gets the full deadline, so that the others
    /// do not fill a pooler that accepts them.
    /// </summary>
    private TimeSpan LimitOfNext()
    {
        if (_isProven || _lastLogin is not { } usual)
        {
            return ConnectionPolicy.LoginTimeout;
        }

        var isFirst = _patientSince is not { } since || time.GetElapsedTime(since) >= ConnectionPolicy.LoginTimeout;
        _patientSince = isFirst ? time.GetTimestamp() : _patientSince;
        return isFirst ? ConnectionPolicy.LoginTimeout : ConnectionPolicy.RepeatedLoginTimeout + (2 * usual);
    }

    private async Task LogInAsync(int round, TimeSpan limit)
    {
        var begun = time.GetTimestamp();
        using var timeout = new CancellationTokenSource(limit, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stop.Token);
        T connection;
        try
        {
            connection = await logIn(deadline.Token);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A login that timed out was written off long ago, and says nothing about the node's present state.
            if (time.GetElapsedTime(begun) < limit - TimeoutMargin)
            {
                End(round, took: null);
                failed(e);
            }

            return;
        }

        // Deliver first, so that the owner never sees a connection as neither open nor in progress.
        opened(connection);
        End(round, time.GetElapsedTime(begun));
        Delivered?.Invoke();
    }

    /// <param name="took">The duration of a successful login, or null if it failed.</param>
    private void End(int round, TimeSpan? took)
    {
        lock (_lock)
        {
            // A balancer gives up old logins one after another. That is no progress for a newer one that hangs.
            if (round == _round || took is not null)
            {
                _changedAt = time.GetTimestamp();
            }

            _waitingSince = null;
            _patientSince = null;
            _isProven = took is not null;
            if (round == _round)
            {
                _counted--;
                _lastLogin = took ?? _lastLogin;
            }
            else
            {
                _lastLogin ??= took;
            }
        }
    }
}
