using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Net;
using Docker.DotNet.Models;
using Testbed.Harness.Attached.Containers;

namespace Testbed.Harness.Docker.Attached;

/// <summary>Opens ways into the user's containers, and keeps them until it is disposed.</summary>
/// <param name="access">The value of <c>--node-access</c>.</param>
internal sealed class ContainerDoors(Engine engine, string access) : IAsyncDisposable
{
    private const int MaxFileBytes = 1 << 20;
    private const int MaxLinks = 4;

    private readonly ConcurrentDictionary<(string Id, int Port), Lazy<Task<NodeTunnel>>> _tunnels = new();
    private readonly ConcurrentDictionary<string, (string Id, int Port)> _reached = new();

    /// <summary>The id of the container behind each tunnel's address.</summary>
    private readonly ConcurrentDictionary<string, string> _tunnelled = new();

    public Engine Engine => engine;

    public Toolbox Toolbox { get; } = new(engine, new ClusterOptions
    {
        Strategy = "", LogDirectory = "", DataDirectory = "", Seed = 0, Warn = Console.Error.WriteLine,
    });

    public IContainerDoor To(UserContainer container) => new Door(this, container);

    public async ValueTask DisposeAsync()
    {
        foreach (var opening in _tunnels.Values.Select(each => each.Value).Where(each => each.IsCompletedSuccessfully))
        {
            await (await opening).DisposeAsync();
        }

        await Toolbox.DisposeAsync();
        engine.Dispose();
    }

    /// <summary>A name in the user's hosts file leads to this machine, and so goes with a published port.</summary>
    private static int InnerPort(UserContainer container, int port)
    {
        var published = container.Published.ToList();
        return published.Exists(each => each.Inner == port) ? port
            : published.Where(each => each.Outer.Port == port).Select(each => each.Inner).FirstOrDefault(port);
    }

    private bool HasRandomPort(UserContainer container, int port) =>
        !NodeTunnel.IsDirect(engine, container, access) && container.IsPublishedAtRandom(InnerPort(container, port));

    private async Task<string> ReachAsync(UserContainer container, string host, int port, bool mayMove)
    {
        port = InnerPort(container, port);
        var isDirect = NodeTunnel.IsDirect(engine, container, access);
        var mustFollow = mayMove && (isDirect || container.IsPublishedAtRandom(port));
        string address;
        if (await SharesNetworkAsync(container))
        {
            address = $"{host}:{port}";
        }
        else if (!mustFollow && NodeTunnel.RouteTo(engine, container, port, isDirect) is { } route)
        {
            address = route.Host.Contains(':', StringComparison.Ordinal) ? $"[{route.Host}]:{route.Port}" : $"{route.Host}:{route.Port}";
        }
        else
        {
            var opening = _tunnels.GetOrAdd((container.Id, port), _ => new(() => OpenAsync(container, port)));
            address = (await opening.Value).Address;
            _tunnelled[address] = container.Id;
        }

        _reached[address] = (container.Id, port);
        return address;
    }

    /// <summary>Returns true if the harness runs in a container to which Docker resolves the other's names.</summary>
    private async Task<bool> SharesNetworkAsync(UserContainer container) => engine.OwnContainer is { } own
        && (await UserContainer.InspectAsync(engine, own)).Networks.Intersect(container.Networks).Any(name => name != "bridge");

    /// <summary>A network that is not the project's own bridge may hold any server, which must get no login.</summary>
    private async Task<string?> WhyNotVirtualAsync(UserContainer container, IPAddress address)
    {
        foreach (var name in container.Networks)
        {
            var network = await Engine.CallAsync(c => engine.Client.Networks.InspectNetworkAsync(name, c));
            if (!IsSpareAddress(address, network, container.Label(ContainerListing.ProjectLabel)))
            {
                continue;
            }

            var hasRoute = NodeTunnel.IsDirect(engine, container, access) || await SharesNetworkAsync(container);
            return hasRoute ? null : "is a virtual address, and the harness has no direct access to the project's network";
        }

        return AppConnection.Outside;
    }

