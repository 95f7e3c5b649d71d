using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// This node's latest vote, its own or another's, on its way to the disk. It counts, and leaves, only once it
/// is durable. No further election could have this node's vote sooner, so the present one is given that time;
/// but not for ever, since the disk may stand still.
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

    /// <summary>Until when it is waited for; a time long past when there is none.</summary>
    public readonly long TimeoutEnds => _stage == Stage.No ? long.MinValue : _sinceMicros + maxMicros;

    /// <summary>The node has voted, and has not written it.</summary>
    public void Begin(long nowMicros) => (_stage, _sinceMicros) = (Stage.Wanted, nowMicros);

    /// <summary>It was handed to the disk under this sequence, unless that was done before.</summary>
    public void Written(LogSequence sequence) =>
        (_stage, _sequence) = _stage == Stage.Wanted ? (Stage.Writing, sequence.Value) : (_stage, _sequence);

    /// <summary>
    /// Records up to this sequence are durable. True when it was among them, with the time that it took.
    /// </summary>
    public bool TryEnd(LogSequence upTo, long nowMicros, out long tookMicros)
    {
        tookMicros = nowMicros - _sinceMicros;
        var isDurable = _stage == Stage.Writing && _sequence <= upTo.Value;
        _stage = isDurable ? Stage.No : _stage;
        return isDurable;
    }

    /// <summary>So much time is not the disk's: this process stood still.</summary>
    public void Forgive(long micros) => _sinceMicros += micros;

    /// <summary>Nobody needs it any more.</summary>
    public void Forget() => _stage = Stage.No;
}
