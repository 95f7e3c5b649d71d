using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Results;
using static Testbed.Reports.AppWords;

namespace Testbed.Reports;

/// <summary>The sentences about the application of <c>--app</c>.</summary>
internal static partial class AppNews
{
    /// <summary>Says that the application stayed down, wholly or in part.</summary>
    public static IEnumerable<News> Alarms(Findings findings)
    {
        if (findings.Run.Summary.App is not { IsStuck: true, Recoveries: [.., var last] } app)
        {
            yield break;
        }

        bool isDown = app.Health == AppHealth.Down;
        string what = isDown ? "did not recover" : "recovered only in part";
        string although = last.DatabaseDownNs == 0 ? "the database had no downtime"
            : $"the database was back after {DatabaseDown(last, findings)}";
        yield return new News(NewsRank.Alarm, $"The application {what} from {NameOf(last, findings)}, although {although}")
        {
            Title = "The application " + what,
            Next = "restart the application, and make its pool replace connections that fail",
        };
        yield return new News(NewsRank.Alarm, isDown ? $"It still {app.LastFailure}"
            : $"For {Units.WholePercent(app.FailingShare)} of the requests it still {app.LastFailure}");
        if (findings.Series is { } series && findings.Failovers.Count < series.Planned)
        {
            yield return new News(NewsRank.NotTested, "No further failover was started");
        }
    }

    public static IEnumerable<News> Of(Findings findings) =>
        findings.Run.Summary.App is { } app
            ? [.. OfOutages(app, findings), .. OfLosses(app), .. Doubts(app, findings)] : [];

    public static IEnumerable<KeyTile> Tiles(Summary summary)
    {
        if (summary.App?.Recoveries.MaxBy(each => (!each.IsBack, each.DownNs)) is { } worst)
        {
            string bound = worst.IsBack ? "" : "at least; ";
            yield return new KeyTile("application down", Units.Nanos(worst.DownNs), $"{bound}back: {Outcome(worst)}");
        }

        if (summary.App is { Losses: { } losses } app)
        {
            string bound = app.IsLossExact ? "" : "at least; ";
            yield return new KeyTile("application's lost writes", Units.Count(losses.Lost),
                $"{bound}of {Units.Count(losses.Acknowledged)} acknowledged");
        }
    }

    /// <summary>Returns a line with the counts of the requests, and one for each incident.</summary>
    public static Labelled Lines(Findings findings, int max)
    {
        if (findings.Run.Summary.App is not { } app)
        {
            return new Labelled("app", []);
        }

        // The table of failovers has its own columns.
        IEnumerable<string> incidents = RunDocument.Few(findings.Series is null ? app.Recoveries : [], Line, "summary.json", max);
        string count = $"{app.Request}: {Units.Count(app.Succeeded)} of {Units.Count(app.Sent, "request")} succeeded";
        string[] advice = PassedOnlyKills(app, findings) ? ["to look for a stuck pool: " + OtherFault(findings)] : [];
        return new Labelled("app", [count, .. incidents, .. advice]);

        string Line(AppRecovery each) => $"{NameOf(each, findings)}: down for {Down(each)}, the database for "
            + $"{DatabaseDown(each, findings)}; came back: {Outcome(each)}";
    }

    private static IEnumerable<News> OfOutages(AppMetrics app, Findings findings)
    {
        if (app.IsStuck)
        {
            yield break;
        }

        List<AppRecovery> back = [.. app.Recoveries.Where(each => each.IsBack)];
        if (back.Where(each => each.Outcome == AppOutcome.Later).MaxBy(each => each.DownNs) is { } late)
        {
            string some = late.Outages.All(outage => outage.IsPartial) ? "partly " : "";
            bool isAlone = late.DatabaseDownNs == 0 && IncidentOf(late, findings).Fault is null;
            yield return new News(NewsRank.LongerOutage, isAlone
                ? $"The application was {some}down for {Down(late)}, although the database was not"
                : $"The application was {some}down for {Down(late)} at {NameOf(late, findings)}, but the database "
                    + $"only for {DatabaseDown(late, findings)}")
            {
                Next = "check the timeouts of the application's connection pool",
            };
            if (WasHelped(late, findings))
            {
                yield return new News(NewsRank.LongerOutage, "It came back only when the old primary had returned");
            }
        }
        else if (back.MaxBy(each => each.DownNs) is { DownNs: > 0 } worst)
        {
            string atWorst = back.Count > 1 ? " at worst" : "";
            yield return new News(NewsRank.Outage, $"The application came back with the database, after {Down(worst)}{atWorst}");
        }
        else if (back.Count == app.Recoveries.Count && app.Health is AppHealth.Steady or AppHealth.Serving)
        {
            string text = app.KnowsOnlyStatus ? "The application's status showed no downtime"
                : "The application had no downtime";
            yield return new News(NewsRank.Outage, text + (app.OnlyReads ? ", but its request only reads" : ""));
        }
    }

