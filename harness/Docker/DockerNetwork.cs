using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using Docker.DotNet.Models;

namespace Testbed.Harness.Clusters.Docker;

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

    /// <summary>Returns the address of a node. The index after the last node is used for the link proxy.</summary>
    public string AddressOf(int place) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}.{FirstNodeAddress + place}");

    public NetworkingConfig Endpoint(string address) => new()
    {
        EndpointsConfig = new Dictionary<string, EndpointSettings>
        {
            [Id] = new EndpointSettings { IPAMConfig = new EndpointIPAMConfig { IPv4Address = address } },
        },
    };

    /// <summary>
    /// Creates the network on an unused subnet. Throws <see cref="ClusterStartException"/> if there is none.
    /// </summary>
    public static async Task<DockerNetwork> CreateAsync(
        Engine engine, string name, IDictionary<string, string> labels, CancellationToken cancel)
    {
        var taken = await TakenAsync(engine).ConfigureAwait(false);
        var free = from second in Enumerable.Range(FirstBlock, LastBlock - FirstBlock + 1)
                   from third in Enumerable.Range(0, 256)
                   let prefix = string.Create(CultureInfo.InvariantCulture, $"172.{second}.{third}")
                   let own = IPNetwork.Parse(prefix + ".0/24")
                   where !taken.Any(other => other.Contains(own.BaseAddress) || own.Contains(other.BaseAddress))
                   select prefix;
        var last = "";
        foreach (var prefix in free.Take(MaxTries))
        {
            cancel.ThrowIfCancellationRequested();
            var plan = new NetworksCreateParameters
            {
                Name = name, Driver = "bridge", Labels = labels,
                IPAM = new IPAM { Config = [new IPAMConfig { Subnet = prefix + ".0/24", Gateway = prefix + ".1" }] },
            };
            try
            {
                var made = await Engine.CallAsync(c => engine.Client.Networks.CreateNetworkAsync(plan, c))
                    .ConfigureAwait(false);
                return new DockerNetwork(made.ID, prefix);
            }
            catch (EngineException e) when (e.Status is not null)
            {
                // Another harness took the subnet first, or it overlaps a route that only the engine knows. The status
                // code for this varies between engines.
                last = $" ({e.Message})";
            }
        }

        throw new ClusterStartException($"no free network was found between 172.28.0.0 and 172.31.255.0{last}; "
            + "remove unused networks with: docker network prune");
    }

    /// <summary>Returns the subnets of the engine's networks and of this machine's interfaces.</summary>
    private static async Task<List<IPNetwork>> TakenAsync(Engine engine)
    {
        var networks = await Engine.CallAsync(
            c => engine.Client.Networks.ListNetworksAsync(new NetworksListParameters(), c)).ConfigureAwait(false);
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
