using Testbed.Clients;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Attached.Survey;

/// <summary>Surveys an attached store whose nodes are among the user's containers.</summary>
internal static class ContainerSurvey
{
    public static async Task<StoreFacts> FindAsync(
        StoreSetup setup, IReadOnlyList<NamedContainer> all, bool hasFaults, TimeProvider time,
        CancellationToken cancel)
    {
        var programs = setup.System.Client.Kind?.Server?.Programs ?? [];
        var names = new ContainerNames(all)
        {
            MayMove = hasFaults && ContainerNames.MayTakeAddresses(all, programs),
            MayRestart = hasFaults,
        };
        try
        {
            return await FindAsync(setup, all, names, hasFaults, time, cancel);
        }
        catch (AttachException e)
        {
            throw new AttachException(names.NameAddresses(e.Message));
        }
    }

    private static async Task<StoreFacts> FindAsync(
        StoreSetup setup, IReadOnlyList<NamedContainer> all, ContainerNames names, bool hasFaults, TimeProvider time,
        CancellationToken cancel)
    {
        var store = await ResolveNamesAsync(new StoreFacts(setup), all, names, time);
        store = await ExternalAttachment.ReachAsync(store, time, cancel);
        var search = new NodeSearch(store.System.WithRoles(), store.AttachTo, time);
        var found = await search.FindAsync(all, cancel);
        if (FollowsMembers(store, found))
        {
            (store, found) = await WithMembersAsync(store, found, names);
        }

        store = await ExternalAttachment.FindAsync(store, hasContainers: true, time, cancel);
        var founders = hasFaults ? FounderWarnings(store, found, all) : [];
        store = store with
        {
            System = WithLayout(store, found),
            Containers = found with
            {
                Entrance = EntranceOf(setup, store, found), IsRelayed = IsRelayed(store, all),
            },
            Nodes = found.Nodes.Count,
            NodeNotes = [.. NotesOn(store, found, all), .. founders, .. store.NodeNotes],
        };
        return store.WithDelays(found.Nodes.Select(node => (node.ShortName, node.Delay)), hasFaults);
    }

    private static IEnumerable<string> FounderWarnings(
        StoreFacts store, FoundContainers found, IReadOnlyList<NamedContainer> all) =>
        from container in all
        where found.Nodes.Count > 1 && found.Nodes.Any(node => node.Id == container.Id)
        from option in store.System.Client.Kind?.Server?.BootstrapOptions ?? []
        where container.StartsAlwaysWith(option)
        select $"WARNING: {container.ShortName} is started with {option}, so after a kill it will probably not rejoin "
            + "its cluster; remove that option once the cluster exists";

    /// <summary>The relay also dials whatever Sentinels name, which may be the Service of a single Pod.</summary>
    private static bool IsRelayed(StoreFacts store, IReadOnlyList<NamedContainer> all)
    {
        var followsSentinels = store.System.Client.Kind?.Server?.FollowsSentinels(store.ClientSettings) == true;
        return Tunnelled(store, all).Count > 0 || (followsSentinels && ServiceEntry.In(all) is not null);
    }

    private static List<NamedContainer> Tunnelled(StoreFacts store, IReadOnlyList<NamedContainer> all)
    {
        var setting = store.System.Client.Kind?.Server?.Sentinels?.AddressMap;
        var mapped = store.ClientSettings.GetValueOrDefault(setting ?? "", "").Split(',', '=');
        return [.. all.Where(each => store.AttachTo.Concat(mapped).Any(each.Door.IsTunnel))];
    }

    private static string? EntranceOf(StoreSetup setup, StoreFacts store, FoundContainers found)
    {
        var hasAll = found.Nodes.All(node => node.IsArbiter || node.Delay > TimeSpan.Zero || node.Address is not null);
        return hasAll || store.System.Facts.IsSharded || found.Writers == WriterLayout.Sharded
            ? null : string.Join(" and ", setup.AttachTo);
    }

    /// <summary>Returns the system with the shards and roles that its bundled description cannot know.</summary>
    private static SystemDescription WithLayout(StoreFacts store, FoundContainers found)
    {
        var system = store.System.WithWriters(found.Writers, store.AttachTo);
        return found.Primary is null ? system : system.WithRoles();
    }

