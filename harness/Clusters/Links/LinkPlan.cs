using System.Globalization;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Clusters.Links;

/// <summary>The proxy's configuration for one link.</summary>
/// <param name="Listen">IP:port the proxy listens on.</param>
/// <param name="Target">IP:port the proxy forwards to.</param>
internal sealed record PlannedLink(string From, string To, string Listen, string Target);

/// <summary>
/// The link proxy's routing plan: one listener per ordered pair of nodes, plus one per node for the client. Process and
/// container clusters differ only in their addresses.
/// </summary>
internal sealed class LinkPlan
{
    public const string Client = "client";

    /// <summary>The option that makes the proxy refuse connections to closed ports. Linux only.</summary>
    public const string MirrorPorts = "--mirror-ports";

    /// <summary>
    /// The source name used for connections from a node to its own proxy listener. Faults do not affect these
    /// connections.
    /// </summary>
    private const string Others = "others";

    private readonly string[][] _views;

    /// <summary>Creates a plan with a separate proxy listener for each link.</summary>
    /// <param name="nodes">The IP:port of each node, as seen from the proxy.</param>
    /// <param name="listenAt">Returns the IP:port of the proxy listener with an index from 0 to <see cref="CountFor"/>
    /// - 1. Both the nodes and the client must be able to reach it.</param>
    public LinkPlan(IReadOnlyList<string> nodes, Func<int, string> listenAt)
    {
        var links = new List<PlannedLink>(CountFor(nodes.Count));
        _views = [.. nodes.Select(_ => nodes.ToArray())];
        var client = new string[nodes.Count];
        for (var to = 0; to < nodes.Count; to++)
        {
            client[to] = Add(Client, to);
            for (var from = 0; from < nodes.Count; from++)
            {
                if (from != to)
                {
                    _views[from][to] = Add(NodeName(from), to);
                }
            }
        }

        Links = links;
        ClientView = client;

        string Add(string from, int to)
        {
            var listen = listenAt(links.Count);
            links.Add(new PlannedLink(from, NodeName(to), listen, nodes[to]));
            return listen;
        }
    }

    /// <summary>Creates a plan in which all nodes use the same peer addresses.</summary>
    /// <param name="peers">The peer addresses, in node order.</param>
    public LinkPlan(IReadOnlyList<PlannedLink> links, string[] client, string[] peers)
    {
        Links = links;
        ClientView = client;
        _views = [.. peers.Select(_ => peers)];
    }

    /// <summary>
    /// Creates a plan for nodes that advertise a single address per port to all peers. The links to a port share one
    /// listener, and the proxy identifies the source of each connection. Clients may be redirected there too.
    /// </summary>
    /// <param name="nodes">The nodes' listening addresses, as seen from the proxy.</param>
    /// <param name="ports">See <see cref="NodeLauncher.ReachedPorts"/>.</param>
    /// <param name="listenAt">Returns the IP:port of the proxy listener with an index from 0 to
    /// <see cref="SharedCountFor"/> - 1.</param>
    /// <param name="redirects">True to include the <see cref="RedirectedLinks"/>.</param>
    public static LinkPlan Shared(
        IReadOnlyList<NodePlace> nodes, IReadOnlyList<string> ports, Func<int, string> listenAt, bool redirects = false)
    {
        string[] names = [.. nodes.Select((_, node) => NodeName(node))];
        NodePlace[] places =
        [
            .. nodes.Select((place, to) => place with
            {
                Reach = listenAt(nodes.Count + to),
                Proxies = ports.Index().ToDictionary(
                    port => port.Item, port => listenAt(((port.Index + 1) * nodes.Count) + to)),
            }),
        ];
        var links = places.SelectMany((place, to) => (
            from port in ports
            from party in names.Where(name => name != names[to]).Append(Others).Append(Client)
            select new PlannedLink(party, names[to], place.Proxies[port], place.Listeners[port]))
            .Prepend(new PlannedLink(Client, names[to], listenAt(to), place.Address)));
        links = redirects ? links.Concat(RedirectedLinks.Between(nodes)) : links;
        return new LinkPlan([.. links], [.. names.Select((_, to) => listenAt(to))], [.. nodes.Select(n => n.Address)])
        {
            Places = places,
        };
    }

    /// <summary>The addresses of an external store's nodes, including their proxy addresses.</summary>
    public IReadOnlyList<NodePlace> Places { get; private init; } = [];

    public IReadOnlyList<PlannedLink> Links { get; }

    /// <summary>
    /// The addresses that the client connects to, in node order. See <see cref="ICluster.Addresses"/>.
    /// </summary>
    public IReadOnlyList<string> ClientView { get; }

    public int Nodes => _views.Length;

    /// <summary>
    /// Returns a node's <c>--nodes</c> list: proxy addresses for its peers, and its own real address.
    /// </summary>
    public IReadOnlyList<string> NodeView(int node) => _views[node];

    /// <summary>Returns the number of listeners needed with one listener per link.</summary>
    public static int CountFor(int nodes) => nodes * nodes;

    /// <summary>Returns the number of listeners needed if the links to each port share a listener.</summary>
    public static int SharedCountFor(int nodes, int ports) => nodes * (1 + ports);

    public static string NodeName(int node) => string.Create(CultureInfo.InvariantCulture, $"n{node}");

    /// <summary>Returns the command-line arguments for <c>testbed-linkd</c>.</summary>
    /// <param name="control">The IP:port on which the proxy accepts commands.</param>
    /// <param name="exitWithParent">True if the proxy should exit when its standard input is closed.</param>
    /// <param name="certificates">The certificate directory as seen by the proxy, or null if TLS is disabled.</param>
    public IReadOnlyList<string> Arguments(string control, bool exitWithParent, string? certificates = null)
    {
        var words = new List<string> { "--control", control };
        if (exitWithParent)
        {
            words.Add("--exit-with-parent");
        }

        if (certificates is not null)
        {
            words.AddRange(["--certificates", certificates]);
        }

        foreach (var link in Links)
        {
            words.Add("--link");
            words.Add($"{link.From}>{link.To}={link.Listen}={link.Target}");
        }

        return words;
    }
}
