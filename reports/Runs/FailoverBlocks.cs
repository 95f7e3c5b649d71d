using Testbed.Reports.Documents;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>Lists the failovers of <c>--failovers</c>.</summary>
internal static class FailoverBlocks
{
    /// <summary>If there are too many for the table, it shows those with the most losses and longest outages.</summary>
    public static Section Of(RunAnalysis analysis, int maxRows, bool isBrief = false)
    {
        Media detail = isBrief ? Media.Page : Media.All;
        IReadOnlyList<Incident> all = analysis.Series is null ? [] : analysis.Failovers;
        IEnumerable<Incident> shown = all
            .OrderByDescending(each => !each.IsCompletedFailover)
            .ThenByDescending(each => (each.App?.Outcome, each.LostWrites, each.WritesDownNs))
            .Take(maxRows).OrderBy(each => each.Number);
        Table rows = Table.Of(shown).Text("failover", each => Units.Count(each.Number))
            .Number("at", each => Units.Seconds(analysis.Clock.Seconds(each.StartNs)), Media.Page)
            .Text("from", each => NodeNames.Short(analysis.Run, each.Primary))
            .Text("to", each => Successor(each, analysis.Run))
            .Number("seen after", each => After(each, each.TakeoverNs), Media.Page)
            .Number("downtime", WritesDown)
            .Number("longest piece", LongestPiece, detail)
            .Number("app downtime", each => AppWords.Down(each.App))
            .Text("app back", each => AppWords.Outcome(each.App))
            .Number(analysis.Run.Summary.App is null ? "lost writes" : "harness lost", each => Lost(each, analysis))
            .Number("rejoined after", each => After(each, each.RejoinedNs), detail);
        string[] remarks = all.Count <= maxRows ? []
            : [$"these are the worst {Units.Count(maxRows)} of {Units.Count(all.Count)}; failovers.csv has all"];
        return new Section("Failovers", rows, new Paragraphs(remarks));
    }

    private static string Successor(Incident failover, RunData run) => failover switch
    {
        { IsLate: true, Successor: { } late } => NodeNames.Short(run, late) + " (late)",
        { Outcome: FailoverOutcome.NobodyTookOver } => failover.Unasked.Count == 0 ? "nobody" : "none seen",
        { Outcome: FailoverOutcome.Restarted } when run.Manifest.Nodes > 1 => "itself",
        _ => NodeNames.Short(run, failover.Successor ?? ""),
    };

    private static string After(Incident failover, long? nanos) =>
        nanos is null ? "" : Units.Nanos(nanos - failover.StartNs);

    private static string LongestPiece(Incident failover)
    {
        long? longest = failover.WriteOutages is [var first, ..] ? first.WriteNs : null;
        return longest < failover.WritesDownNs ? Units.Nanos(longest) : "";
    }

    private static string WritesDown(Incident failover) =>
        IncidentText.WritesDown(failover) + (failover is { WriteOutages: [], WritesDownNs: not null } ? " (longest wait)" : "");

    private static string Lost(Incident failover, RunAnalysis analysis) => failover.LostWrites switch
    {
        null => "",
        long lost when analysis.Run.Summary.Check.IsLossExact => Units.Count(lost),
        0 => "none seen",
        long lost => "at least " + Units.Count(lost),
    };
}