    /// <summary>Replaces the containers' names in the addresses, and gives a Redis client a map of them.</summary>
    private static async Task<StoreFacts> ResolveNamesAsync(
        StoreFacts store, IReadOnlyList<NamedContainer> all, ContainerNames names, TimeProvider time)
    {
        var resolved = await Task.WhenAll(store.AttachTo.Select(names.ResolveAsync));
        store = store.WithAddresses([.. resolved.SelectMany(each => each).Distinct()], []);
        if (store.System.Client.Kind?.Server?.Sentinels?.AddressMap is not { } setting
            || store.ClientSettings.ContainsKey(setting))
        {
            return store;
        }

        // A Pod returns with another address, which no list could name in advance.
        if (ServiceEntry.In(all)?.Entry is { } entry)
        {
            var own = store.AttachTo;
            var system = store.System.Reaching(
                each => own.Contains(each) ? each : entry.Addresses.ReachAnnounced(each));
            return store with { System = system };
        }

        var servers = new NodeSearch(store.System, store.AttachTo, time).ServersAmong(all)
            .Select(each => (each.Container, each.Node.Port));
        var sentinels = all.Where(each => each.IsSentinel).Select(each => (each, each.SentinelPort));
        var map = await names.MapAsync(servers.Concat(sentinels));
        Dictionary<string, string> settings = new(store.ClientSettings)
        {
            [setting] = string.Join(',', map.Select(each => $"{each.Key}={each.Value}")),
        };
        return store with { System = store.System.WithClient(settings), ClientSettings = settings };
    }

    /// <summary>Returns true if the store's own drivers would use all members, and no proxy is in between.</summary>
    private static bool FollowsMembers(StoreFacts store, FoundContainers found)
    {
        var server = store.System.Client.Kind?.Server;
        _ = bool.TryParse(store.ClientSettings.GetValueOrDefault(server?.DirectSetting ?? ""), out var isDirect);
        var follows = server is { ClientsFollowMembers: true } || found.Writers == WriterLayout.Sharded;
        return follows && !isDirect && HasNoProxy(store, found);
    }

    private static bool HasNoProxy(StoreFacts store, FoundContainers found) =>
        store.AttachTo.All(address => found.Nodes.Any(node => node.Address == address));

    private static async Task<(StoreFacts Store, FoundContainers Found)> WithMembersAsync(
        StoreFacts store, FoundContainers found, ContainerNames names)
    {
        // A member that refused the client's login would stop the run.
        var missing = found.Nodes.Where(node => node is { Address: null, Login: null, IsArbiter: false }).ToList();
        if (missing.Count == 0)
        {
            return (store, found);
        }

        var nodes = await Task.WhenAll(found.Nodes.Select(async node => !missing.Contains(node) ? node : node with
        {
            Address = await names.ReachAsync(node),
        }));
        var note = "the client also uses the members " + string.Join(", ", missing.Select(node => node.ShortName));
        var addresses = nodes.Select(node => node.Address).OfType<string>();
        return (store.WithAddresses([.. addresses], [note]), found with { Nodes = nodes });
    }

    private static IEnumerable<string> NotesOn(
        StoreFacts store, FoundContainers found, IReadOnlyList<NamedContainer> all)
    {
        yield return found.Describe();
        var server = store.System.Client.Kind?.Server;
        var tunnelled = Tunnelled(store, all);
        if (found.Pods is not null && IsRelayed(store, all))
        {
            yield return "the load passes through the API server and a relay Pod, so its latencies are not those of an "
                + "application in the cluster";
        }
        else if (tunnelled.Count > 0)
        {
            yield return $"the load reaches {string.Join(", ", tunnelled.Select(each => each.ShortName))} "
                + "through a tunnel of the harness, which adds latency";
        }

        if (found.Nodes.Select(node => node.Login).FirstOrDefault(login => login?.Password is not null) is { } own)
        {
            yield return $"a node refused the client's login, so probes use the password from {own.Source}";
        }

        if (store.Attached?.Members is { } members && members > found.Nodes.Count)
        {
            yield return $"WARNING: the store has {members} members, but faults reach only these containers; "
                + "a partition does not separate them from the others";
        }

        if (found.Writers == WriterLayout.Sharded && server is { Routers.Length: > 0 })
        {
            yield return "WARNING: unless you shard the run's collection, it is on one shard, and a fault in another "
                + "causes no downtime";
        }

        if (found.OnlyEntrance(store.AttachTo) is { } only)
        {
            yield return $"WARNING: the load goes only to {found.Nodes[only].ShortName}, so a fault there means downtime "
                + "for that address, whatever the other nodes do";
        }

        if (server is { Sentinels: not null } && !server.FollowsSentinels(store.ClientSettings)
            && HasNoProxy(store, found) && found.Nodes.Count > 1
            && all.FirstOrDefault(each => each.IsSentinel) is { } sentinel)
        {
            yield return "WARNING: the client ignores the Sentinels, and may stay on a deposed primary; to follow them, use "
                + $"{Flags.Nodes.Name} {server.Scheme.Name}://{sentinel.Host}:{sentinel.SentinelPort}";
        }
    }
}
