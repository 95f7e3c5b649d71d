namespace Testbed.Raft;

/// <summary>
/// A lease that lets the leader serve reads without contacting its followers (Ongaro's thesis, 6.4.1). A follower that
/// acknowledges a read round grants no vote for an election timeout after receiving it. Once a quorum has acknowledged
/// a round, no other leader can therefore be elected until an election timeout after the round was sent. The lease is
/// that period, shortened by the maximum clock drift. Only the node's core modifies it.
/// </summary>
/// <remarks>The lease starts at the send time of the confirmed round, on the leader's monotonic clock. Arrival times
/// are irrelevant. Rounds from another term do not extend it.</remarks>
internal sealed class ReadLease(long electionTimeoutMicros, int clockDriftPercent)
{
    /// <summary>The maximum number of send times kept. Further rounds do not extend the lease.</summary>
    private const int MaxRounds = 64;

    private readonly RingQueue<(ulong Round, long SentMicros)> _sent = new();
    private readonly long _durationMicros = electionTimeoutMicros * 100 / (100 + clockDriftPercent);
    private ulong _term;
    private bool _leads;
    private bool _isEnded;
    private long _untilMicros = long.MinValue;
    private long _lastSentMicros = long.MinValue / 2;

    /// <summary>Returns true while no other leader can have been elected.</summary>
    public bool Holds(long nowMicros) => _leads && !_isEnded && nowMicros < _untilMicros;

    /// <summary>Returns true if it is time to send a round to renew the lease.</summary>
    public bool IsDue(long nowMicros, long intervalMicros) =>
        _leads && !_isEnded && nowMicros - _lastSentMicros >= intervalMicros;

    /// <summary>Resets the lease if this node's term or leadership has changed.</summary>
    public void Follow(ulong term, bool leads)
    {
        if (term != _term || leads != _leads)
        {
            _sent.RemoveFront(_sent.Count);
            (_term, _leads, _isEnded) = (term, leads, false);
            (_untilMicros, _lastSentMicros) = (long.MinValue, long.MinValue / 2);
        }
    }

    public void Sent(ulong round, long nowMicros)
    {
        _lastSentMicros = nowMicros;
        if (_sent.Count < MaxRounds)
        {
            _sent.Add() = (round, nowMicros);
        }
    }

    /// <summary>Extends the lease after a quorum has acknowledged all rounds up to the given one.</summary>
    public void Confirmed(ulong round)
    {
        while (_sent.Count > 0 && _sent[0].Round <= round)
        {
            _untilMicros = long.Max(_untilMicros, _sent[0].SentMicros + _durationMicros);
            _sent.RemoveFront();
        }
    }

    /// <summary>
    /// Revokes the lease for the rest of the term before a leadership transfer, because votes for the successor ignore
    /// the lease. Even if the transfer fails, its messages may still be in flight.
    /// </summary>
    public void End() => _isEnded = true;
}

/// <summary>
/// Protects the leader's read lease by blocking this node from voting or campaigning for one election timeout after it
/// hears from a leader. Voting is also blocked after a restart, since the node may have heard from a leader just
/// before. Unlike the leader hint, the block is not cleared by a broken connection.
/// </summary>
internal struct VotePromise
{
    private long _micros;
    private long _untilMicros;

    /// <summary>
    /// True if a leader's message arrived since the last tick. The no-vote period is measured from the next tick,
    /// because after a stall the cached time may be older than the message.
    /// </summary>
    private bool _isHeard;

    /// <summary>
    /// Sets the length of the no-vote period and starts the first one. A length of 0 never blocks voting.
    /// </summary>
    public void Start(long micros, long nowMicros) =>
        (_micros, _untilMicros, _isHeard) = (micros, nowMicros + micros, false);

    /// <summary>Records a message from the leader. The reply is sent after the next tick.</summary>
    public void Heard() => _isHeard = _micros > 0;

    public void Tick(long nowMicros)
    {
        if (_isHeard)
        {
            (_isHeard, _untilMicros) = (false, nowMicros + _micros);
        }
    }

    /// <summary>Returns true while this node must not vote.</summary>
    public readonly bool Holds(long nowMicros) => _isHeard || nowMicros < _untilMicros;

    /// <summary>
    /// Returns the time at which this node may vote again, unless it hears from the leader before then.
    /// </summary>
    public readonly long Ends(long nowMicros) => _isHeard ? nowMicros + _micros : _untilMicros;
}
