using Testbed.Clients;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Translates between the addresses in a Kubernetes cluster and the tunnels that lead to them.</summary>
internal interface IPodAddresses
{
    /// <summary>Returns the address at which this machine reaches one that a server announces.</summary>
    string ReachAnnounced(string address);

    /// <summary>Replaces the tunnels in a text by the Pods and Services that the user knows.</summary>
    string NameTunnels(string text);
}

/// <summary>The Service of <c>--service</c>. It says how the user's application enters the database.</summary>
/// <param name="Place">Its namespace and context, for messages.</param>
/// <param name="IsHeadless">True if its name only resolves to the addresses of its Pods.</param>
/// <param name="Targets">The port of the Pods behind each of its ports.</param>
/// <param name="ReadyPods">The Pods to which it sends connections now.</param>
internal sealed record ServiceEntry(
    string Place, bool IsHeadless, IReadOnlyDictionary<int, int> Targets, IReadOnlyList<string> ReadyPods,
    IPodAddresses Addresses)
{
    /// <summary>Returns the Service that the user named, or null for the containers of Docker.</summary>
    public static NamedContainer? In(IEnumerable<NamedContainer> all) =>
        all.FirstOrDefault(each => each.Entry is not null);

    /// <summary>
    /// Leaves out the databases to which the Service does not lead, if it is known to lead to another.
    /// </summary>
    public List<ProjectDatabase> Narrow(List<ProjectDatabase> found, IReadOnlyList<NamedContainer> all)
    {
        var ids = Behind(all).ConvertAll(each => each.Id);
        var meant = found.FindAll(database => database.Named.Count > 0
            || database.Members.Concat(database.Routers).Any(each => ids.Contains(each.Node.Id)));
        return meant.Count > 0 ? meant : found;
    }

    /// <summary>Returns the way that an application takes, or null if the Service is no way to write.</summary>
    /// <param name="host">The Service's name.</param>
    /// <param name="leadsToPrimary">Asks the servers behind one of its ports.</param>
    public async Task<Entrance?> EntranceAsync(
        string host, ProjectDatabase database, IReadOnlyList<NamedContainer> all, Func<int, Task<bool>> leadsToPrimary)
    {
        var behind = Behind(all);
        var ids = behind.ConvertAll(each => each.Id);
        if (database.Sentinels is { } sentinels && behind.Find(each => each.IsSentinel) is { } sentinel
            && PortTo(sentinel.SentinelPort) is { } watching)
        {
            var words = $"where the Sentinels behind the Service {host} direct it";
            return sentinels with { Addresses = IsHeadless ? sentinels.Addresses : [$"{host}:{watching}"], Words = words };
        }

        var servers = (database.Routers.Count > 0 ? database.Routers : database.Members)
            .Where(each => ids.Contains(each.Node.Id)).ToList();
        if (servers.Count == 0 || PortTo(servers[0].Node.Port) is not { } port)
        {
            var ports = Targets.Keys.Order().ToList();
            var leads = await Task.WhenAll(ports.Select(leadsToPrimary));
            return leads.Contains(true) ? Through(ports[Array.IndexOf(leads, true)]) : null;
        }

        var followsMembers = database.Server.ClientsFollowMembers
            || servers.Exists(each => each.Server.Writers == WriterLayout.Sharded);
        if (database.Routers.Count > 0 || (!followsMembers && servers.TrueForAll(each => each.Leads)))
        {
            return Through(port);
        }

        // Such a driver takes the Service only for its first connection, or gets the address of each Pod from it.
        var direct = followsMembers || IsHeadless ? database.EntranceAt(ids, isDirectOnly: false) : null;
        return direct is null ? null : direct with { Words = $"to the members, as that of a driver with the Service {host} does" };

        Entrance Through(int own) => new([$"{host}:{own}"], $"through the Service {host}:{own}");
    }

    /// <summary>Returns the containers of the Pods to which it sends connections now.</summary>
    public List<NamedContainer> Behind(IEnumerable<NamedContainer> all) =>
        [.. all.Where(each => ReadyPods.Contains(each.Pod))];

    private int? PortTo(int target) =>
        IsHeadless ? target : Targets.Where(each => each.Value == target).Min(each => (int?)each.Key);
}
