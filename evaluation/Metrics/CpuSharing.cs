using System.Globalization;
using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Finds the figures that come from nodes which share one machine, and not from the store's design.</summary>
internal static class CpuSharing
{
    /// <summary>A smaller gain may be noise.</summary>
    public const double MinGain = 1.1;

    /// <summary>Returns true if the nodes compete for the CPUs of one machine.</summary>
    public static bool IsIn(RunData run)
    {
        Manifest manifest = run.Manifest;
        bool isLocal = manifest.Cluster == ClusterKind.Process.Name() || manifest.Cluster == ClusterKind.Docker.Name();
        bool hasQuota = double.TryParse(
            manifest.Options.GetValueOrDefault("node_cpus"), CultureInfo.InvariantCulture, out double quota);
        return isLocal && manifest.Nodes > 1 && !(hasQuota && quota * manifest.Nodes < run.Summary.Disturbance?.Cpus);
    }

    public static double? ClientCpus(RunAnalysis run) =>
        run.Run.Summary.Instrument?.CpuMicrosPerOperation * run.Goodput / 1e6;

    public static double? NodeCpus(RunAnalysis run) => run.Run.Summary.Bytes.CpuMicrosPerOperation * run.Goodput / 1e6;

    /// <summary>Returns true if the nodes and the client filled the CPUs that they share, in a closed loop.</summary>
    public static bool SetsGoodput(RunAnalysis run) =>
        IsIn(run.Run) && !run.Run.Manifest.Load.IsPaced && BusyShare(run) >= DisturbanceRule.BusyShare;

    /// <summary>Returns true if busy, shared CPUs served the load better while nodes were down.</summary>
    public static bool GainsWhileDown(RunAnalysis run)
    {
        if (!IsIn(run.Run) || !(BusyShare(run) >= 0.5) || run.Deepest is null || run.Run.Manifest.Load.HasStages)
        {
            return false;
        }

        Summary summary = run.Run.Summary;
        return run.Run.Manifest.Load.IsPaced
            ? Median(PhaseNames.Steady) > MinGain * Median(PhaseNames.Degraded)
            : Goodput(PhaseNames.Degraded) > MinGain * Goodput(PhaseNames.Steady);

        double? Goodput(string phase) => PhaseValues.Goodput(summary, phase).Value;

        double? Median(string phase) => PhaseValues.Latency(summary, phase, "operation", _ => true, LatencyPoint.P50).Value;
    }

    /// <summary>Returns the operations per second that would fill one CPU of the busiest node, or null.</summary>
    public static double? RatePerNodeCpu(RunAnalysis run) => 1e6 / Metrics.Get(Metrics.BusiestNodeCpu).Value(run);

    private static double? BusyShare(RunAnalysis run) =>
        (ClientCpus(run) + NodeCpus(run)) / run.Run.Summary.Disturbance?.Cpus;
}