    /// <summary>Returns true if an address is in a bridge of the project, and Docker has given it to nobody.</summary>
    internal static bool IsSpareAddress(IPAddress address, NetworkResponse network, string? project)
    {
        var isOwn = project is not null && network.Driver == "bridge"
            && network.Labels?.Contains(new(ContainerListing.ProjectLabel, project)) == true;
        var range = network.IPAM?.Config?.FirstOrDefault(
            each => IPNetwork.TryParse(each.Subnet, out var subnet) && subnet.Contains(address));
        if (!isOwn || range?.Subnet is null)
        {
            return false;
        }

        // The gateway is the engine's machine. Unless another is configured, it has the subnet's first address.
        var first = IPNetwork.Parse(range.Subnet).BaseAddress.GetAddressBytes();
        first[^1]++;
        var taken = (network.Containers?.Values ?? [])
            .SelectMany(each => (string?[])[each.IPv4Address, each.IPv6Address])
            .Append(range.Gateway is [_, ..] gateway ? gateway : $"{new IPAddress(first)}");
        return !taken.Any(each => each?.Split('/')[0] == $"{address}");
    }

    private async Task<NodeTunnel> OpenAsync(UserContainer container, int port)
    {
        var node = new FoundNode(container.Id, container.Name, port, null);
        var tunnel = new NodeTunnel(engine, Toolbox, access, node, () => container)
        {
            RefreshAsync = async () => container = await UserContainer.InspectAsync(engine, container.Id),
        };
        await tunnel.PrepareAsync();
        return tunnel;
    }

    private async Task<string?> ReadAsync(UserContainer container, string path, int links = 0)
    {
        var parameters = new ContainerPathStatParameters { Path = path };
        try
        {
            var (text, link) = await Engine.CallAsync<(string?, string?)>(async cancel =>
            {
                var archive = await engine.Client.Containers
                    .GetArchiveFromContainerAsync(container.Id, parameters, false, cancel);
                await using var tar = new TarReader(archive.Stream!);
                var entry = await tar.GetNextEntryAsync(cancellationToken: cancel);
                if (entry is not { EntryType: TarEntryType.RegularFile, Length: <= MaxFileBytes })
                {
                    return (null, archive.Stat?.LinkTarget);
                }

                // At an entry's end, TarReader passes on a read of zero bytes. Docker.DotNet takes that for a closed
                // connection if the response is chunked, as it is for any file of over 512 bytes.
                var bytes = new byte[entry.Length];
                await (entry.DataStream ?? Stream.Null).ReadExactlyAsync(bytes, cancel);
                using var reader = new StreamReader(new MemoryStream(bytes));
                return (await reader.ReadToEndAsync(cancel), null);
            });
            if (link is ['/', ..] && links < MaxLinks)
            {
                return await ReadAsync(container, link, links + 1);
            }

            return text ?? throw new IOException("it is not a regular file of up to 1 MiB");
        }
        catch (EngineException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
        catch (EngineException e)
        {
            throw new IOException(e.Message);
        }
    }

    private NodeTunnel TunnelTo(UserContainer container, FoundNode node, string? clientAddress) =>
        new(engine, Toolbox, access, node, () => container) { ClientAddress = clientAddress };

    private sealed class Door(ContainerDoors doors, UserContainer container) : IContainerDoor
    {
        public int? PortBehind(string address) =>
            doors._reached.TryGetValue(address, out var target) && target.Id == container.Id
                ? target.Port : container.PortBehind(address, doors.Engine.PublishedHost);

        public bool HasRandomPort(int port) => doors.HasRandomPort(container, port);

        public bool IsTunnel(string address) => doors._tunnelled.GetValueOrDefault(address) == container.Id;

        public Task<string?> WhyNotVirtualAsync(IPAddress address) => doors.WhyNotVirtualAsync(container, address);

        public INodeTunnel TunnelTo(FoundNode node, string? clientAddress) =>
            doors.TunnelTo(container, node, clientAddress);

        public Task<string> ReachAsync(string host, int port, bool mayMove) =>
            doors.ReachAsync(container, host, port, mayMove);

        public Task<string?> ReadAsync(string path) => doors.ReadAsync(
            container, path.StartsWith('/') ? path : $"{container.Details.Config?.WorkingDir}/{path}");
    }
}
