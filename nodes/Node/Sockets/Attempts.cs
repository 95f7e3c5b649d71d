using System.Threading.Tasks.Sources;

namespace Testbed.Node.Sockets;

/// <summary>
/// Retries a non-blocking read or write after each readiness event until it succeeds. An instance serves one direction
/// of a socket, one operation at a time.
/// </summary>
/// <param name="attempt">Performs the I/O and returns its result, or <see cref="NotReady"/> if it would block.</param>
internal sealed class Attempts(Func<int> attempt) : IValueTaskSource<int>, IThreadPoolWorkItem
{
    public const int NotReady = -1;

    // The values of _state. News means that a readiness event has arrived since the last I/O attempt began. NoNews
    // means that none has. Waiting means that an operation is blocked until the next event.
    private const int News = 0;
    private const int NoNews = 1;
    private const int Waiting = 2;

    private ManualResetValueTaskSourceCore<int> _result;
    private int _state;

    // The cancellation registration is reused, because most callers pass the same token every time. This does not leak,
    // because the token lives only as long as the connection.
    private CancellationToken _token;
    private CancellationTokenRegistration _registration;

    /// <summary>Returns the result of the first successful attempt. Each attempt waits for a readiness event.</summary>
    public ValueTask<int> RunAsync(CancellationToken cancel)
    {
        if (cancel != _token)
        {
            _registration.Unregister();
            _token = cancel;
            _registration = cancel.UnsafeRegister(static self => ((Attempts)self!).TellElsewhere(), this);
        }

        _result.Reset();
        var result = new ValueTask<int>(this, _result.Version);
        if (!Waits())
        {
            Execute();
        }

        return result;
    }

    /// <summary>Signals readiness. A waiting operation and its continuation run on the calling thread.</summary>
    public void Tell()
    {
        if (Wakes())
        {
            Execute();
        }
    }

    /// <summary>
    /// Signals readiness and resumes any waiting operation on the thread pool. Safe to call while holding locks.
    /// </summary>
    public void TellElsewhere()
    {
        if (Wakes())
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    public void Execute()
    {
        int result;
        try
        {
            do
            {
                _token.ThrowIfCancellationRequested();
                result = attempt();
            }
            while (result == NotReady && !Waits());
        }
        catch (Exception failed)
        {
            // A socket event may have coincided with the cancellation, so preserve it for the next caller.
            Volatile.Write(ref _state, News);
            _result.SetException(failed);
            return;
        }

        if (result != NotReady)
        {
            _result.SetResult(result);
        }
    }

    int IValueTaskSource<int>.GetResult(short token) => _result.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);

    // Consumes a pending event and returns false, or enters the waiting state and returns true.
    private bool Waits()
    {
        if (Interlocked.CompareExchange(ref _state, Waiting, NoNews) == NoNews)
        {
            return true;
        }

        Interlocked.Exchange(ref _state, NoNews);
        return false;
    }

    // Returns true if a waiting operation must be resumed. Otherwise records the event as pending.
    private bool Wakes()
    {
        while (Volatile.Read(ref _state) is not News and var seen)
        {
            if (Interlocked.CompareExchange(ref _state, seen == Waiting ? NoNews : News, seen) == seen)
            {
                return seen == Waiting;
            }
        }

        return false;
    }
}
