using Testbed.Clients;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Attached.Containers;

/// <summary>
/// Finds a store's nodes among the user's containers. Their processes show which containers may be nodes, and only
/// those are contacted.
/// </summary>
/// <param name="addresses">The client's addresses.</param>
internal sealed class NodeSearch(SystemDescription system, IReadOnlyList<string> addresses, TimeProvider time)
{
    private KnownServer? Server => system.Client.Kind?.Server;

    private IReadOnlyList<string> Programs => Server?.Programs ?? [];

    public async Task<FoundContainers> FindAsync(IReadOnlyList<NamedContainer> all, CancellationToken cancel)
    {
        var areChosen = all.Any(each => each.IsChosen);
        var servers = ServersAmong(all);
        UsageException.ThrowIf(servers.Count == 0,
            $"none of the containers runs a known server of {system.Facts.Title}; name the nodes with --containers NAME:PORT,...");

        Dictionary<string, ServerDescription> entries = [];
        foreach (var address in addresses)
        {
            entries[address] = await system.DescribeServerAsync(address, Detail.Full, cancel);
        }

        var inquiry = new ServerInquiry(system, new ContainerNames(all), addresses[0], time);
        var candidates = await inquiry.AskAsync(servers, triesClient: true, _ => true, cancel);
        var service = ServiceEntry.In(all);
        var behind = service is not null && addresses.All(service.Door.IsTunnel) ? service.Entry!.Behind(all) : null;
        var members = Membership.Of(candidates, entries, areChosen, behind?.ConvertAll(each => each.Id));
        if (members.Exists(each => each.AssistedGroup is null))
        {
            members.RemoveAll(each => each.AssistedGroup is not null);
        }

        // Separate servers that began as copies of one data directory may still share their group.
        var leaders = members.FindAll(each => each.Leads);
        var isRouted = entries.Values.Any(entry => entry.Role.Is(NodeRole.Router));
        var writers = isRouted && leaders.Count > 1 ? WriterLayout.Sharded : members.Max(each => each.Server.Writers);
        var isCircle = leaders.Count > 1 && leaders.TrueForAll(each => each.Server.Link is not null);
        var hasTooManyWriters = writers == WriterLayout.One && leaders.Count > 1 && !isCircle;
        UsageException.ThrowIf(!areChosen && hasTooManyWriters && leaders.Exists(each => each.Node.Address is null),
            $"{Membership.Names(leaders)} each accept writes, and may be separate stores; name the nodes with --containers");

        // Nodes keep the numbers that their addresses have without containers.
        var nodes =
            members.Select(each => each.Node with { Role = Membership.RoleOf(each, members), Group = each.Group })
            .OrderBy(node => node.IsArbiter)
            .ThenBy(node => addresses.TakeWhile(address => address != node.Address).Count()).ToList();
        var own = all.Where(each => nodes.Exists(node => node.Id == each.Id)).ToList();
        var others = all.Except(own).Where(each => !each.IsService).ToList();
        var neighbours = others.Where(each => !own.Exists(node => node.Pod is not null && node.Pod == each.Pod))
            .DistinctBy(each => each.Pod ?? each.Id);
        var assistants = candidates.Where(each => each.Server.IsCoordinator || each.AssistedGroup is not null)
            .Select(each => each.Node.Id);
        var primaries = isCircle ? await UsedAmongAsync(leaders, cancel) : leaders;
        return new FoundContainers(
            nodes, primaries is [var only] ? nodes.FindIndex(node => node.Id == only.Node.Id) : null,
            [.. others.Where(each => each.IsCoordinator || assistants.Contains(each.Id)).Select(each => each.Id)],
            [.. neighbours.Select(each => new Neighbour(each.Id, each.Name, each.ShortName))])
        {
            Writers = writers,
            Pods = service?.Entry is { } entry
                ? new(entry.Place, own.Max(each => each.GracePeriod), entry.Addresses)
                {
                    MayEndAbruptly = own.Any(each => each.MayEndAbruptly),
                }
                : null,
        };
    }

    /// <summary>Returns the containers that may be nodes, with their ports.</summary>
    public List<(NamedContainer Container, FoundNode Node)> ServersAmong(IReadOnlyList<NamedContainer> all)
    {
        var areChosen = all.Any(each => each.IsChosen);
        var servers = all.Where(each => (each.IsChosen || !areChosen) && MayBeNode(each));
        return [.. servers.Select(each => (each, NodeOf(each)))];
    }

    /// <summary>Returns the containers of the store's own routers. Like proxies, they need not be chosen.</summary>
    public List<(NamedContainer Container, FoundNode Node)> RoutersAmong(IReadOnlyList<NamedContainer> all) =>
        [.. all.Where(each => each.Runs(Server?.Routers ?? []) && !each.Runs(Programs))
            .Select(each => (each, NodeOf(each)))];

    /// <summary>Returns the writable servers to which the client's address leads. A balancer takes turns.</summary>
    private async Task<List<Candidate>> UsedAmongAsync(List<Candidate> leaders, CancellationToken cancel)
    {
        List<string?> seen = [];
        while (seen.Count < DatabaseSearch.ProxySamples)
        {
            seen.Add((await system.DescribeServerAsync(addresses[0], Detail.Role, cancel)).Process.Value);
        }

        return leaders.FindAll(each => seen.Contains(each.Server.Process.Value));
    }

    private bool MayBeNode(NamedContainer named) =>
        (named.Runs(Programs) && (named.IsChosen || !named.IsMonitor))
        || named.GivenPort is not null || (named.IsChosen && Programs.Count == 0);

    private FoundNode NodeOf(NamedContainer named)
    {
        var configured = Server is null ? null : named.ConfiguredPort(Server);
        var port = named.GivenPort ?? configured ?? addresses.Min(named.Door.PortBehind)
            ?? system.Client.DefaultPort
            ?? throw new UsageException($"the port of {named.Name} is unknown; use --containers {named.Name}:PORT");
        var own = addresses.FirstOrDefault(address => named.Door.PortBehind(address) == port);
        return new FoundNode(named.Id, named.Name, port, own) { ShortName = named.ShortName, Host = named.Host };
    }
}
