using Testbed.Results;

namespace Testbed.Harness.Clusters;

internal static class ClusterSamples
{
    /// <summary>Samples all nodes in parallel.</summary>
    public static async Task<IReadOnlyList<NodeRow>> SampleAsync(
        this ICluster cluster, CancellationToken cancel) =>
        await Task.WhenAll(
            Enumerable.Range(0, cluster.Count).Select(node => cluster.SampleAsync(node, cancel)));
}
