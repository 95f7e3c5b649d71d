using Testbed.Operations;
using Testbed.Reports.Documents;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Reports the loading of a run's records.</summary>
internal static class LoadPhaseText
{
    /// <summary>Returns the count, time, rate and latency, or no line if the run loaded nothing.</summary>
    public static Labelled Line(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.Load is not { } load)
        {
            return new Labelled("loaded");
        }

        IEnumerable<string> latency = Rows(analysis).Select(inserts =>
            $"; mean {Units.Micros(inserts.LatencyMeanUs)}, p99 {Units.Micros(LatencyPoint.P99.Of(inserts))}");
        return new Labelled("loaded",
            $"{Units.Count(load.Records, "record")} in {Units.Nanos(load.DurationNs)}, {Units.Rate(load.PerSecond)}"
            + string.Concat(latency));
    }

    /// <summary>
    /// Returns the metrics of the load's inserts, or nothing if <c>--precondition</c> mixed other inserts into them.
    /// </summary>
    public static IEnumerable<OperationSummary> Rows(RunAnalysis analysis)
    {
        OperationSummary? inserts = analysis.Of(PhaseNames.Load, OperationNames.Of(OperationType.Insert));
        if (analysis.Run.Summary.Load is { } load && inserts?.Ok == load.Records)
        {
            yield return inserts with { GoodputPerSecond = load.PerSecond };
        }
    }
}
