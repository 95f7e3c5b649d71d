using Testbed.Clients;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Clusters;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Harness.Runs.Steps;

/// <summary>Finds an address that a failover has left behind, so that the cluster is not blamed for it.</summary>
internal static class EntranceCheck
{
    /// <summary>
    /// Returns a clause if the cluster has a new primary but the load reaches only replicas, or null.
    /// </summary>
    public static async Task<string?> WhyStuckAsync(StoreFacts store, ICluster cluster, CancellationToken cancel)
    {
        if (store.Containers is not { Entrance: { } entrance, Primary: { } former } found)
        {
            return null;
        }

        var statuses = await Task.WhenAll(found.Nodes.Select((_, node) => cluster.StatusAsync(node, cancel)));
        var primary = Array.FindIndex(statuses, status => status?.Seen.Role == NodeRole.Primary);
        if (primary < 0 || primary == former)
        {
            return null;
        }

        var behind = await Task.WhenAll(
            store.AttachTo.Select(address => store.System.DescribeServerAsync(address, Detail.Role, cancel)));
        return behind.All(server => server.Role.Is(NodeRole.Replica))
            ? $"{entrance} did not follow the successor {found.Nodes[primary].ShortName}, and now leads to a replica" : null;
    }
}
