using Testbed.Results;

namespace Testbed.Reports.Text;

/// <summary>Gives the figures of a failover in the same words in tables and charts.</summary>
internal static class IncidentText
{
    /// <summary>Returns how long writes were down, and says if that is a lower bound or an estimate.</summary>
    public static string WritesDown(Incident failover) =>
        OutageText.Qualified(failover.WritesDownNs, failover.IsLowerBound, IsEstimate(failover));

    public static string Median(RunAnalysis analysis) =>
        OfRanks(analysis, analysis.Series!.MedianWritesDownNs, count => [(count - 1) / 2, count / 2]);

    public static string Worst(RunAnalysis analysis) =>
        OfRanks(analysis, analysis.Series!.WorstWritesDownNs, count => [count - 1]);

    /// <summary>Returns a chart's label, such as "1.20 s, 3 writes lost".</summary>
    public static string Label(Incident failover, RunAnalysis analysis)
    {
        if (failover.LostWrites is not (> 0 and long lost))
        {
            return WritesDown(failover);
        }

        string bound = analysis.Run.Summary.Check.IsLossExact ? "" : "at least ";
        string whose = analysis.Run.Summary.App is null ? "" : " of the harness";
        return $"{WritesDown(failover)}, {bound}{Units.Count(lost, "write")}{whose} lost";
    }

    /// <summary>A figure of a series is a lower bound only if the hidden time could raise it.</summary>
    /// <param name="ranksOf">Returns the positions among the sorted downtimes that give the figure.</param>
    private static string OfRanks(RunAnalysis analysis, long? nanos, Func<int, int[]> ranksOf)
    {
        IEnumerable<Incident> timed = analysis.CompletedFailovers.Where(each => each.WritesDownNs is not null);
        List<Incident> sorted = [.. timed.OrderBy(each => each.WritesDownNs)];
        List<long> possible = [.. sorted.Select(each => each.MaxWritesDownNs).Order()];
        int[] ranks = sorted.Count == 0 ? [] : ranksOf(sorted.Count);
        bool isLowerBound = ranks.Any(rank => possible[rank] > sorted[rank].WritesDownNs);
        return OutageText.Qualified(nanos, isLowerBound, ranks.Any(rank => IsEstimate(sorted[rank])));
    }

    private static bool IsEstimate(Incident failover)
    {
        bool isJoined = failover.WriteOutages.Count > 1 && failover.WriteOutages.Any(piece => piece.IsPartial);
        bool isBlindInside = failover.Blind.Count > 0 && !failover.IsLowerBound;
        return isJoined || isBlindInside || failover.WriteOutages.Take(1).Any(OutageText.IsUncertain);
    }
}
