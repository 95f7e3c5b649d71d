using System.Globalization;
using System.Net;
using Docker.DotNet.Models;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Docker.Attached;

/// <summary>A snapshot of a container that the harness did not create.</summary>
internal sealed record UserContainer(ContainerInspectResponse Details)
{
    public string Id => Details.ID;

    public string Name => Details.Name.TrimStart('/');

    public HostConfig Host => Details.HostConfig!;

    public State State => Details.State!;

    /// <summary>True if the container has processes, even paused ones.</summary>
    public bool IsRunning => State.Running && !State.Restarting;

    /// <summary>The addresses in all networks, IPv4 first. Empty if it is down or has no network of its own.</summary>
    public IReadOnlyList<string> Addresses =>
    [
        .. from network in Details.NetworkSettings?.Networks?.Values ?? []
           from address in new[] { network.IPAddress, network.GlobalIPv6Address }
           where !string.IsNullOrEmpty(address)
           orderby address.Contains(':', StringComparison.Ordinal), address
           select address,
    ];

    public IEnumerable<string> Networks => Details.NetworkSettings?.Networks?.Keys ?? [];

    /// <summary>The names and addresses by which other containers reach this one.</summary>
    public IEnumerable<string> Hosts => (Details.NetworkSettings?.Networks?.Values ?? [])
        .SelectMany(network => network.Aliases ?? []).Append(Details.Config?.Hostname ?? "").Concat(Addresses)
        .Where(host => host.Length > 0);

    /// <summary>The TCP ports that are exposed or published, by their numbers inside the container.</summary>
    public IEnumerable<int> Ports => (Details.Config?.ExposedPorts?.Keys ?? [])
        .Where(port => port.EndsWith("/tcp", StringComparison.Ordinal)).Select(port => Number(port.Split('/')[0]))
        .Union(Published.Select(each => each.Inner));

    /// <summary>The published TCP ports.</summary>
    public IEnumerable<(int Inner, IPEndPoint Outer)> Published =>
        from port in Details.NetworkSettings?.Ports?.AsEnumerable() ?? []
        where port.Key.EndsWith("/tcp", StringComparison.Ordinal)
        from binding in port.Value ?? []
        let host = IPAddress.TryParse(binding.HostIP, out var address) ? address : IPAddress.Any
        select (Number(port.Key.Split('/')[0]), new IPEndPoint(host, Number(binding.HostPort)));

    public static async Task<UserContainer> InspectAsync(Engine engine, string id) =>
        new(await Engine.CallAsync(c => engine.Client.Containers.InspectContainerAsync(id, c)));

    /// <summary>Returns true if Docker chose a host port itself, and so chooses another at the next start.</summary>
    public bool IsRandom(int hostPort) => Published.Any(each => each.Outer.Port == hostPort)
        && !(Host.PortBindings?.Values ?? []).SelectMany(bindings => bindings ?? [])
            .Any(binding => binding.HostPort == hostPort.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns true if a port inside the container is published on a host port that Docker chose.</summary>
    public bool IsPublishedAtRandom(int port) => Published.Any(each => each.Inner == port && IsRandom(each.Outer.Port));

    /// <summary>Returns the name of the network in which the container has an address.</summary>
    public string NetworkOf(string address) => Details.NetworkSettings!.Networks!
        .First(network => address == network.Value.IPAddress || address == network.Value.GlobalIPv6Address).Key;

    public string? Label(string name) =>
        Details.Config?.Labels is { } labels && labels.TryGetValue(name, out var value) ? value : null;

    /// <summary>Returns the port inside this container that a client's address leads to, or null.</summary>
    public int? PortBehind(string address, string publishedHost)
    {
        var host = NodePlace.HostOf(address).Trim('[', ']');
        var port = Number(NodePlace.PortOf(address));
        if (Addresses.Contains(host))
        {
            return port;
        }

        host = host == "localhost" ? "127.0.0.1" : host;
        foreach (var (inner, outer) in Published)
        {
            if (outer.Port == port && HostOf(outer, publishedHost) == host)
            {
                return inner;
            }
        }

        return null;
    }

    /// <summary>Returns the host at which this machine reaches a published port, or null if it cannot.</summary>
    public static string? HostOf(IPEndPoint outer, string publishedHost)
    {
        if (outer.Address.Equals(IPAddress.Any) || outer.Address.Equals(IPAddress.IPv6Any))
        {
            return publishedHost.Trim('[', ']');
        }

        return IPAddress.IsLoopback(outer.Address) && publishedHost != "127.0.0.1" ? null : outer.Address.ToString();
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
