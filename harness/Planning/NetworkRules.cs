using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Planning;

/// <summary>Checks the network between a run's sites, and says what its layout means for the store.</summary>
internal static class NetworkRules
{
    /// <summary>Throws a one-line <see cref="UsageException"/> if the run cannot have its network.</summary>
    public static void Check(StoreSetup store, Placement place)
    {
        if (place.Network is not { Sites: var sites } network)
        {
            return;
        }

        var flag = place.NetworkFlag!;
        ThrowIf(store.MayHoldOthersKeys || store.System.Client.IsEmbedded,
            $"{flag.Name} applies only to the links of nodes that the harness starts; omit the option", flag);
        var unsupported = FaultSupport.WhyNot(FaultKinds.Partition, store, place);
        ThrowIf(unsupported is not null, $"{flag.Name} needs the link proxy, like a partition: {unsupported}", flag);
        ThrowIf(network.BytesPerSecond is not null && place.Kind == ClusterKind.Kubernetes,
            "--bandwidth is not supported on Kubernetes, where each Pod has its own link proxy; use --cluster docker",
            Flags.Bandwidth);
        ThrowIf(sites.Nodes != store.Nodes,
            $"--sites places {Units.Count(sites.Nodes, "node")}, but the cluster has {store.Nodes}; name each node once",
            Flags.Sites);
        if (network.Distances is { LastSite: { } last } distances)
        {
            CheckPairs(sites, distances, last);
        }
    }

    /// <summary>Says whether the store survives the loss of a site, or a partition of the clients' site.</summary>
    public static IEnumerable<string> Survival(SiteMap sites, StoreFacts store)
    {
        if (!sites.AreNamed || store.Tolerance is not { } tolerance)
        {
            yield break;
        }

        var tolerates = $"it tolerates {Units.Count(tolerance, "failed node")}";
        var beyond = Enumerable.Range(0, sites.Count).Where(site => sites.NodesAt(site).Count > tolerance).ToList();
        var vital = beyond.FindAll(site => !store.System.RolesSurvive(sites.NodesAt(site), sites.Nodes));
        var names = string.Join(" or ", vital.Select(sites.NameOf));
        if (vital.Count < beyond.Count)
        {
            var others = string.Join(" or ", Enumerable.Range(0, sites.Count).Except(vital).Select(sites.NameOf));
            yield return $"because of its nodes' roles, {store.Name} should survive the loss of {others}"
                + (vital.Count == 0 ? "" : $", but not of {names}");
        }
        else
        {
            yield return vital.Count == 0 ? $"{store.Name} should survive the loss of any one site, since {tolerates}"
                : $"{store.Name} cannot survive the loss of {names}, since {tolerates}";
        }

        var near = sites.NodesAt(sites.OfClients).Count;
        var far = Enumerable.Range(0, sites.Nodes).Except(sites.NodesAt(sites.OfClients)).ToList();
        if (far.Count > tolerance && !store.System.RolesSurvive(far, sites.Nodes))
        {
            yield return $"if {sites.NameOf(sites.OfClients)} is cut off, its clients reach {near} of "
                + $"{Units.Count(sites.Nodes, "node")}, which is too few";
        }
    }

    /// <summary>Warns of faults that model less than a user who thinks in sites may expect.</summary>
    public static IEnumerable<string> Warnings(SiteNetwork? network, SystemDescription system, FaultPlan schedule)
    {
        if (network?.Distances is null && NetworkText.UndelayedClients(schedule.Faults) is { } undelayed)
        {
            yield return undelayed;
        }

        if (network?.Sites is not { AreNamed: true } sites)
        {
            yield break;
        }

        // Random faults are optional, and the user did not write their targets.
        var written = schedule.Faults.Where(fault => !fault.IfPossible).ToList();
        var betweenNodes = written.Where(fault => fault.Target is { Kind: TargetKind.Sides, NamesClients: false });
        if (betweenNodes.FirstOrDefault(fault => SplitsSiteOfClients(fault.Target, sites)) is { } partial)
        {
            yield return $"{partial.Kind}:{partial.Target.Word} leaves the clients' links alone; to include them, name sites, "
                + $"as in {partial.Kind}:{sites.NameOf(sites.OfClients)}";
        }

        var stopped = written.Where(fault => fault.Kind is { TakesAway: true, NeedsLinkProxy: false })
            .Select(fault => fault.Target).ToList();
        var isSiteStopped = Enumerable.Range(0, sites.Count).Select(sites.NodesAt)
            .Any(nodes => nodes.Count > 0 && nodes.Select(FaultTarget.Node).All(stopped.Contains));
        if (isSiteStopped && system.Launcher.Sidecars.FirstOrDefault() is { } sidecar)
        {
            yield return $"a fault on a node spares its {sidecar}, which a lost site would not; "
                + "to lose the whole site, use partition:SITE";
        }
    }

    /// <summary>Returns true if the target separates a node at the clients' site from another site.</summary>
    private static bool SplitsSiteOfClients(FaultTarget target, SiteMap sites)
    {
        var near = sites.NodesAt(sites.OfClients);
        var far = Enumerable.Range(0, sites.Nodes).Except(near);
        return far.Any(other => near.Any(node => target.AreApart(node, other, sites.Nodes)));
    }

    private static void CheckPairs(SiteMap sites, SiteDistances distances, int lastSite)
    {
        ThrowIf(!sites.AreNamed, "--round-trip names sites; add --sites, or give one time for every link", Flags.RoundTrip);
        ThrowIf(lastSite >= sites.Count,
            $"--round-trip names {SiteMap.SiteName(lastSite)}, but --sites has only {sites.Count}", Flags.RoundTrip);
        var open = sites.Pairs.Where(pair => distances.NanosBetween(pair.One, pair.Other) is null).ToList();
        ThrowIf(open.Count > 0,
            $"--round-trip lacks {string.Join(" and ", open.Select(SiteDistances.NameOf))}; add each pair, or a time without a pair for the rest",
            Flags.RoundTrip);
    }
}