    /// <summary>Says what the run could not have seen.</summary>
    private static IEnumerable<News> Doubts(AppMetrics app, Findings findings)
    {
        if (app is { KnowsOnlyStatus: true, IsStuck: false })
        {
            yield return new News(NewsRank.Aftermath,
                "Only the status of its answers was checked; --app-expect checks their text");
        }

        if (app.RequestsPerSecond is < AppLog.RequestsPerSecond and int rate)
        {
            yield return new News(NewsRank.Aftermath,
                $"It got only {rate} requests a second, so its downtime is known to {Units.Micros(1e6 / rate)}");
        }

        if (PassedOnlyKills(app, findings))
        {
            yield return new News(NewsRank.Aftermath,
                "A kill closes all connections, so a pool that stays on the old primary was not tested");
        }
    }

    private static bool PassedOnlyKills(AppMetrics app, Findings findings) =>
        !app.IsStuck && findings.Run.Summary.Verdict.Counts() && findings.Faults.Count > 0
        && findings.Faults.All(fault => FaultKinds.All.Any(kind => kind.Name == fault.Kind && kind.EndsNode));

    /// <summary>Only containers of Docker can always be paused.</summary>
    private static string OtherFault(Findings findings)
    {
        Manifest run = findings.Run.Manifest;
        return findings.Series is not null && run.ClusterFacts.ContainsKey("containers") && !run.HasRelay
            ? $"harness rerun {run.RunId} --failover-by pause"
            : "test a planned switchover, with --trigger \"COMMAND\" in place of the kills";
    }

    private static IEnumerable<News> OfLosses(AppMetrics app)
    {
        if (app.Losses is not { } losses)
        {
            return app.OnlyReads ? [] : [new News(NewsRank.Aftermath, "The application's own writes were not checked for losses")];
        }

        string things = PluralInPath().Match(app.Request) is { Success: true } noun ? noun.Groups[1].Value : "writes";
        string answered = $"{things} that were answered with {losses.Status}";
        List<News> news = [];
        if (losses.Lost > 0)
        {
            string gone = losses.Lost == 1 ? $"1 of the {answered} is gone"
                : $"{Units.Count(losses.Lost)} {answered} are gone";
            string never = losses.NeverStored == 0 ? ""
                : $"; {Units.Count(losses.NeverStored)} of them were never stored";
            news.Add(new News(NewsRank.WrongAnswer, $"In the application, {Bound(app)}{gone}{never}"));
        }

        if (losses.Unread > 0)
        {
            news.Add(new News(NewsRank.Outage,
                $"{Units.Count(losses.Unread)} of the {Units.Count(losses.Acknowledged)} {answered} could not be read back"));
        }

        if (losses.IsUnproven)
        {
            news.Add(new News(NewsRank.Outage, "The application's losses may be higher, because its read does not show "
                + "whose record it found; write {{$guid}} into a field that the read returns"));
        }

        // A stuck pool reads from the old primary, which may be the only node that has a write.
        string doubt = app.IsStuck ? ", but perhaps only on the old primary" : "";
        return news.DefaultIfEmpty(new News(NewsRank.Aftermath, $"All {Units.Count(losses.Acknowledged)} {answered} are there{doubt}"));
    }

    /// <summary>Returns true if a series gave up waiting for the application, and healed the fault.</summary>
    private static bool WasHelped(AppRecovery recovery, Findings findings) =>
        findings.Series is not null && IncidentOf(recovery, findings) is
        { Outcome: FailoverOutcome.TookOver, Fault: { Kind: not "trigger", HealRequestedNs: long healed } }
        && recovery.Outages.Any(each => each.StartNs < healed && healed < each.EndNs);

    private static Incident IncidentOf(AppRecovery recovery, Findings findings) =>
        findings.Incidents.First(each => each.App == recovery);

    /// <summary>Returns the database's downtime, or without an outage its longest wait.</summary>
    private static string DatabaseDown(AppRecovery recovery, Findings findings) => Units.Nanos(
        recovery.DatabaseDownNs > 0 ? recovery.DatabaseDownNs : IncidentOf(recovery, findings).WritesDownNs ?? 0);

    private static string NameOf(AppRecovery recovery, Findings findings)
    {
        Incident incident = IncidentOf(recovery, findings);
        if (findings.Series is not null && incident.Outcome is { } outcome)
        {
            return (outcome == FailoverOutcome.Restarted ? "restart " : "failover ") + Units.Count(incident.Number);
        }

        Incident first = findings.Incidents.Where(each => each.App == recovery).MinBy(each => each.StartNs)!;
        string kind = first.Fault?.Kind ?? "downtime";
        return $"the {kind} at {Units.Seconds(findings.Clock.Seconds(recovery.StartNs))}";
    }

    [GeneratedRegex(@"[^/]/([a-z]{2,20}[^\Wsui\d_]s)(?:/|/ID)?$")]
    private static partial Regex PluralInPath();
}
