using Testbed.Faults;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// How often the nodes are sampled. A sample costs a node and the harness milliseconds, which show in the tail, so
/// samples are frequent only while the state of the cluster may change.
/// </summary>
internal static class SamplePace
{
    public static readonly TimeSpan Frequent = TimeSpan.FromMilliseconds(250);
    public static readonly TimeSpan Rare = TimeSpan.FromSeconds(2);

    /// <summary>A soak round judges the curves of memory and CPU time, and only gross changes of the tail.</summary>
    public static readonly TimeSpan OfSoak = TimeSpan.FromMilliseconds(750);

    /// <summary>What a node has used since its last sample is lost when it is killed.</summary>
    private const long BeforeKillNanos = 500_000_000;

    /// <summary>Time for an election or a start.</summary>
    private const long AfterChangeNanos = 2_000_000_000;

    /// <param name="measuredNanos">Time since the measured time began; null before the warm-up.</param>
    /// <param name="isRecovering">A node is starting or catching up, or none leads.</param>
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
