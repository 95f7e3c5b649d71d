using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Recognises nodes that are still warming up. Their just-in-time compiler would take a large and varying part of the
/// CPU time of a short round, which dilutes a change and widens its interval.
/// </summary>
internal static class ColdStart
{
    /// <summary>Native stores are about as busy in a warm-up of 2 s as later, and Garnet 1.7 times as busy.</summary>
    private const double ColdRatio = 1.3;

    public static bool ShowsIn(RunData run) =>
        BusyCpus(run, PhaseNames.WarmUp) > ColdRatio * BusyCpus(run, PhaseNames.Steady);

    /// <summary>Null where the run has no such phase.</summary>
    private static double? BusyCpus(RunData run, string phase)
    {
        if (run.Summary.Phases.FirstOrDefault(each => each.Name == phase) is not { } span)
        {
            return null;
        }

        var cpuSeconds = CpuSecondsAt(run, span.EndNs) - CpuSecondsAt(run, span.StartNs);
        return cpuSeconds / ((span.EndNs - span.StartNs) / 1e9);
    }

    /// <summary>The nodes are sampled close to the start and the end of both phases.</summary>
    private static double? CpuSecondsAt(RunData run, long nanos) => run.Nodes
        .GroupBy(row => row.Node)
        .Sum(rows => rows.MinBy(row => Math.Abs(row.TNs - nanos))!.CpuSeconds);
}
