using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>
/// A process's local clock. It has its own origin and rate, and a wall clock that may be offset and may jump.
/// </summary>
internal sealed class SimClock(SimRandom random, ClusterShape shape)
{
    private const long WallBaseMicros = 1_700_000_000_000_000;
    private const long Million = 1_000_000;

    private long _sinceMicros;
    private long _localMicros = 1_000_000 + random.Below(100_000_000);
    private long _wallOffsetMicros = random.Between(-shape.WallErrorMicros, shape.WallErrorMicros);
    private long _ratePpm = random.Between(-shape.ClockPpm, shape.ClockPpm);

    /// <summary>
    /// Returns the local time at a given virtual time. The argument must never decrease between calls.
    /// </summary>
    public CoreTime At(long nowMicros)
    {
        var local = _localMicros + (nowMicros - _sinceMicros)
            + ((nowMicros - _sinceMicros) * _ratePpm / Million);
        return new CoreTime(local, WallBaseMicros + local + _wallOffsetMicros);
    }

    public void Jump(long micros) => _wallOffsetMicros += micros;

    /// <summary>Sets the clock's drift relative to virtual time, in parts per million, from now on.</summary>
    public void SetRate(long nowMicros, long ppm)
    {
        _localMicros = At(nowMicros).MonotonicMicros;
        _sinceMicros = nowMicros;
        _ratePpm = ppm;
    }
}
