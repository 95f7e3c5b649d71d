using Testbed.Client;
using Testbed.Harness.Stores;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Asks a built-in node to inject faults into itself, and reads the metrics that confirm them. Throws
/// <see cref="NodeControlException"/> if the node refuses or does not respond.
/// </summary>
internal sealed class NodeAdminClient(int node, string address, string? certificates, TimeProvider time) : IDisposable
{
    private const int Readings = 3;

    private readonly NodeProbe _probe = new(address, certificates);

    /// <summary>Sends a fault command. An empty command only queries the current fault state.</summary>
    public async Task<NodeFaultState> InjectAsync(FaultCommand fault, CancellationToken cancel)
    {
        try
        {
            return await _probe.InjectAsync(fault, cancel);
        }
        catch (FaultRefusedException refused)
        {
            throw new NodeControlException(FormattableString.Invariant($"n{node}: {refused.Message}"));
        }
    }

    /// <summary>Returns the node's log write counters since startup, or null if it does not respond.</summary>
    public async Task<LogWrites?> WritesAsync(CancellationToken cancel)
    {
        var status = NodeStatus.Of(await _probe.StatusAsync(cancel));
        return status?.Number("log_write_micros_count") is { } count
            && status?.Number("log_write_micros_sum") is { } micros
            ? new LogWrites(count, micros, time.GetElapsedTime(0)) : null;
    }

    /// <summary>
    /// Compares the node's clocks with the harness's. Takes several readings and uses the one with the shortest round
    /// trip, which is the most accurate.
    /// </summary>
    public async Task<ClockReading> ClockAsync(CancellationToken cancel)
    {
        var (best, quickest) = (new ClockReading(), TimeSpan.MaxValue);
        for (var i = 0; i < Readings; i++)
        {
            var begun = time.GetTimestamp();
            var told = await InjectAsync(new FaultCommand(), cancel);
            var (ours, took) = (time.GetUtcNow(), time.GetElapsedTime(begun));
            if (took < quickest)
            {
                var half = took / 2;
                var at = time.GetElapsedTime(0, begun) + half;
                (best, quickest) = (new ClockReading(told.WallTime - (ours - half), told.Uptime, at), took);
            }
        }

        return best;
    }

    public void Dispose() => _probe.Dispose();
}

/// <summary>The number and total duration of log writes, including their syncs.</summary>
internal sealed record LogWrites(long Count, long SumMicros, TimeSpan At)
{
    public double MeanMillis => SumMicros / 1e3 / Math.Max(1, Count);

    /// <summary>Returns the difference from an earlier reading.</summary>
    public LogWrites Since(LogWrites earlier) =>
        new(Count - earlier.Count, SumMicros - earlier.SumMicros, At);

    /// <summary>Returns the writes per second since an earlier reading.</summary>
    public double PerSecond(LogWrites earlier) =>
        (Count - earlier.Count) / (At - earlier.At).TotalSeconds;
}

/// <summary>A reading of a node's clocks.</summary>
/// <param name="Ahead">How far the node's wall clock is ahead of the harness's.</param>
/// <param name="Uptime">The node's monotonic clock.</param>
/// <param name="At">The harness's monotonic clock at the same moment.</param>
internal readonly record struct ClockReading(TimeSpan Ahead, TimeSpan Uptime, TimeSpan At)
{
    /// <summary>
    /// Returns how much faster the node's clock has run than the harness's since an earlier reading, in percent.
    /// </summary>
    public double PercentFaster(ClockReading earlier) =>
        100 * (((Uptime - earlier.Uptime) / (At - earlier.At)) - 1);
}
