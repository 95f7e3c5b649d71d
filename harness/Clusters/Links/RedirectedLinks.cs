using System.Net;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Stores;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// Sets up the proxy links for redirected connections between nodes. A connection is redirected whether the node dials
/// its peer's real port or a shared proxy listener. Each link gets a dedicated listener, because a shared listener has
/// to look up the connecting process, which takes milliseconds.
/// </summary>
internal static class RedirectedLinks
{
    /// <summary>Lets the proxy choose the port, because the store never sees these addresses.</summary>
    private const string AnyPort = "127.0.0.1:0";

    public static IEnumerable<PlannedLink> Between(IReadOnlyList<NodePlace> nodes) =>
        from source in Enumerable.Range(0, nodes.Count)
        from sink in Enumerable.Range(0, nodes.Count)
        where source != sink
        from target in nodes[sink].Listeners.Values
        select new PlannedLink(LinkPlan.NodeName(source), LinkPlan.NodeName(sink), AnyPort, target);

    /// <summary>
    /// Queries the proxy's ports and returns the redirects by node name. Throws <see cref="ClusterStartException"/> on
    /// failure.
    /// </summary>
    public static async Task<Dictionary<string, ConnectRedirect>> AskAsync(
        ILinkControl proxy, LinkController controller, LinkPlan plan, CancellationToken cancel)
    {
        try
        {
            // The response has one "link NAME LISTEN TARGET" line per link, in the same order as plan.Links.
            var lines = await proxy.AskAsync("links", cancel);
            var sharedListeners = plan.Links.Where(link => link.Listen != AnyPort)
                .ToLookup(link => (link.From, link.Target), link => link.Listen);
            var routes =
                from each in plan.Links.Zip(lines)
                let link = each.First
                where link.Listen == AnyPort
                let route = new ConnectRoute(PortOf(link.Target), PortOf(each.Second.Split(' ')[2]))
                {
                    IsCut = () => controller.IsCut(link.From, link.To),
                }
                from dialled in sharedListeners[(link.From, link.Target)].Append(link.Target)
                group (PortOf(dialled), route) by link.From;
            return routes.ToDictionary(node => node.Key, node => new ConnectRedirect(node.ToDictionary()));
        }
        catch (NodeControlException e)
        {
            throw new ClusterStartException(e.Message);
        }

        static int PortOf(string address) => IPEndPoint.Parse(address).Port;
    }
}
