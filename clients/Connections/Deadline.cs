using Testbed.Operations;

namespace Testbed.Clients.Connections;

/// <summary>
/// The time limit of one operation. Time in the client's own queue does not use it up. Otherwise a full pool would send
/// each request just before its deadline, and a healthy store would seem to answer none.
/// </summary>
internal sealed class Deadline : IDisposable
{
    /// <summary>The error of an operation that timed out in the client's own queue.</summary>
    public static readonly StoreFault PoolFull = new("the client had no free connection", IsTransient: false);

    private readonly TimeLimit _source;
    private readonly TimeProvider _time;
    private readonly long _begun;

    public Deadline(long timeoutMicros, TimeProvider time, CancellationToken stop)
    {
        Timeout = TimeSpan.FromMicroseconds(timeoutMicros);
        (_time, _begun) = (time, time.GetTimestamp());
        _source = new TimeLimit(Timeout, time, stop);
    }

    public TimeSpan Timeout { get; }

    public CancellationToken Token => _source.Token;

    /// <summary>The time spent waiting for a connection while the store was serving the others.</summary>
    public TimeSpan Queued { get; private set; }

    /// <summary>
    /// True if the operation has timed out because of such a wait. That includes one that got its connection just as
    /// the timer fired, so this does not prove that it was never sent.
    /// </summary>
    public bool EndedInQueue => _source.IsCancellationRequested && Queued >= Timeout / 2
        && _time.GetElapsedTime(_begun) - Queued < Timeout / 2;

    /// <summary>Records a wait in the client's own queue, and postpones the deadline unless it has passed.</summary>
    public void AddQueued(TimeSpan wait)
    {
        Queued += wait;
        var left = Timeout + Queued - _time.GetElapsedTime(_begun);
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
