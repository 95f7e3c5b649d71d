using System.Diagnostics;

namespace Testbed.Harness.Systems;

/// <summary>Where a node of an external store listens.</summary>
internal sealed record NodePlace
{
    /// <summary>The further port for other nodes, where that is not the one for clients.</summary>
    public const string PeerPort = "peer";

    /// <summary>The name of the port for clients among all ports.</summary>
    public const string ClientPort = "client";

    /// <summary>Among a cluster's further addresses: those by which its nodes reach each other.</summary>
    public const string ReachName = "{reach}";

    /// <summary>Among them too, where clients dial the link proxy: those at which probes reach the nodes.</summary>
    public const string DirectName = "{direct}";

    /// <summary>host:port for clients.</summary>
    public required string Address { get; init; }

    /// <summary>Where it listens if others dial an address that it does not have; null: there.</summary>
    public string? Listen { get; init; }

    /// <summary>
    /// host:port at which the other nodes reach it, the same for all of them; the link proxy's where there is
    /// one.
    /// </summary>
    public required string Reach { get; init; }

    /// <summary>Its further ports, by the names that its description gives them.</summary>
    public IReadOnlyDictionary<string, int> Ports { get; init; } = new Dictionary<string, int>();

    /// <summary>Empty where it is not on this machine.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>Starts a command for this node, so that a power failure knows what it did to the files.</summary>
    public Func<ProcessStartInfo, Process?>? StartCommand { get; init; }

    /// <summary>It was taken out of the cluster, and is nobody's peer.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Nothing is known of how it was started.</summary>
    public bool IsAddressOnly { get; private init; }

    /// <summary>Places of nodes of which no more is known than where clients reach them.</summary>
    public static IReadOnlyList<NodePlace> Of(IEnumerable<string> addresses) =>
        [.. addresses.Select(address => new NodePlace { Address = address, Reach = address, IsAddressOnly = true })];

    /// <summary>host:port of each of its ports, by name.</summary>
    public IReadOnlyDictionary<string, string> Listeners =>
        new Dictionary<string, string>(Ports.ToDictionary(port => port.Key, port => $"{HostOf(Address)}:{port.Value}"))
        {
            [ClientPort] = Address,
        };

    /// <summary>Where the other nodes reach these ports instead, as with <see cref="Reach"/>.</summary>
    public IReadOnlyDictionary<string, string> Doors { get; init; } = new Dictionary<string, string>();

    /// <summary>Among a cluster's further addresses: the ports for clients, as the nodes know them.</summary>
    public static Dictionary<string, IReadOnlyList<string>> ClientAliases(IReadOnlyList<NodePlace> places) => new()
    {
        ["{host}:{port}"] = [.. places.Select(place => place.Address)],
        ["{reach_client}"] = [.. places.Select(place => place.Doors.GetValueOrDefault(ClientPort, place.Address))],
    };

    public static string HostOf(string address) => address[..address.LastIndexOf(':')];

    public static string PortOf(string address) => address[(address.LastIndexOf(':') + 1)..];
}
