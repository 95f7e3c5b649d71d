namespace Testbed.Node.Faults;

/// <summary>
/// The clocks that a node's core sees: the system's, until they are told to be wrong. Monotonic time never
/// decreases, whatever it is told. Any thread.
/// </summary>
internal sealed class FaultyClock : TimeProvider
{
    private const long Million = 1_000_000;

    private readonly TimeProvider _system;
    private readonly Lock _gate = new();

    // When it was last told a speed: what the system's monotonic clock showed, and what this one did.
    private long _systemFrom;
    private long _shownFrom;
    private int _fasterPpm;
    private TimeSpan _ahead;

    public FaultyClock(TimeProvider system)
    {
        _system = system;
        _systemFrom = _shownFrom = system.GetTimestamp();
    }

    public override long TimestampFrequency => _system.TimestampFrequency;

    /// <summary>
    /// How far the wall clock is to be ahead, and how much faster than the system's both are to run, from now
    /// on. Null: as it is.
    /// </summary>
    public void Set(TimeSpan? ahead, int? fasterPpm)
    {
        lock (_gate)
        {
            _ahead = ahead ?? _ahead;
            if (fasterPpm is { } ppm)
            {
                // With the old speed goes what the wall clock has gained by it.
                var system = _system.GetTimestamp();
                (_shownFrom, _systemFrom) = (_shownFrom + Shown(system - _systemFrom), system);
                _fasterPpm = ppm;
            }
        }
    }

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            return _shownFrom + Shown(_system.GetTimestamp() - _systemFrom);
        }
    }

    public override DateTimeOffset GetUtcNow()
    {
        lock (_gate)
        {
            var passed = _system.GetTimestamp() - _systemFrom;
            return _system.GetUtcNow() + _ahead
                + TimeSpan.FromSeconds((double)(Shown(passed) - passed) / TimestampFrequency);
        }
    }

    // In two steps, so that a product never overflows.
    private long Shown(long passed) =>
        passed + (passed / Million * _fasterPpm) + (passed % Million * _fasterPpm / Million);
}
