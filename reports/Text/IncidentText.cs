using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Gives the figures of a failover in the same words in tables and charts.</summary>
internal static class IncidentText
{
    /// <summary>Returns how long writes were down, and says if that is a lower bound or an estimate.</summary>
    public static string WritesDown(Incident failover)
    {
        string length = Units.Nanos(failover.WritesDownNs);
        if (failover.IsLowerBound)
        {
            return "at least " + length;
        }

        bool isJoined = failover.Outages.Count > 1 && failover.Outages.Any(piece => piece.IsPartial);
        return isJoined || failover.Outages.Take(1).Any(OutageText.IsUncertain) ? "about " + length : length;
    }

    /// <summary>Returns a chart's label, such as "1.20 s, 3 writes lost".</summary>
    public static string Label(Incident failover, Findings findings)
    {
        if (failover.LostWrites is not (> 0 and long lost))
        {
            return WritesDown(failover);
        }

        string bound = findings.Run.Summary.Check.IsLossExact ? "" : "at least ";
        string whose = findings.Run.Summary.App is null ? "" : " of the harness";
        return $"{WritesDown(failover)}, {bound}{Units.Count(lost, "write")}{whose} lost";
    }
}
