using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about new and kept connections that fared worse than the load's.</summary>
internal static class ConnectionMessages
{
    public static IEnumerable<RunMessage> Of(RunAnalysis analysis)
    {
        Summary run = analysis.Run.Summary;
        if (OutageCauses.BeyondLoad(run.KeptWrites, run) is [_, ..] held)
        {
            string fate = Longest(held).Failed > 0 ? "had its writes refused" : "was left waiting";
            yield return new RunMessage(RankOf(held, analysis), $"A client that stayed connected {fate} {Lengths(held)}")
            {
                Next = "give your driver a timeout, and let it reconnect after a failed write",
            };
        }

        if (OutageCauses.BeyondLoad(run.FreshWrites, run) is [_, ..] refused)
        {
            yield return new RunMessage(RankOf(refused, analysis), "New connections failed " + Lengths(refused));
        }
    }

    private static MessageRank RankOf(List<SideOutage> outages, RunAnalysis analysis) =>
        analysis.Outages.All(outage => 2 * outage.LengthNs < Longest(outages).LengthNs)
            ? MessageRank.LongerOutage : MessageRank.Outage;

    private static SideOutage Longest(List<SideOutage> outages) => outages.MaxBy(outage => outage.LengthNs)!;

    private static string Lengths(List<SideOutage> outages)
    {
        SideOutage longest = Longest(outages);
        string length = OutageText.Qualified(longest.LengthNs, longest.IsLowerBound, isEstimate: !longest.IsLowerBound);
        return outages.Count == 1 ? $"for {length}" : $"{Units.Count(outages.Count)} times, at worst for {length}";
    }
}
