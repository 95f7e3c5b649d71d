using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Reports.Documents;
using Testbed.Results;
using static Testbed.Reports.Text.AppWords;

namespace Testbed.Reports.Runs;

/// <summary>The sentences about the application of <c>--app</c>.</summary>
internal static partial class AppMessages
{
    /// <summary>Says that the application stayed down, wholly or in part.</summary>
    public static IEnumerable<RunMessage> Alarms(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.App is not { IsStuck: true, Recoveries: [.., var last] } app)
        {
            yield break;
        }

        bool isDown = app.Health == AppHealth.Down;
        string what = isDown ? "did not recover" : "recovered only in part";
        string although = last.DatabaseDownNs == 0 ? "the database had no downtime"
            : $"the database was back after {DatabaseDown(last, analysis)}";
        yield return new RunMessage(MessageRank.Alarm, $"The application {what} from {NameOf(last, analysis)}, although {although}")
        {
            Title = "The application " + what,
            Next = "restart the application, and make its pool replace connections that fail",
        };
        yield return new RunMessage(MessageRank.Alarm, isDown ? $"It still {app.LastFailure}"
            : $"For {Units.WholePercent(app.FailingShare)} of the requests it still {app.LastFailure}");
        if (analysis.Series is { } series && analysis.Failovers.Count < series.Planned)
        {
            yield return new RunMessage(MessageRank.NotTested, "No further failover was started");
        }
    }

    public static IEnumerable<RunMessage> Of(RunAnalysis analysis) =>
        analysis.Run.Summary.App is { } app
            ? [.. OfOutages(app, analysis), .. OfLosses(app), .. Doubts(app, analysis)] : [];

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
    public static Labelled Lines(RunAnalysis analysis, int max)
    {
        if (analysis.Run.Summary.App is not { } app)
        {
            return new Labelled("app", []);
        }

        // The table of failovers has its own columns.
        IEnumerable<string> incidents = RunDocument.Few(analysis.Series is null ? app.Recoveries : [], Line, "summary.json", max);
        string count = $"{app.Request}: {Units.Count(app.Succeeded)} of {Units.Count(app.Sent, "request")} succeeded";
        string[] advice = PassedOnlyKills(app, analysis) ? ["to look for a stuck pool: " + OtherFault(analysis)] : [];
        return new Labelled("app", [count, .. incidents, .. advice]);

        string Line(AppRecovery each) => $"{NameOf(each, analysis)}: down for {Down(each)}, the database for "
            + $"{DatabaseDown(each, analysis)}; came back: {Outcome(each)}";
    }

    private static IEnumerable<RunMessage> OfOutages(AppMetrics app, RunAnalysis analysis)
    {
        if (app.IsStuck)
        {
            yield break;
        }

        List<AppRecovery> back = [.. app.Recoveries.Where(each => each.IsBack)];
        if (back.Where(each => each.Outcome == AppOutcome.Later).MaxBy(each => each.DownNs) is { } late)
        {
            string some = late.Outages.All(outage => outage.IsPartial) ? "partly " : "";
            bool isAlone = late.DatabaseDownNs == 0 && IncidentOf(late, analysis).Fault is null;
            yield return new RunMessage(MessageRank.LongerOutage, isAlone
                ? $"The application was {some}down for {Down(late)}, although the database was not"
                : $"The application was {some}down for {Down(late)} at {NameOf(late, analysis)}, but the database "
                    + $"only for {DatabaseDown(late, analysis)}")
            {
                Next = "check the timeouts of the application's connection pool",
            };
            if (WasHelped(late, analysis))
            {
                yield return new RunMessage(MessageRank.LongerOutage, "It came back only when the old primary had returned");
            }
        }
        else if (back.MaxBy(each => each.DownNs) is { DownNs: > 0 } worst)
        {
            string atWorst = back.Count > 1 ? " at worst" : "";
            yield return new RunMessage(MessageRank.Outage, $"The application came back with the database, after {Down(worst)}{atWorst}");
        }
        else if (back.Count == app.Recoveries.Count && app.Health is AppHealth.Steady or AppHealth.Serving)
        {
            string text = app.KnowsOnlyStatus ? "The application's status showed no downtime"
                : "The application had no downtime";
            yield return new RunMessage(MessageRank.Outage, text + (app.OnlyReads ? ", but its request only reads" : ""));
        }
    }

    /// <summary>Says what the run could not have seen.</summary>
    private static IEnumerable<RunMessage> Doubts(AppMetrics app, RunAnalysis analysis)
    {
        if (app is { KnowsOnlyStatus: true, IsStuck: false })
        {
            yield return new RunMessage(MessageRank.Aftermath,
                "Only the status of its answers was checked; --app-expect checks their text");
        }

        if (app.RequestsPerSecond is < AppLog.RequestsPerSecond and int rate)
        {
            yield return new RunMessage(MessageRank.Aftermath,
                $"It got only {rate} requests a second, so its downtime is known to {Units.Micros(1e6 / rate)}");
        }

        if (PassedOnlyKills(app, analysis))
        {
            yield return new RunMessage(MessageRank.Aftermath,
                "A kill closes all connections, so a pool that stays on the old primary was not tested");
        }
    }

    private static bool PassedOnlyKills(AppMetrics app, RunAnalysis analysis) =>
        !app.IsStuck && analysis.Run.Summary.Verdict.Counts() && analysis.Faults.Count > 0
        && analysis.Faults.All(fault => FaultKinds.All.Any(kind => kind.Name == fault.Kind && kind.EndsNode));

    /// <summary>Only containers of Docker can always be paused.</summary>
    private static string OtherFault(RunAnalysis analysis)
    {
        Manifest run = analysis.Run.Manifest;
        return analysis.Series is not null && run.ClusterFacts.ContainsKey("containers") && !run.HasRelay
            ? $"harness rerun {run.RunId} --failover-by pause"
            : "test a planned switchover, with --trigger \"COMMAND\" in place of the kills";
    }

    private static IEnumerable<RunMessage> OfLosses(AppMetrics app)
    {
        if (app.Losses is not { } losses)
        {
            return app.OnlyReads ? [] : [new RunMessage(MessageRank.Aftermath, "The application's own writes were not checked for losses")];
        }

        string things = PluralInPath().Match(app.Request) is { Success: true } noun ? noun.Groups[1].Value : "writes";
        string answered = $"{things} that were answered with {losses.Status}";
        List<RunMessage> messages = [];
        if (losses.Lost > 0)
        {
            string gone = losses.Lost == 1 ? $"1 of the {answered} is gone"
                : $"{Units.Count(losses.Lost)} {answered} are gone";
            string never = losses.NeverStored == 0 ? ""
                : $"; {Units.Count(losses.NeverStored)} of them were never stored";
            messages.Add(new RunMessage(MessageRank.WrongAnswer, $"In the application, {Bound(app)}{gone}{never}"));
        }

        if (losses.Unread > 0)
        {
            messages.Add(new RunMessage(MessageRank.Outage,
                $"{Units.Count(losses.Unread)} of the {Units.Count(losses.Acknowledged)} {answered} could not be read back"));
        }

        if (losses.IsUnproven)
        {
            messages.Add(new RunMessage(MessageRank.Outage, "The application's losses may be higher, because its read does not show "
                + "whose record it found; write {{$guid}} into a field that the read returns"));
        }

        // A stuck pool reads from the old primary, which may be the only node that has a write.
        string doubt = app.IsStuck ? ", but perhaps only on the old primary" : "";
        return messages.DefaultIfEmpty(new RunMessage(MessageRank.Aftermath, $"All {Units.Count(losses.Acknowledged)} {answered} are there{doubt}"));
    }

    /// <summary>Returns true if a series gave up waiting for the application, and healed the fault.</summary>
    private static bool WasHelped(AppRecovery recovery, RunAnalysis analysis) =>
        analysis.Series is not null && IncidentOf(recovery, analysis) is
        { Outcome: FailoverOutcome.TookOver, Fault: { Kind: not "trigger", HealRequestedNs: long healed } }
        && recovery.Outages.Any(each => each.StartNs < healed && healed < each.EndNs);

    private static Incident IncidentOf(AppRecovery recovery, RunAnalysis analysis) =>
        analysis.Incidents.First(each => each.App == recovery);

    /// <summary>Returns the database's downtime, or without an outage its longest wait.</summary>
    private static string DatabaseDown(AppRecovery recovery, RunAnalysis analysis) => Units.Nanos(
        recovery.DatabaseDownNs > 0 ? recovery.DatabaseDownNs : IncidentOf(recovery, analysis).WritesDownNs ?? 0);

    private static string NameOf(AppRecovery recovery, RunAnalysis analysis)
    {
        Incident incident = IncidentOf(recovery, analysis);
        if (analysis.Series is not null && incident.Outcome is { } outcome)
        {
            return (outcome == FailoverOutcome.Restarted ? "restart " : "failover ") + Units.Count(incident.Number);
        }

        Incident first = analysis.Incidents.Where(each => each.App == recovery).MinBy(each => each.StartNs)!;
        string kind = first.Fault?.Kind ?? "downtime";
        return $"the {kind} at {Units.Seconds(analysis.Clock.Seconds(recovery.StartNs))}";
    }

    [GeneratedRegex(@"[^/]/([a-z]{2,20}[^\Wsui\d_]s)(?:/|/ID)?$")]
    private static partial Regex PluralInPath();
}
