using System.Globalization;
using Testbed.Harness.Systems;

namespace Testbed.Harness.Clusters.Links;

/// <summary>One link as the proxy is told of it.</summary>
/// <param name="Listen">IP:port the proxy listens on.</param>
/// <param name="Target">IP:port where the dialled one really listens.</param>
internal sealed record PlannedLink(string From, string To, string Listen, string Target);

/// <summary>
/// Who dials whom through the link proxy: one listener per ordered pair of nodes and one per node for the
/// client. Clusters of processes and of containers differ only in the addresses.
/// </summary>
internal sealed class LinkPlan
{
    public const string Client = "client";

    /// <summary>The option that makes the proxy refuse connections to closed ports. Linux only.</summary>
    public const string MirrorPorts = "--mirror-ports";

    /// <summary>A node that dials its own listener, which no fault is about.</summary>
    private const string Others = "others";

    private readonly string[][] _views;

    /// <summary>Plans the links.</summary>
    /// <param name="nodes">IP:port of every node as the proxy reaches it.</param>
    /// <param name="listenAt">
    /// IP:port of the proxy's listener with a number from 0 to <see cref="CountFor"/> - 1, reachable by nodes
    /// and client.
    /// </param>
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

    /// <summary>Links whose nodes all have the same view.</summary>
    /// <param name="peers">What every node dials, in node order.</param>
    public LinkPlan(IReadOnlyList<PlannedLink> links, string[] client, string[] peers)
    {
        Links = links;
        ClientView = client;
        _views = [.. peers.Select(_ => peers)];
    }

    /// <summary>
    /// The links of nodes that tell each other one address for each port, the same to all: the links to a port share
    /// a listener, and the proxy finds out who dials. Clients may be sent there, too.
    /// </summary>
    /// <param name="nodes">Where they listen, as the proxy reaches them.</param>
    /// <param name="ports">See <see cref="SystemDescription.ReachedPorts"/>.</param>
    /// <param name="listenAt">
    /// IP:port of the proxy's listener with a number from 0 to <see cref="SharedCountFor"/> - 1.
    /// </param>
    /// <param name="redirects">Adds the <see cref="RedirectedLinks"/>.</param>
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

    /// <summary>Of an external store: its nodes, which reach each other through the proxy.</summary>
    public IReadOnlyList<NodePlace> Places { get; private init; } = [];

    public IReadOnlyList<PlannedLink> Links { get; }

    /// <summary>What the client dials, in node order: a cluster's <see cref="ICluster.Addresses"/>.</summary>
    public IReadOnlyList<string> ClientView { get; }

    public int Nodes => _views.Length;

    /// <summary>
    /// A node's own view, for its <c>--nodes</c>: the listeners it dials, and its real address as its own.
    /// </summary>
    public IReadOnlyList<string> NodeView(int node) => _views[node];

    /// <summary>How many listeners a cluster needs.</summary>
    public static int CountFor(int nodes) => nodes * nodes;

    /// <summary>How many a cluster needs whose nodes have one address each for all others.</summary>
    public static int SharedCountFor(int nodes, int ports) => nodes * (1 + ports);

    public static string NodeName(int node) => string.Create(CultureInfo.InvariantCulture, $"n{node}");

    /// <summary>Arguments of <c>testbed-linkd</c>.</summary>
    /// <param name="control">IP:port where it takes commands.</param>
    /// <param name="exitWithParent">True: it ends when its standard input ends.</param>
    /// <param name="certificates">Directory with the cluster's certificate, as it sees it; null: no TLS.</param>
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
