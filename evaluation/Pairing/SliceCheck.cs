using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>
/// Validates time-sliced runs against continuous runs. A store can clear its backlog during another configuration's
/// time slice, so time slicing favours a store that is limited by a disk or a quota.
/// </summary>
public static class SliceCheck
{
    /// <summary>
    /// Returns a message for each configuration that performs much worse in a continuous run than in a time-sliced run,
    /// keyed by configuration name.
    /// </summary>
    /// <param name="sliced">One time-sliced run per configuration, in the same order as
    /// <paramref name="real"/>.</param>
    public static IReadOnlyDictionary<string, string> Disagreements(
        IReadOnlyList<string> names, IReadOnlyList<RunData> sliced, IReadOnlyList<RunData> real)
    {
        SoakRun[] soaks = [.. real.Select(run => new SoakRun(new RunAnalysis(run)))];
        double? quietestP99 = soaks.Min(run => run.Latency(LatencyPoint.P99));
        Dictionary<string, string> found = [];
        foreach ((string name, RunData inSlices, SoakRun soak) in names.Zip(sliced, soaks))
        {
            if (Disagreement(new SoakRun(new RunAnalysis(inSlices)), soak, quietestP99) is { } what)
            {
                found[name] = $"{name} has {what}";
            }
        }

        return found;
    }

    /// <summary>Gives each configuration's goodput both ways, since a small bias contradicts nothing.</summary>
    public static string Peaks(IReadOnlyList<string> names, IReadOnlyList<RunData> sliced, IReadOnlyList<RunData> real)
    {
        IEnumerable<string> sides = names.Select((name, i) =>
            $"{name} reached {Goodput(real[i])} in real time and {Goodput(sliced[i])} in slices");
        return $"peak: {string.Join("; ", sides)}.";

        static string Goodput(RunData run) => Units.Rate(new RunAnalysis(run).Goodput);
    }

    private static string? Disagreement(SoakRun sliced, SoakRun real, double? quietestP99)
    {
        if (real.Latency(LatencyPoint.P50) > (2 * sliced.Latency(LatencyPoint.P50)) + 2_000)
        {
            return Clause("a p50", run => Units.Micros(run.Latency(LatencyPoint.P50)));
        }

        // If every configuration has high tail latency, assume that the machine is the cause.
        double? p99 = real.Latency(LatencyPoint.P99);
        if (p99 > (4 * sliced.Latency(LatencyPoint.P99)) + 25_000 && p99 > 4 * quietestP99)
        {
            return Clause("a p99", run => Units.Micros(run.Latency(LatencyPoint.P99)));
        }

        if (real.FailedShare > (2 * sliced.FailedShare) + 0.01)
        {
            return Clause("a failure rate", run => Units.Percent(run.FailedShare));
        }

        bool isSlower = !real.HasFixedRate && real.Goodput < 0.7 * sliced.Goodput;
        return isSlower ? Clause("a goodput", run => Units.Rate(run.Goodput)) : null;

        string Clause(string what, Func<SoakRun, string> value) =>
            $"{what} of {value(real)} in real time, but {value(sliced)} in slices";
    }
}
