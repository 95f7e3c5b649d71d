using System.Net;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Systems;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Links;

/// <summary>
/// The links that carry connections which nodes make straight to each other's ports. Each has a listener of its own:
/// at a shared one the proxy must search for the process that dials, which is too slow for a store that dials often.
/// </summary>
internal static class RedirectedLinks
{
    /// <summary>No store is told these addresses, so the proxy may choose them.</summary>
    private const string AnyPort = "127.0.0.1:0";

    public static IEnumerable<PlannedLink> Between(IReadOnlyList<NodePlace> nodes) =>
        from source in Enumerable.Range(0, nodes.Count)
        from sink in Enumerable.Range(0, nodes.Count)
        where source != sink
        from target in nodes[sink].Listeners.Values
        select new PlannedLink(LinkPlan.NodeName(source), LinkPlan.NodeName(sink), AnyPort, target);

    /// <summary>The redirect of each node that has one, by name. Throws <see cref="ClusterStartException"/>.</summary>
    public static async Task<Dictionary<string, ConnectRedirect>> AskAsync(
        ILinkControl proxy, LinkPlan plan, CancellationToken cancel)
    {
        try
        {
            // The lines are "link NAME LISTEN TARGET", in the order of the plan.
            var lines = await proxy.AskAsync("links", cancel).ConfigureAwait(false);
            return plan.Links.Zip(lines, (link, line) => (Link: link, Chosen: line.Split(' ')[2]))
                .Where(each => each.Link.Listen == AnyPort)
                .GroupBy(each => each.Link.From, each => (PortOf(each.Link.Target), PortOf(each.Chosen)))
                .ToDictionary(ports => ports.Key, ports => new ConnectRedirect(ports.ToDictionary()));
        }
        catch (NodeControlException e)
        {
            throw new ClusterStartException(e.Message);
        }

        static int PortOf(string address) => IPEndPoint.Parse(address).Port;
    }
}
