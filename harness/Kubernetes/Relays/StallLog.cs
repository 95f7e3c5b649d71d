using Testbed.Results;

namespace Testbed.Harness.Kubernetes.Relays;

/// <summary>
/// Finds the periods in which the way to the relay carried nothing, from the times of echoes that take that way one
/// after another. It is thread-safe.
/// </summary>
internal sealed class StallLog
{
    /// <summary>The pause between an answer and the next echo.</summary>
    public const long IntervalNanos = 25_000_000;

    /// <summary>An echo may be this much later than twice its best time. No outage is shorter.</summary>
    private const long JitterNanos = 100_000_000;

    /// <summary>After a stall of this length, the clients have usually given up on their connections.</summary>
    private const long TimeoutNanos = 1_000_000_000;

    /// <summary>The time that clients need to replace their connections. It counts as a part of the stall.</summary>
    private const long ReconnectNanos = 1_500_000_000;

    private readonly Lock _lock = new();
    private readonly List<Period> _stalls = [];
    private long? _answeredNanos;
    private long _bestNanos = long.MaxValue;
    private bool _isBroken;

    public bool HasAnswered => _answeredNanos is not null;

    /// <summary>The number of times that the echo has lost its connection.</summary>
    public int Breaks { get; private set; }

    public void Answered(long sentNanos, long nowNanos)
    {
        lock (_lock)
        {
            _bestNanos = Math.Min(_bestNanos, nowNanos - sentNanos);
            if (Current(nowNanos) is { } stall)
            {
                var reconnects = _isBroken || stall.Length >= TimeoutNanos;
                _stalls.Add(reconnects ? stall with { Until = nowNanos + ReconnectNanos } : stall);
            }

            _answeredNanos = nowNanos;
            _isBroken = false;
        }
    }

    public void Broke()
    {
        lock (_lock)
        {
            Breaks += _isBroken ? 0 : 1;
            _isBroken = true;
        }
    }

    /// <summary>Returns the stall that has not ended yet, or null.</summary>
    public Period? Current(long nowNanos)
    {
        lock (_lock)
        {
            if (_answeredNanos is not { } since)
            {
                return null;
            }

            var isLate = nowNanos - since > IntervalNanos + (2 * _bestNanos) + JitterNanos;
            return isLate || _isBroken ? new Period(since, nowNanos) : null;
        }
    }

    /// <summary>Returns the stalls since the last call and the current one, with times relative to now.</summary>
    public List<Period> Take(long nowNanos)
    {
        lock (_lock)
        {
            List<Period> all = Current(nowNanos) is { } open ? [.. _stalls, open] : [.. _stalls];
            _stalls.Clear();
            return all.ConvertAll(stall => new Period(stall.From - nowNanos, stall.Until - nowNanos));
        }
    }
}
