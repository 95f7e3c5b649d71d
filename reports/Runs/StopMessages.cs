using Testbed.Reports.Documents;

namespace Testbed.Reports.Runs;

/// <summary>The sentences about nodes that went down without a fault of the run.</summary>
internal static class StopMessages
{
    /// <summary>An outage matters more, so the stops then appear only below the headline.</summary>
    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        int nodes = analysis.Stops.DistinctBy(stop => stop.Node).Count();
        if (nodes > 0 && analysis.Downs.Count == 0)
        {
            yield return new RunMessage(MessageRank.Stall, $"{Units.Count(nodes, "node")} went down, but not by a fault of this run");
        }
    }

    public static Labelled Lines(RunAnalysis analysis, int max) =>
        new("nodes down", [.. RunDocument.Few(analysis.Stops, stop => Sentence(stop, analysis), "nodes.csv", max)]);

    private static string Sentence(OutsideStop stop, RunAnalysis analysis)
    {
        double from = analysis.Clock.Seconds(stop.Period.From);
        string start = from < 0 ? "before the measurement" : $"at {Units.Seconds(from)}";
        string end = stop.HasEnded ? $"was back after {Units.Seconds(stop.Period.Length / 1e9)}" : "did not return";
        return $"{NodeNames.Short(analysis.Run, stop.Node)} went down {start}, and {end}";
    }
}
