using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Tracks the disk write of this node's latest vote, which is counted or sent only once it is durable. The election
/// timeout is deferred until the write completes, because a new election would wait for the same disk. The deferral is
/// bounded in case the disk is stuck.
/// </summary>
internal struct VoteWrite(long maxMicros)
{
    private Stage _stage;
    private long _sequence;
    private long _sinceMicros;

    private enum Stage : byte
    {
        No,
        Wanted,
        Writing,
    }

    /// <summary>The deadline for the write, or <c>long.MinValue</c> if no vote is pending.</summary>
    public readonly long TimeoutEnds => _stage == Stage.No ? long.MinValue : _sinceMicros + maxMicros;

    /// <summary>Records a new vote that has not been written yet.</summary>
    public void Begin(long nowMicros) => (_stage, _sinceMicros) = (Stage.Wanted, nowMicros);

    /// <summary>Records the sequence number of the vote's log record. Later calls have no effect.</summary>
    public void Written(LogSequence sequence) =>
        (_stage, _sequence) = _stage == Stage.Wanted ? (Stage.Writing, sequence.Value) : (_stage, _sequence);

    /// <summary>
    /// Returns true if the vote is among the records that are now durable, and reports how long the write took.
    /// </summary>
    public bool TryEnd(LogSequence upTo, long nowMicros, out long tookMicros)
    {
        tookMicros = nowMicros - _sinceMicros;
        var isDurable = _stage == Stage.Writing && _sequence <= upTo.Value;
        _stage = isDurable ? Stage.No : _stage;
        return isDurable;
    }

    /// <summary>Excludes a stall of this process from the measured write time.</summary>
    public void DiscountStall(long micros) => _sinceMicros += micros;

    /// <summary>Stops waiting for the write.</summary>
    public void Forget() => _stage = Stage.No;
}
