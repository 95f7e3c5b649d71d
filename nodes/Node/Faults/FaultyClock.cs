namespace Testbed.Node.Faults;

/// <summary>
/// A clock that follows the system clock but supports injected offset and drift. Monotonic time never decreases.
/// Thread-safe.
/// </summary>
internal sealed class FaultyClock : TimeProvider
{
    private const long Million = 1_000_000;

    private readonly TimeProvider _system;
    private readonly Lock _gate = new();

    // The monotonic timestamps of the system clock and of this clock when the drift was last set.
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
    /// Sets the wall clock's offset and the drift of both clocks in parts per million. A null argument leaves that
    /// setting unchanged.
    /// </summary>
    public void Set(TimeSpan? ahead, int? fasterPpm)
    {
        lock (_gate)
        {
            _ahead = ahead ?? _ahead;
            if (fasterPpm is { } ppm)
            {
                // Changing the rate also discards the drift that the wall clock has accumulated.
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

    // Scales the quotient and remainder separately to avoid overflow.
    private long Shown(long passed) =>
        passed + (passed / Million * _fasterPpm) + (passed % Million * _fasterPpm / Million);
}
