using Testbed.Faults;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>Describes the network between a run's sites, and what crossed it.</summary>
public static class NetworkText
{
    /// <summary>The key of the network's description among a manifest's options.</summary>
    public const string OptionKey = "network";

    private const int MaxListed = 3;

    /// <summary>Returns a warning if a fault delays only the links between nodes, and otherwise null.</summary>
    public static string? UndelayedClients(IEnumerable<PlannedFault> faults) =>
        faults.Any(fault => fault.Kind.SlowsLinks && !fault.OccupiesNode && !fault.Target.NamesClients)
            ? "a slow link between groups leaves the clients' links alone, as if the clients were next to every node; "
                + "for distant sites, use --sites and --round-trip"
            : null;

    /// <summary>Returns the values of the network's options, or null if the run had none.</summary>
    internal static string? Setting(Manifest manifest) => manifest.Options.GetValueOrDefault(OptionKey);

    internal static string[] Lines(RunAnalysis analysis)
    {
        if (analysis.Run.Summary.Network is not { } network)
        {
            return [];
        }

        string? traffic = Traffic(analysis.Run.Summary, network);
        string?[] lines = [RoundTrips(network), Leaders(network, analysis.Clock), traffic];
        return [.. lines.OfType<string>()];
    }

    /// <summary>Gives the median latencies and the traffic between sites in one sentence.</summary>
    internal static string Cost(RunAnalysis analysis)
    {
        string[] medians =
        [
            .. from operation in analysis.Total
               let name = OperationWords.Plural(operation.Operation)
               select $"{Units.Micros(LatencyPoint.P50.Of(operation))} for {name}",
        ];
        string latency = $"The median latency was {Units.List(medians)}";
        return analysis.Run.Summary.Network?.CrossSiteBytesPerOperation is double bytes
            ? $"{latency}; {Units.Bytes(bytes)} per operation crossed sites" : latency;
    }

    /// <summary>Says which round trips a comparison's runs measured, and where their first leaders were.</summary>
    internal static IEnumerable<string> OfRuns(IEnumerable<(string Side, Summary Run)> runs)
    {
        (string Side, NetworkMetrics Network)[] all =
            [.. from run in runs where run.Run.Network is not null select (run.Side, run.Run.Network!)];
        if (Range(all.SelectMany(run => run.Network.RoundTrips)) is { } range)
        {
            yield return range + ".";
        }

        ILookup<string, NetworkMetrics> led = all.Where(run => run.Network.Leaders.Count > 0 && AreNamed(run.Network))
            .ToLookup(run => run.Side, run => run.Network);
        foreach (IGrouping<string, NetworkMetrics> side in led)
        {
            IEnumerable<string> places = side.CountBy(network => Place(network, network.Leaders[0]))
                .OrderBy(place => place.Key, StringComparer.Ordinal)
                .Select(place => $"{place.Key} in {Units.Count(place.Value, "run")}");
            yield return $"the first primary of {side.Key} was at {Units.List(places)}.";
        }
    }

    private static string? RoundTrips(NetworkMetrics network)
    {
        if (network.RoundTrips.Count is 0 or > MaxListed)
        {
            return Range(network.RoundTrips);
        }

        IEnumerable<string> pairs = network.RoundTrips.Select(trip =>
            $"{trip.From}-{trip.To} {(trip.MeasuredNs is null ? "had no traffic" : Units.Nanos(trip.MeasuredNs))}");
        return "measured round trips: " + string.Join(", ", pairs);
    }

    private static string? Range(IEnumerable<SiteRoundTrip> roundTrips)
    {
        long?[] nanos = [.. roundTrips.Select(trip => trip.MeasuredNs)];
        string[] ends = [Units.Nanos(nanos.Min()), Units.Nanos(nanos.Max())];
        return nanos.Max() is null ? null : "measured round trips: " + string.Join(" to ", ends.Distinct());
    }

    private static string? Leaders(NetworkMetrics network, ReportClock clock)
    {
        if (network.Leaders is not [var first, ..])
        {
            return null;
        }

        IEnumerable<string> later = network.Leaders.Skip(1).Take(MaxListed)
            .Select(leader => $", then {Name(leader)} from {Units.Seconds(clock.Seconds(leader.FromNs))}");
        int rest = network.Leaders.Count - 1 - MaxListed;
        return $"the primary was {Name(first)}{string.Concat(later)}" + (rest > 0 ? $", and {rest} more in summary.json" : "");

        string Name(SiteLeader leader) => AreNamed(network) ? $"{leader.Node} at {Place(network, leader)}" : leader.Node;
    }

    internal static bool AreNamed(NetworkMetrics network) => SiteMap.SiteIn(network.Sites[0].Name) is not null;

    internal static string Place(NetworkMetrics network, SiteLeader leader)
    {
        bool isNear = network.Sites.Any(site => site.Name == leader.Site && site.Members.Contains(SiteMap.Clients));
        return isNear ? $"{leader.Site} (with the clients)" : leader.Site;
    }

    private static string? Traffic(Summary summary, NetworkMetrics network)
    {
        List<string> amounts = [];
        if (network.CrossSiteBytesPerOperation is double each)
        {
            amounts.Add($"{Units.Bytes(each)} per operation");
        }

        amounts.AddRange(
            from phase in summary.Traffic ?? []
            where phase.CrossSiteBytes is not null
            select $"{Units.Bytes((double?)phase.CrossSiteBytes / phase.Operations)} per {phase.Operation} "
                + (phase.Phase == PhaseNames.Load ? "while loading" : "in the final read"));
        amounts.AddRange(network.CatchUps.Take(MaxListed)
            .Select(catchUp => $"{Units.Bytes(catchUp.CrossSiteBytes)} while {catchUp.Node} caught up"));
        return amounts.Count == 0 ? null : "traffic between sites: " + string.Join(", ", amounts);
    }
}
