using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>Judges from finished runs whether the machine has enough CPUs for their load.</summary>
internal static class MachineLoad
{
    /// <summary>
    /// Returns the number of CPUs that runs may keep busy. Beyond it, latency is mostly the wait for a CPU, which
    /// magnifies every change in the machine's speed.
    /// </summary>
    public static double MaxBusyCpus(int cpus) => cpus * 2 / 3.0;

    /// <summary>Returns the CPUs that a run's nodes and client kept busy, or null if that is unknown.</summary>
    public static double? BusyCpus(Summary run) =>
        (run.Bytes.CpuMicrosPerOperation + run.Instrument?.CpuMicrosPerOperation) * Goodput(run) / 1e6;

    public static double Goodput(Summary run) =>
        run.Operations.Where(each => each.Phase == PhaseNames.Measured).Sum(each => each.GoodputPerSecond);
}
