using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Harness.Runs.Measurements;

/// <summary>
/// Chooses the node sampling interval. A sample costs the node and the harness milliseconds, which raises tail latency,
/// so sampling is frequent only while the cluster's state may change.
/// </summary>
internal static class SamplePace
{
    public static readonly TimeSpan Frequent = TimeSpan.FromMilliseconds(250);
    public static readonly TimeSpan Rare = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The sampling interval for soak tests. They need enough samples for memory and CPU trends, and tolerate a small
    /// effect on tail latency.
    /// </summary>
    public static readonly TimeSpan OfSoak = TimeSpan.FromMilliseconds(750);

    /// <summary>
    /// Frequent sampling starts this long before a kill, because a killed node's resource usage since its last sample
    /// is lost.
    /// </summary>
    private const long BeforeKillNanos = 500_000_000;

    /// <summary>How long to sample frequently after a change, to cover an election or a node's startup.</summary>
    private const long AfterChangeNanos = 2_000_000_000;

    /// <param name="measuredNanos">The time since the measurement began, or null before the warm-up.</param>
    /// <param name="isRecovering">True if a node is starting or catching up, or if there is no leader.</param>
    public static TimeSpan At(long? measuredNanos, FaultPlan plan, bool isRecovering) =>
        isRecovering || plan.Faults.Any(fault => MayChangeCluster(fault, measuredNanos)) ? Frequent : Rare;

    public static bool IsOnPeak(Threshold threshold) =>
        NodeMetric.All.Any(metric => !metric.IsCounter && metric.SummaryName == threshold.Metric.Name);

    private static bool MayChangeCluster(PlannedFault fault, long? nowNanos)
    {
        var isTimedKill = fault.Kind == FaultKinds.Kill && fault is { Trigger: null, Phase: FaultPhase.Measured };
        if (!isTimedKill)
        {
            return true;
        }

        return nowNanos - fault.AtNanos is >= -BeforeKillNanos and < AfterChangeNanos
            || nowNanos - fault.HealAtNanos is >= 0 and < AfterChangeNanos;
    }
}
