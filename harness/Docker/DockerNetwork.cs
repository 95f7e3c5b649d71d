using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Numerics;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Docker;

/// <summary>
/// A dedicated network for one cluster. A restarted container must keep its address, and Docker allows fixed addresses
/// only on a network with an explicit subnet.
/// </summary>
/// <param name="Prefix">The first three octets of all addresses, such as <c>172.28.5</c>.</param>
internal sealed record DockerNetwork(string Id, string Prefix)
{
    // 172.28.0.0/14 is a private range (RFC 1918), and Docker allocates lower ranges first.
    private const int FirstBlock = 28;
    private const int LastBlock = 31;
    private const int FirstNodeAddress = 10;
    private const int MaxTries = 32;

    // Shorter prefixes are default routes, which VPNs often split into 0.0.0.0/1 and 128.0.0.0/1.
    private const int ShortestRoutePrefix = 8;

    public string Gateway => Prefix + ".1";

    /// <summary>True if the network's bridge is in the harness's own network namespace.</summary>
    public bool IsHere => EngineAddress.IsHere(IPAddress.Parse(Gateway));

    /// <summary>True if the subnet hides a part of a route, because routes covered all free subnets.</summary>
    public bool HidesRoute { get; private init; }

    /// <summary>Returns the address of a node. The index after the last node is used for the link proxy.</summary>
    public string AddressOf(int place) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}.{FirstNodeAddress + place}");

    public NetworkingConfig Endpoint(string address) => new()
    {
        EndpointsConfig = new Dictionary<string, EndpointSettings> { [Id] = SettingsFor(address) },
    };

    /// <summary>
    /// Creates the network on an unused subnet. Throws <see cref="ClusterStartException"/> if there is none.
    /// </summary>
    public static async Task<DockerNetwork> CreateAsync(
        Engine engine, string name, IDictionary<string, string> labels, CancellationToken cancel)
    {
        var taken = await TakenAsync(engine);
        var routes = RoutesIn(OperatingSystem.IsLinux() ? ProcessStat.TextOf("/proc/net/route") : "");

        // A container takes its default route and published ports from the network whose name sorts first. They must
        // not move when the harness's container joins this network.
        name = engine.OwnContainer is null ? name : "zz-" + name;
        var last = "";
        foreach (var prefix in FreePrefixes(taken, routes).Take(MaxTries))
        {
            cancel.ThrowIfCancellationRequested();
            var plan = new NetworksCreateParameters
            {
                Name = name, Driver = "bridge", Labels = labels,
                IPAM = new IPAM { Config = [new IPAMConfig { Subnet = prefix + ".0/24", Gateway = prefix + ".1" }] },
            };
            try
            {
                var made = await Engine.CallAsync(c => engine.Client.Networks.CreateNetworkAsync(plan, c));
                return new DockerNetwork(made.ID, prefix) { HidesRoute = Overlaps(prefix, routes) };
            }
            catch (EngineException e) when (e.Status is not null)
            {
                // Another harness took the subnet first. The status code for this varies between engines.
                last = $" ({e.Message})";
            }
        }

        throw new ClusterStartException($"no free network was found between 172.28.0.0 and 172.31.255.0{last}; "
            + "remove unused networks with: docker network prune");
    }

    /// <summary>Connects the harness's own container to the network, at an address that no node uses.</summary>
    public async Task JoinAsync(Engine engine, string container)
    {
        var request = new NetworkConnectParameters
        {
            Container = container, EndpointConfig = SettingsFor(Prefix + ".2"),
        };
        try
        {
            await Engine.CallAsync(c => engine.Client.Networks.ConnectNetworkAsync(Id, request, c));
        }
        catch (EngineException e) when (e.Status is not null)
        {
            throw new EngineException(
                $"the harness's container cannot join the nodes' network ({e.Message}); start it on a bridge network");
        }
    }

    /// <summary>
    /// Lists the subnets that are not taken. Those that overlap a route come last: the engine would accept them, and
    /// hide the hosts behind that route.
    /// </summary>
    internal static IEnumerable<string> FreePrefixes(List<IPNetwork> taken, List<IPNetwork> routes) =>
        from second in Enumerable.Range(FirstBlock, LastBlock - FirstBlock + 1)
        from third in Enumerable.Range(0, 256)
        let prefix = string.Create(CultureInfo.InvariantCulture, $"172.{second}.{third}")
        where !Overlaps(prefix, taken)
        orderby Overlaps(prefix, routes)
        select prefix;

    /// <summary>Parses /proc/net/route, whose second and eighth columns are the destination and its mask.</summary>
    internal static List<IPNetwork> RoutesIn(string table) =>
    [
        .. from line in table.Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1)
           let columns = line.Split('\t')
           let length = BitOperations.PopCount(Convert.ToUInt32(columns[7], 16))
           where length >= ShortestRoutePrefix
           select new IPNetwork(new IPAddress(Convert.ToUInt32(columns[1], 16)), length),
    ];

    private static EndpointSettings SettingsFor(string address) =>
        new() { IPAMConfig = new EndpointIPAMConfig { IPv4Address = address } };

    private static bool Overlaps(string prefix, List<IPNetwork> others)
    {
        var own = IPNetwork.Parse(prefix + ".0/24");
        return others.Exists(other => other.Contains(own.BaseAddress) || own.Contains(other.BaseAddress));
    }

    /// <summary>Returns the subnets of the engine's networks and of this machine's interfaces.</summary>
    private static async Task<List<IPNetwork>> TakenAsync(Engine engine)
    {
        var networks = await Engine.CallAsync(
            c => engine.Client.Networks.ListNetworksAsync(new NetworksListParameters(), c));
        return
        [
            .. networks.SelectMany(network => network.IPAM?.Config ?? [])
                .Select(config => IPNetwork.TryParse(config.Subnet, out var subnet) ? subnet : (IPNetwork?)null)
                .OfType<IPNetwork>(),
            .. NetworkInterface.GetAllNetworkInterfaces().SelectMany(card => card.GetIPProperties().UnicastAddresses)
                .Select(own => new IPNetwork(own.Address, own.PrefixLength)),
        ];
    }
}
