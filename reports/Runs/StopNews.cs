namespace Testbed.Reports;

/// <summary>The sentences about nodes that went down without a fault of the run.</summary>
internal static class StopNews
{
    /// <summary>An outage is the worse news, so the stops then appear only below the headline.</summary>
    public static IEnumerable<News> Of(Findings findings)
    {
        int nodes = findings.Stops.DistinctBy(stop => stop.Node).Count();
        if (nodes > 0 && findings.Downs.Count == 0)
        {
            yield return new News(NewsRank.Stall, $"{Units.Count(nodes, "node")} went down, but not by a fault of this run");
        }
    }

    public static Labelled Lines(Findings findings, int max) =>
        new("nodes down", [.. RunDocument.Few(findings.Stops, stop => Sentence(stop, findings), "nodes.csv", max)]);

    private static string Sentence(OutsideStop stop, Findings findings)
    {
        double from = findings.Clock.Seconds(stop.Period.From);
        string start = from < 0 ? "before the measurement" : $"at {Units.Seconds(from)}";
        string end = stop.HasEnded ? $"was back after {Units.Seconds(stop.Period.Length / 1e9)}" : "did not return";
        return $"{NodeNames.Short(findings.Run, stop.Node)} went down {start}, and {end}";
    }
}
