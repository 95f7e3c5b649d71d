using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Translates the names that containers have in their own networks into addresses for this machine.</summary>
internal sealed class ContainerNames(IReadOnlyList<NamedContainer> all)
{
    /// <summary>The address in the containers' own network for each one that was given to a client.</summary>
    private readonly ConcurrentDictionary<string, string> _reached = new();

    /// <summary>True if the addresses must follow a container to another IP address.</summary>
    public bool MayMove { get; init; }

    /// <summary>True if the run has faults, which may restart a container.</summary>
    public bool MayRestart { get; init; }

    /// <summary>
    /// Returns true if a killed server could lose its IP address. An application that exits without its database is
    /// restarted by Docker at once, and gets the lowest free address, which is then the server's.
    /// </summary>
    public static bool MayTakeAddresses(IEnumerable<NamedContainer> containers, IReadOnlyList<string> programs) =>
        containers.Any(each => each.HasRestartPolicy && !each.Runs(programs) && !each.IsCoordinator && !each.IsProxy);

    /// <inheritdoc cref="IContainerDoor.WhyNotVirtualAsync"/>
    public static async Task<string?> WhyNotVirtualAsync(NamedContainer user, string address) =>
        IPEndPoint.TryParse(address, out var end) ? await user.Door.WhyNotVirtualAsync(end.Address)
            : AppConnection.Outside;

    /// <summary>Returns true if an address names a container, or is a virtual address of their network.</summary>
    public async Task<bool> IsInProjectAsync(string address)
    {
        if (At(address).Count > 0)
        {
            return true;
        }

        var reasons = await Task.WhenAll(all.Select(each => WhyNotVirtualAsync(each, address)));
        return reasons.Contains(null);
    }

    /// <summary>Replaces a container's own IP address with its name, which survives a restart.</summary>
    public string ByName(string address) =>
        IPEndPoint.TryParse(address, out var end) && Called($"{end.Address}") is [var only]
            ? $"{only.Host}:{NodePlace.PortOf(address)}" : address;

    /// <summary>Replaces the addresses that clients were given with the names that the user knows.</summary>
    public string NameAddresses(string text) => _reached.Aggregate(text, (named, each) =>
        Regex.Replace(named, $@"(?<![\w.]){Regex.Escape(each.Key)}(?!\d)", _ => each.Value));

    public Task<string> ReachAsync(FoundNode node) =>
        ReachAsync(all.First(each => each.Id == node.Id), node.Host, node.Port);

    /// <summary>
    /// Returns the containers that an address names. A scaled service has several. An IP address counts as no name,
    /// since the user who gives one has a route to it.
    /// </summary>
    public List<NamedContainer> At(string address)
    {
        var host = NodePlace.HostOf(address);
        if (Uri.CheckHostName(host) is UriHostNameType.IPv4 or UriHostNameType.IPv6)
        {
            return [];
        }

        // The Service that the user named has its own ports, even if a Pod has the same name.
        if (ServiceEntry.In(all) is { Entry: { IsHeadless: false } entry } service && service.IsCalled(host)
            && entry.Targets.Keys.Any(port => $"{port}" == NodePlace.PortOf(address)))
        {
            return [service];
        }

        // In a Pod, the port tells a Sentinel from the server beside it.
        return Called(host).ConvertAll(first => all.FirstOrDefault(each => each.Pod is not null && each.Pod == first.Pod
            && each.IsSentinel && $"{each.SentinelPort}" == NodePlace.PortOf(address)) ?? first);
    }

    /// <summary>Returns the containers with this name. The first container of a Pod stands for all of it.</summary>
    public List<NamedContainer> Called(string host)
    {
        // A container may have any host name, but this one always means the user's machine.
        var named = all.Where(each => host != "localhost" && each.IsCalled(host)).ToList();

        // A Service for a single Pod often has that Pod's name.
        var hasPod = named.Exists(each => !each.IsService);
        return [.. named.Where(each => !hasPod || !each.IsService).DistinctBy(each => each.Pod ?? each.Id)];
    }

    /// <summary>Returns the addresses for a client. An address that names no container stays as it is.</summary>
    public async Task<string[]> ResolveAsync(string address)
    {
        var host = NodePlace.HostOf(address);
        var port = int.Parse(NodePlace.PortOf(address), CultureInfo.InvariantCulture);
        var named = At(address);
        if (named.Count == 0)
        {
            return [address];
        }

        return await Task.WhenAll(
            named.Select(each => ReachAsync(each, named.Count == 1 ? host : each.Host, port)));
    }

    /// <summary>Maps each address that the given servers could announce to the one that reaches it from here.</summary>
    public async Task<Dictionary<string, string>> MapAsync(IEnumerable<(NamedContainer Container, int Port)> servers)
    {
        Dictionary<string, string> map = [];
        foreach (var (container, port) in servers)
        {
            var reached = await ReachAsync(container, container.Host, port);
            foreach (var host in container.Hosts.Append(container.Name).Where(host => Called(host).Count == 1))
            {
                var announced = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";
                if (announced != reached)
                {
                    map[announced] = reached;
                }
            }
        }

        return map;
    }

    private async Task<string> ReachAsync(NamedContainer container, string host, int port)
    {
        var mayMove = MayMove || (MayRestart && container.Door.HasRandomPort(port));
        var address = await container.Door.ReachAsync(host, port, mayMove);
        _reached[address] = FormattableString.Invariant($"{host}:{port}");
        return address;
    }
}
