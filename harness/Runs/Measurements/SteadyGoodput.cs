using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>The number of operations that had succeeded promptly at a time.</summary>
internal readonly record struct SuccessCount(long Nanos, long Count);

/// <summary>Compares goodput with that before the first fault, while the run is in progress.</summary>
internal sealed class SteadyGoodput(LoadShape shape, long warmupNanos)
{
    /// <summary>If fewer successes are expected, chance decides whether they come.</summary>
    private const int MinExpected = 5;

    private SuccessCount _begin;
    private SuccessCount? _end;

    public void Begin(SuccessCount measurementStart) => _begin = measurementStart;

    /// <summary>Ends the steady time. Only the first call counts.</summary>
    public void End(SuccessCount fault) => _end ??= fault;

    /// <summary>Returns false if goodput was normal in the interval, or if that cannot be known.</summary>
    public bool IsDown(SuccessCount from, SuccessCount until)
    {
        if (_end is not { } end || end.Nanos - _begin.Nanos < RecoveryMetrics.MinBaselineNanos)
        {
            return false;
        }

        var load = (LoadUntil(until) - LoadUntil(from)) / (LoadUntil(end) - LoadUntil(_begin));
        var expected = (end.Count - _begin.Count) * load;
        return expected >= MinExpected
            && !ServiceRules.HasGoodput(until.Count - from.Count, expected, load, ServiceRules.BriefGoodput);
    }

    /// <summary>Returns a measure of the load so far. That of a closed loop is the time.</summary>
    private double LoadUntil(SuccessCount count) =>
        shape.IsPaced ? shape.OperationsIn(count.Nanos - _begin.Nanos + warmupNanos) : count.Nanos;
}
