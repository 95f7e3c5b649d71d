using System.Diagnostics;
using System.Globalization;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Stores;

/// <summary>The addresses and data directory of one node of an external store.</summary>
internal sealed record NodePlace
{
    /// <summary>The name of the port for peer traffic, if it differs from the client port.</summary>
    public const string PeerPort = "peer";

    /// <summary>The name of the client port.</summary>
    public const string ClientPort = "client";

    /// <summary>The key for the nodes' peer addresses in a cluster's dictionary of additional addresses.</summary>
    public const string ReachName = "{reach}";

    /// <summary>
    /// The key for the nodes' direct addresses in a cluster's dictionary of additional addresses. Probes use them to
    /// bypass the link proxy.
    /// </summary>
    public const string DirectName = "{direct}";

    /// <summary>The host:port that clients connect to.</summary>
    public required string Address { get; init; }

    /// <summary>
    /// The host to bind to if the advertised address is not local to the node. Null means the host of <c>Address</c>.
    /// </summary>
    public string? Listen { get; init; }

    /// <summary>
    /// The host:port that all other nodes use to reach this node. It belongs to the link proxy, if there is one.
    /// </summary>
    public required string Reach { get; init; }

    /// <summary>The node's extra ports, keyed by their names in the store description.</summary>
    public IReadOnlyDictionary<string, int> Ports { get; init; } = new Dictionary<string, int>();

    /// <summary>The node's data directory. Empty if probe commands cannot reach it.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>
    /// Starts a command on behalf of this node, so that simulated power failures track its file changes.
    /// </summary>
    public Func<ProcessStartInfo, Process?>? StartCommand { get; init; }

    /// <summary>Runs a command in a container beside the node. Null if commands run on this machine.</summary>
    public Func<IReadOnlyList<string>, Task<ProgramResult>>? RunInContainer { get; init; }

    /// <summary>Describes the port forwarder between the harness and the node. Null if there is none.</summary>
    public PortForwarding? Forwarding { get; private init; }

    /// <summary>True if the node was removed from the cluster, so that peer lists omit it.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>True if only the node's address is known, not how it was started.</summary>
    public bool IsAddressOnly { get; private init; }

    /// <summary>Creates entries for nodes that are known only by their client addresses.</summary>
    public static IReadOnlyList<NodePlace> Of(IEnumerable<string> addresses) =>
        [.. addresses.Select(address => new NodePlace { Address = address, Reach = address, IsAddressOnly = true })];

    /// <summary>The host:port of each of the node's ports, by name.</summary>
    public IReadOnlyDictionary<string, string> Listeners =>
        new Dictionary<string, string>(Ports.ToDictionary(port => port.Key, port => $"{HostOf(Address)}:{port.Value}"))
        {
            [ClientPort] = Address,
        };

    /// <summary>
    /// The addresses that peers use instead of <c>Listeners</c>, by port name. See also <see cref="Reach"/>.
    /// </summary>
    public IReadOnlyDictionary<string, string> Proxies { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Returns the client addresses that the nodes themselves may advertise, keyed by placeholder, for inclusion in a
    /// cluster's dictionary of additional addresses.
    /// </summary>
    public static Dictionary<string, IReadOnlyList<string>> ClientAliases(IReadOnlyList<NodePlace> places) => new()
    {
        ["{host}:{port}"] = [.. places.Select(place => place.Address)],
        ["{reach_client}"] = [.. places.Select(place => place.Proxies.GetValueOrDefault(ClientPort, place.Address))],
    };

    /// <summary>Returns the address at which clients reach one of the node's extra ports.</summary>
    public string ClientAddressOf(string port) =>
        Forwarding?.ClientAddresses[port] ?? Proxies.GetValueOrDefault(port, Listeners[port]);

    /// <summary>
    /// Returns this node as seen through a port forwarder. The addresses for peers do not change, because setup steps
    /// pass them on to other nodes.
    /// </summary>
    /// <param name="forward">Maps an address in the nodes' network to the forwarder's address for it.</param>
    public NodePlace Through(Func<string, string> forward, TimeSpan dialTime) => this with
    {
        Address = forward(Address),
        Ports = Ports.Keys.ToDictionary(
            port => port, port => int.Parse(PortOf(forward(Listeners[port])), CultureInfo.InvariantCulture)),
        Proxies = Proxies.UnionBy(Listeners, port => port.Key).ToDictionary(),
        RunInContainer = null,
        Forwarding = new(this, Ports.Keys.ToDictionary(port => port, port => forward(ClientAddressOf(port))), dialTime),
    };

    public static string HostOf(string address) => address[..address.LastIndexOf(':')];

    public static string PortOf(string address) => address[(address.LastIndexOf(':') + 1)..];
}

/// <summary>A port forwarder in front of a node: Docker's published ports, or a tunnel to a Pod.</summary>
/// <param name="Inside">The node as seen from its own network.</param>
/// <param name="ClientAddresses">The addresses that clients use for the node's extra ports, by port name.</param>
/// <param name="DialTime">How long the forwarder may take to find that the node's port is closed.</param>
internal sealed record PortForwarding(
    NodePlace Inside, IReadOnlyDictionary<string, string> ClientAddresses, TimeSpan DialTime);
