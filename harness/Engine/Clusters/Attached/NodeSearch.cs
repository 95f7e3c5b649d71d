using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Finds a store's nodes among the user's containers. Their processes show which containers may be nodes, and only
/// those are contacted.
/// </summary>
internal sealed class NodeSearch(ClusterOptions options)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private IReadOnlyList<string> Programs => options.System.Client.Kind?.Server?.Programs ?? [];

    public async Task<FoundContainers> FindAsync(IReadOnlyList<NamedContainer> all, CancellationToken cancel)
    {
        var areChosen = all.Any(each => each.IsChosen);
        var servers = all.Where(each => (each.IsChosen || !areChosen) && MayBeNode(each)).ToList();
        UsageException.ThrowIf(servers.Count == 0,
            $"none of the containers runs a known server of {options.System.Facts.Title}; name the nodes with --containers NAME:PORT,...");

        Dictionary<string, ServerIdentity> entries = [];
        foreach (var address in options.AttachTo)
        {
            entries[address] = await ServerIdentity.AskAsync(options.System.File!, address, cancel);
        }

        var candidates = await Task.WhenAll(servers.Select(each => AskAsync(each, cancel)));
        var members = Membership.Of([.. candidates], entries, areChosen);

        // Separate servers that began as copies of one data directory may still share their group.
        var leaders = members.FindAll(each => each.Leads);
        UsageException.ThrowIf(!areChosen && leaders.Count > 1 && leaders.Exists(each => each.Node.Address is null),
            $"{Membership.Names(leaders)} each accept writes, and may be separate stores; name the nodes with --containers");

        // Nodes keep the numbers that their addresses have without containers.
        var nodes = members.Select(each => each.Node)
            .OrderBy(node => options.AttachTo.TakeWhile(address => address != node.Address).Count()).ToList();
        var others = all.Where(each => !nodes.Exists(node => node.Id == each.Id)).ToList();
        return new FoundContainers(
            nodes, leaders is [var only] ? nodes.IndexOf(only.Node) : null,
            [.. others.Where(each => each.IsCoordinator).Select(each => each.Id)],
            [.. others.Select(each => each.Name)]);
    }

    private bool MayBeNode(NamedContainer named) =>
        named.Runs(Programs) || named.GivenPort is not null || (named.IsChosen && Programs.Count == 0);

    private FoundNode NodeOf(NamedContainer named)
    {
        var port = named.GivenPort ?? named.ConfiguredPort(Programs) ?? options.AttachTo.Min(named.PortBehind)
            ?? options.System.File?.DefaultPort
            ?? throw new UsageException($"the port of {named.Name} is unknown; use --containers {named.Name}:PORT");
        var own = options.AttachTo.FirstOrDefault(address => named.PortBehind(address) == port);
        return new FoundNode(named.Id, named.Name, port, own);
    }

    private async Task<Candidate> AskAsync(NamedContainer named, CancellationToken cancel)
    {
        var node = NodeOf(named);
        await using var tunnel = named.TunnelTo(node);
        await tunnel.PrepareAsync();
        var probe = options.System.CreateProbe(NodePlace.Of([tunnel.Address]));
        using var connections = probe as IDisposable;
        var isReady = await options.Time
            .WithinAsync(Timeout, token => probe.IsServingAsync(tunnel.Address, token), cancel);
        if (!isReady)
        {
            var failure = probe.FailureAt(tunnel.Address) ?? ProbeFailure.Late;
            return new Candidate(node, new ServerIdentity(null, null), Leads: false, failure.Why);
        }

        var identity = await ServerIdentity.AskAsync(options.System.File!, tunnel.Address, cancel);
        var status = await NodeStatus.AskAsync(probe, tunnel.Address, Timeout, options.Time, cancel);
        return new Candidate(node, identity, status is { IsLeader: true });
    }
}
