using Testbed.Results;

namespace Testbed.Reports;

/// <summary>Lists the failovers of <c>--failovers</c>.</summary>
internal static class FailoverBlocks
{
    /// <summary>If there are too many for the table, it shows those with the most losses and longest outages.</summary>
    public static Section Of(Findings findings, int maxRows, bool isBrief = false)
    {
        Media detail = isBrief ? Media.Page : Media.All;
        IReadOnlyList<Failover> all = findings.Series?.Attempts ?? [];
        IEnumerable<Failover> shown = all
            .OrderByDescending(each => each.Outcome == FailoverOutcome.NobodyTookOver)
            .ThenByDescending(each => (AppAt(each)?.Outcome, each.LostWrites, each.WritesDownNs))
            .Take(maxRows).OrderBy(each => each.FaultId);
        Table rows = Table.Of(shown).Text("failover", each => Units.Count(each.FaultId))
            .Number("at", each => Units.Seconds(findings.Clock.Seconds(each.StartNs)), Media.Page)
            .Text("from", each => NodeNames.Short(findings.Run, each.Primary))
            .Text("to", each => Successor(each, findings.Run))
            .Number("seen after", each => After(each, each.TakeoverNs ?? each.LateTakeoverNs), Media.Page)
            .Number("downtime", each => WritesDown(each, findings))
            .Number("longest piece", each => LongestPiece(each, findings), detail)
            .Number("app downtime", each => AppWords.Down(AppAt(each)))
            .Text("app back", each => AppWords.Outcome(AppAt(each)))
            .Number(findings.Run.Summary.App is null ? "lost writes" : "harness lost", each => Lost(each, findings))
            .Number("rejoined after", each => After(each, each.RejoinedNs), detail);
        string[] remarks = all.Count <= maxRows ? []
            : [$"these are the worst {Units.Count(maxRows)} of {Units.Count(all.Count)}; failovers.csv has all"];
        return new Section("Failovers", rows, new Paragraphs(remarks));

        AppRecovery? AppAt(Failover failover) => findings.Run.Summary.App?.RecoveryFrom(failover.FaultId);
    }

    private static string Successor(Failover failover, RunData run) => failover switch
    {
        { LateSuccessor: { } late } => NodeNames.Short(run, late) + " (late)",
        { Outcome: FailoverOutcome.NobodyTookOver } => failover.Unasked is null ? "nobody" : "none seen",
        { Outcome: FailoverOutcome.Restarted } when run.Manifest.Nodes > 1 => "itself",
        _ => NodeNames.Short(run, failover.Successor ?? ""),
    };

    private static string After(Failover failover, long? nanos) =>
        nanos is null ? "" : Units.Nanos(nanos - failover.StartNs);

    private static string WritesDown(Failover failover, Findings findings)
    {
        string length = Units.Nanos(failover.WritesDownNs);
        if (failover.Outages is not [int longest, ..])
        {
            return failover.WritesDownNs is null ? length : length + " (longest wait)";
        }

        Outage[] pieces = [.. failover.Outages.Select(i => findings.Outages[i])];
        if (pieces.Any(piece => piece.IsLowerBound))
        {
            return "at least " + length;
        }

        bool isJoined = pieces.Length > 1 && pieces.Any(piece => piece.IsPartial);
        return OutageText.IsUncertain(findings.Outages[longest]) || isJoined ? "about " + length : length;
    }

    private static string LongestPiece(Failover failover, Findings findings)
    {
        long? longest = failover.Outages is [int first, ..] ? findings.Outages[first].WriteNs : null;
        return longest < failover.WritesDownNs ? Units.Nanos(longest) : "";
    }

    private static string Lost(Failover failover, Findings findings) => failover.LostWrites switch
    {
        null => "",
        long lost when findings.Run.Summary.Check.IsLossExact => Units.Count(lost),
        0 => "none seen",
        long lost => "at least " + Units.Count(lost),
    };
}
