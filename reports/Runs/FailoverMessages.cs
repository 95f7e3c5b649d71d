using Testbed.Faults;
using Testbed.Reports.Charts;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Reports.Runs;

/// <summary>The headline's sentences about failovers.</summary>
internal static class FailoverMessages
{
    private const int MaxNames = 4;

    /// <summary>Gives the result of <c>--failovers</c>.</summary>
    public static IEnumerable<RunMessage> OfSeries(RunAnalysis analysis)
    {
        if (analysis is not { Series: { } series, CompletedFailovers: [_, ..] completed })
        {
            yield break;
        }

        string fault = completed[0].Fault?.Kind ?? "kill";
        string by = fault is "partition" or "pause" or "delete" ? " by " + fault : "";
        int restarts = completed.Count(each => each.Outcome == FailoverOutcome.Restarted);
        string subject = completed switch
        {
            [{ Outcome: FailoverOutcome.NoPrimary }, ..] =>
                $"{Units.Count(completed.Count, fault)} in a store without a known primary:",
            _ when restarts == completed.Count => Units.Count(restarts, "restart") + ":",
            _ when restarts > 0 => $"{Units.Count(completed.Count - restarts, "failover")}{by} and {Units.Count(restarts, "restart")}:",
            [var only] => $"1 failover{by}: {Takeover(only, analysis.Run)}, and",
            _ => Units.Count(completed.Count, "failover") + by + ":",
        };
        Outage[] outages = [.. completed.SelectMany(each => each.WriteOutages)];
        string some = outages.Length > 0 && outages.All(outage => outage.IsPartial) ? "some " : "";
        string verb = completed.All(each => each.IsStall) ? "waited" : "were down";
        string worst = IncidentText.Worst(analysis);
        string lengths = completed.Count == 1 ? worst : $"{IncidentText.Median(analysis)} (median), and {worst} at worst";
        string effect = series.WorstWritesDownNs is null ? "no write was affected" : $"{some}writes {verb} for {lengths}";
        yield return new RunMessage(MessageRank.Outage, $"{subject} {effect}") { Title = ChartNames.Sentence(effect) };
        foreach (Incident early in completed.Where(each => each.DownBeforeNs is not null).Take(1))
        {
            yield return new RunMessage(MessageRank.Outage, $"The downtime of failover {Units.Count(early.Number)} began "
                + $"{Units.Nanos(early.DownBeforeNs)} before its {fault}, and so has another cause too");
        }
    }

    /// <summary>Keeps the result of a handover from being taken for that of a failure.</summary>
    public static IEnumerable<RunMessage> OfDeletions(RunAnalysis analysis)
    {
        if (analysis.Run.Faults.Any(row => row.Kind == FaultKinds.Delete.Name && row.AppliedNs is not null))
        {
            yield return new RunMessage(MessageRank.Aftermath, "A deleted Pod shuts down gracefully, so a crash may take longer");
        }
    }

    /// <summary>Names the successors of primaries that a schedule killed, or says that there was none.</summary>
    public static IEnumerable<RunMessage> OfKills(RunAnalysis analysis)
    {
        if (analysis is not { Series: null, Failovers: var attempts })
        {
            yield break;
        }

        if (analysis.CompletedFailovers is [_, ..] completed)
        {
            string successors = Names(completed.Select(each => each.Successor!), analysis.Run);
            yield return new RunMessage(MessageRank.Aftermath, completed is [var only]
                ? $"Node {Takeover(only, analysis.Run)}"
                : $"In {Units.Count(completed.Count, "failover")}, {successors} took over");
        }

        List<Incident> vain = [.. attempts.Where(each => !each.IsCompletedFailover)];
        Manifest manifest = analysis.Run.Manifest;
        string[] unasked = [.. vain.SelectMany(each => each.Unasked)];
        if (vain.Count > 0 && manifest.Nodes == 1 && (manifest.Attached?.Members > 1 || unasked.Length > 0))
        {
            yield return new RunMessage(
                MessageRank.NotTested, "It is not known whether another node took over, since the run knew only one address");
        }
        else if (vain.Count > 0 && manifest.Nodes == 1)
        {
            yield return new RunMessage(MessageRank.Outage, "Nobody took over, since the run knew only one node");
        }
        else if (vain.Count > 0)
        {
            string times = attempts.Count == 1 ? "" : $" at {Units.Count(vain.Count)} of {Units.Count(attempts.Count, "kill")}";
            string restart = analysis.Run.Faults is [{ HealRequestedNs: not null } kill] && manifest.MayTolerate(1)
                && unasked.Length == 0
                ? $", which was restarted after {Units.Nanos(kill.HealRequestedNs - kill.AppliedNs)}" : "";

            string primaries = Names(vain.Select(each => each.Primary), analysis.Run);
            string text = unasked.Length == 0 ? $"Nobody took over{times} from the primary {primaries}"
                : $"No successor of the primary {primaries} was seen{times}, and {Names(unasked, analysis.Run)} could not be asked";

            // A single kill was meant to test a failover. Several may have been meant to take the store down.
            yield return restart.Length == 0 ? new RunMessage(MessageRank.Outage, text)
                : new RunMessage(MessageRank.NotTested, text + restart) { Next = "raise --failover-wait to wait longer" };
        }
    }

    /// <summary>Returns a clause that says which failovers lost the writes, or null if that is not known.</summary>
    public static string? PlaceOfLosses(RunAnalysis analysis)
    {
        if (analysis is not { Series: not null, Failovers: [{ LostWrites: not null }, ..] attempts })
        {
            return null;
        }

        List<(string Name, long Lost)> places = [.. attempts.Index().Where(each => each.Item.LostWrites > 0)
            .Select(each => ("failover " + Units.Count(each.Index + 1), each.Item.LostWrites!.Value))];
        long outside = (analysis.LostWrites ?? 0) - places.Sum(place => place.Lost);
        if (outside > 0)
        {
            return $", {Units.Count(outside)} of them at no failover";
        }

        return places switch
        {
            _ when attempts.Count == 1 => "",
            [var only] => $", {(only.Lost == 1 ? "" : "all ")}in {only.Name}",
            [var one, var other] => $", {Units.Count(one.Lost)} in {one.Name} and {Units.Count(other.Lost)} in {other.Name}",
            _ when places.Count == attempts.Count => ", some in each failover",
            _ => $", in {Units.Count(places.Count)} of the failovers",
        };
    }

    private static string Takeover(Incident failover, RunData run) =>
        $"{NodeNames.Short(run, failover.Successor!)} took over from {NodeNames.Short(run, failover.Primary)}";

    public static string Names(IEnumerable<string> nodes, RunData run)
    {
        string[] names = [.. nodes.Distinct().Select(node => NodeNames.Short(run, node))];
        if (names.Length > MaxNames)
        {
            return Units.Count(names.Length, "node");
        }

        return names is [var only] ? only : $"{string.Join(", ", names[..^1])} and {names[^1]}";
    }
}
