using Testbed.Evaluation;
using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Detects nodes that are still warming up. Their JIT compiler would use a large and variable share of a short round's
/// CPU time, which dilutes a change and widens its confidence interval.
/// </summary>
internal static class ColdStart
{
    /// <summary>
    /// Nodes are considered to be still warming up if their CPU usage during the warm-up exceeds their steady-state
    /// usage by this factor. With a 2 s warm-up, the ratio is about 1 for native stores and 1.7 for Garnet.
    /// </summary>
    private const double ColdRatio = 1.3;

    public static bool ShowsIn(RunData run) =>
        BusyCpus(run, PhaseNames.WarmUp) > ColdRatio * BusyCpus(run, PhaseNames.Steady);

    /// <summary>Returns the nodes' average CPU use in a phase, or null if the run has no such phase.</summary>
    private static double? BusyCpus(RunData run, string phase)
    {
        if (run.Summary.Phases.FirstOrDefault(each => each.Name == phase) is not { } span)
        {
            return null;
        }

        var cpuSeconds = CpuSecondsAt(run, span.EndNs) - CpuSecondsAt(run, span.StartNs);
        return cpuSeconds / ((span.EndNs - span.StartNs) / 1e9);
    }

    /// <summary>
    /// Returns the nodes' total CPU time at the given instant, using each node's nearest sample. Samples are taken
    /// close to the phase boundaries.
    /// </summary>
    private static double? CpuSecondsAt(RunData run, long nanos) => run.Nodes
        .GroupBy(row => row.Node)
        .Sum(rows => rows.MinBy(row => Math.Abs(row.TNs - nanos))!.CpuSeconds);
}
