using Testbed.Client;

namespace Testbed.Harness.Clusters;

/// <summary>Identifies the SIMD kernel that clients and nodes use for erasure coding.</summary>
internal static class CodecKernel
{
    /// <summary>The environment variable that forces a specific kernel in the harness and the nodes.</summary>
    public const string Variable = "TESTBED_SIMD";

    /// <summary>The name of the forced kernel, or null to use the best available one.</summary>
    public static string? Forced =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } name ? name : null;

    /// <summary>
    /// Returns the kernel used by clients in this process. Throws <see cref="UsageException"/> if the CPU does not
    /// support the forced kernel.
    /// </summary>
    public static string OfClients()
    {
        try
        {
            return KvClients.CodecKernel(Forced);
        }
        catch (ArgumentException e)
        {
            throw new UsageException($"{Variable}: {e.Message}");
        }
    }

    /// <summary>
    /// Returns the name of the clients' SIMD kernel, followed by the names of the nodes' kernels if those differ. They
    /// can differ when the nodes are compiled with Native AOT.
    /// </summary>
    public static async Task<string> DescribeAsync(string clients, ICluster cluster, CancellationToken cancel)
    {
        var statuses = await Task.WhenAll(
            Enumerable.Range(0, cluster.Count).Select(node => cluster.StatusAsync(node, cancel)));
        var nodes = statuses.Select(status => status?.Text("codec_kernel") ?? "")
            .Where(name => name.Length > 0)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        return nodes.Count == 0 || (nodes.Count == 1 && nodes[0] == clients)
            ? clients
            : $"{clients}, nodes {string.Join(" and ", nodes)}";
    }
}
