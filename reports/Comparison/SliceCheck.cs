using Testbed.Results;

namespace Testbed.Reports;

/// <summary>
/// Holds sliced runs against runs in real time. A store works off its backlog while the other side has its turn, so
/// slices flatter one that waits for a disk or a quota.
/// </summary>
public static class SliceCheck
{
    /// <summary>Says for each side that is far slower in real time how much, as a clause.</summary>
    /// <param name="sliced">A run of each side, as is <paramref name="real"/>.</param>
    public static IReadOnlyDictionary<string, string> Disagreements(
        IReadOnlyList<string> names, IReadOnlyList<RunData> sliced, IReadOnlyList<RunData> real)
    {
        SoakRun[] soaks = [.. real.Select(run => new SoakRun(new Findings(run)))];
        double? quietestP99 = soaks.Min(run => run.Latency(LatencyPoint.P99));
        Dictionary<string, string> found = [];
        foreach ((string name, RunData inSlices, SoakRun soak) in names.Zip(sliced, soaks))
        {
            if (Disagreement(new SoakRun(new Findings(inSlices)), soak, quietestP99) is { } what)
            {
                found[name] = $"{name} has {what}";
            }
        }

        return found;
    }

    private static string? Disagreement(SoakRun sliced, SoakRun real, double? quietestP99)
    {
        if (real.Latency(LatencyPoint.P50) > (2 * sliced.Latency(LatencyPoint.P50)) + 2_000)
        {
            return Clause("a p50", run => Units.Micros(run.Latency(LatencyPoint.P50)));
        }

        // A tail that all sides share is the machine's.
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
