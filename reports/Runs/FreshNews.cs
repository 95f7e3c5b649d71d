using Testbed.Results;

namespace Testbed.Reports;

/// <summary>The headline's sentence about new connections that failed while the load's kept ones worked.</summary>
internal static class FreshNews
{
    public static IEnumerable<News> Of(Findings findings)
    {
        List<FreshOutage> outages = OutageCauses.OfNewConnections(findings.Run.Summary);
        if (outages.MaxBy(outage => outage.LengthNs) is not { } longest)
        {
            yield break;
        }

        string length = (longest.IsLowerBound ? "at least " : "about ") + Units.Nanos(longest.LengthNs);
        string text = outages.Count == 1 ? $"for {length}" : $"{Units.Count(outages.Count)} times, at worst for {length}";
        yield return new News(NewsRank.Outage, "New connections failed " + text);
    }
}
