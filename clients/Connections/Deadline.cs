using Testbed.Operations;

namespace Testbed.Clients.Connections;

/// <summary>
/// The time limit of one operation. A wait that ends with a connection does not use it up. Otherwise a full pool would
/// send each request just before its deadline, and a store that is merely slow would seem to answer none.
/// </summary>
internal sealed class Deadline : IDisposable
{
    /// <summary>The error of an operation that timed out in the client's own queue.</summary>
    public static readonly StoreFault PoolFull = new("the client had no free connection", IsTransient: false);

    private readonly TimeLimit _source;
    private readonly TimeProvider _time;
    private readonly long _begun;
    private TimeSpan _ownWait;
    private TimeSpan _storeWait;

    // The part of the store's wait during which it still answered within the timeout.
    private TimeSpan _slowWait;

    public Deadline(long timeoutMicros, TimeProvider time, CancellationToken stop)
    {
        Timeout = TimeSpan.FromMicroseconds(timeoutMicros);
        (_time, _begun) = (time, time.GetTimestamp());
        _source = new TimeLimit(Timeout, time, stop);
    }

    public TimeSpan Timeout { get; }

    public CancellationToken Token => _source.Token;

    /// <summary>
    /// The time spent waiting for a connection while the store was serving the others. A wait during a short stall is
    /// included only if the operation outlasts its timeout, because a store that answers in time must never seem late.
    /// </summary>
    public TimeSpan Queued => IsOverdue ? _ownWait + _slowWait : _ownWait;

    /// <summary>
    /// True if the operation has timed out because of such a wait. That includes one that got its connection just as
    /// the timer fired, so this does not prove that it was never sent.
    /// </summary>
    public bool EndedInQueue => _source.IsCancellationRequested && Queued >= Timeout / 2
        && _time.GetElapsedTime(_begun) - Queued < Timeout / 2;

    private bool IsOverdue => _source.IsCancellationRequested || _time.GetElapsedTime(_begun) - _ownWait >= Timeout;

    /// <summary>Records a wait for a connection, and postpones the deadline unless it has passed.</summary>
    public void AddWait(ConnectionWait wait)
    {
        _ownWait += wait.Own;
        _storeWait += wait.Store;
        _slowWait += wait.HasStoreFailed ? TimeSpan.Zero : wait.Store;

        // The limit keeps an operation that is retried during an outage from waiting for ever.
        var postponed = _ownWait + (_storeWait < Timeout ? _storeWait : Timeout);
        var left = Timeout + postponed - _time.GetElapsedTime(_begun);
        _source.Restart(left > TimeSpan.Zero ? left : TimeSpan.Zero);
    }

    /// <summary>Adds the time in the queue to an operation's result.</summary>
    public ClientAnswer Report(ClientAnswer answer)
    {
        if (!EndedInQueue || answer.Outcome is not (Outcome.Failed or Outcome.Unknown))
        {
            return answer with { Queued = Queued };
        }

        return answer with { Queued = Queued, EndedInQueue = true, Reason = PoolFull.Reason, Words = null };
    }

    public void Dispose() => _source.Dispose();
}
