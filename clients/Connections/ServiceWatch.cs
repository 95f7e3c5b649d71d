namespace Testbed.Clients.Connections;

/// <summary>
/// Decides who is responsible for a wait for a connection: the client, if the store kept answering the requests that
/// held the connections, or the store, if it stalled. Not thread-safe.
/// </summary>
internal sealed class ServiceWatch(TimeSpan roundTrip, TimeProvider time)
{
    private static readonly TimeSpan ShortestStall = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The queue that a stall leaves behind is the store's for as long as the stall lasted, up to this.
    /// </summary>
    private static readonly TimeSpan LongestBacklog = TimeSpan.FromSeconds(2);

    /// <summary>The pool counts as overloaded for this long after a long wait that the store did not cause.</summary>
    private static readonly TimeSpan OverloadMemory = TimeSpan.FromMilliseconds(500);

    /// <summary>A request that arrives after a stall waits this long only if the pool is too small.</summary>
    private static readonly TimeSpan LongestBacklogWait = TimeSpan.FromMilliseconds(500);

    // The usual duration of a request, as a moving average that one stall cannot raise much.
    private TimeSpan _usual = roundTrip;
    private int _busy;

    // The time of the last response, or of the first request after an idle period.
    private long _quietSince;
    private long _answeredAt = long.MinValue;

    // Waits that began before this time were caused by a stall or a failure.
    private long _backlogUntil = long.MinValue;

    // Waits that began before this time were caused by a failure, or by a response that came after its timeout.
    private long _failedUntil = long.MinValue;

    // Waits that began before this time may be for the logins to a node that was unreachable.
    private long _refillingUntil = long.MinValue;

    // The latest period in which the store stalled or failed.
    private long _troubleFrom = long.MinValue;
    private long _troubleUntil = long.MinValue;

    // The last time at which a request had waited long although the store was serving. Null if none ever had.
    private long? _overloadedAt;

    private bool IsStalled => _busy > 0 && time.GetElapsedTime(_quietSince) > ShortestStall + (3 * _usual);

    public void Sent()
    {
        if (_busy++ == 0)
        {
            _quietSince = time.GetTimestamp();
        }
    }

    public void Ended(long sentAt, bool isAnswered)
    {
        var now = time.GetTimestamp();
        if (IsStalled || !isAnswered)
        {
            Excuse(sentAt, time.GetElapsedTime(sentAt), isFailure: !isAnswered);
        }

        _busy--;
        if (isAnswered)
        {
            var took = Math.Min(time.GetElapsedTime(sentAt).Ticks, (2 * _usual.Ticks) + (ShortestStall.Ticks / 10));
            _usual += (TimeSpan.FromTicks(took) - _usual) / 8;
            _quietSince = now;
            _answeredAt = now;
        }
    }

    /// <summary>
    /// Records that the node was unreachable, so that the requests that queued meanwhile arrive at once.
    /// </summary>
    public void Reconnected()
    {
        Excuse(_quietSince, LongestBacklog, isFailure: true);
        _refillingUntil = _backlogUntil;
    }

    /// <summary>
    /// Records the end of a wait, and returns who is responsible for it. Returns null if the store was sent nothing in
    /// that time, and has not just failed.
    /// </summary>
    public ConnectionWait? EndWait(long queuedAt, TimeSpan timeout)
    {
        var hasFailed = queuedAt <= _failedUntil || (_busy > 0 && time.GetElapsedTime(_quietSince) >= timeout);
        if (_busy == 0 && _answeredAt < queuedAt && !(hasFailed && IsInBacklog(queuedAt)))
        {
            return null;
        }

        var waited = time.GetElapsedTime(queuedAt);
        var own = OwnPartOfWait(queuedAt, waited);
        if (own >= ShortestStall)
        {
            _overloadedAt = time.GetTimestamp();
        }

        return new ConnectionWait(own, waited - own, hasFailed);
    }

    private TimeSpan OwnPartOfWait(long queuedAt, TimeSpan waited)
    {
        var isInBacklog = IsInBacklog(queuedAt);
        if (!IsStalled && !isInBacklog)
        {
            return waited;
        }

        var troubleBegan = isInBacklog ? _troubleFrom : _quietSince;
        var wasOverloaded = _overloadedAt is { } at && time.GetElapsedTime(at, troubleBegan) < OverloadMemory;
        if (!wasOverloaded || _answeredAt < queuedAt)
        {
            return TimeSpan.Zero;
        }

        // The queue is older than the trouble, so it is no backlog. Only the trouble itself is the store's.
        var own = time.GetElapsedTime(queuedAt, _answeredAt);
        var from = Math.Max(queuedAt, _troubleFrom);
        var until = Math.Min(_answeredAt, _troubleUntil);
        return from < until ? own - time.GetElapsedTime(from, until) : own;
    }

    private bool IsInBacklog(long queuedAt)
    {
        if (queuedAt <= _troubleUntil || queuedAt <= _refillingUntil)
        {
            return true;
        }

        return queuedAt <= _backlogUntil && time.GetElapsedTime(queuedAt) < LongestBacklogWait;
    }

    private void Excuse(long troubleFrom, TimeSpan backlog, bool isFailure)
    {
        if (troubleFrom > _troubleUntil)
        {
            _troubleFrom = troubleFrom;
        }

        _troubleUntil = time.GetTimestamp();
        var seconds = Math.Min(backlog.TotalSeconds, LongestBacklog.TotalSeconds);
        _backlogUntil = Math.Max(_backlogUntil, _troubleUntil + (long)(seconds * time.TimestampFrequency));
        if (isFailure)
        {
            _failedUntil = _backlogUntil;
        }
    }
}
