using Testbed.Client;

namespace Testbed.Harness.Clusters;

/// <summary>Which kernel the erasure code runs on, in the clients of a run and in its nodes.</summary>
internal static class CodecKernel
{
    /// <summary>The environment variable that forces one, here and in nodes.</summary>
    public const string Variable = "TESTBED_SIMD";

    /// <summary>The name that was forced; null: the best is taken.</summary>
    public static string? Forced =>
        Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } name ? name : null;

    /// <summary>
    /// The kernel that clients in this process get. Throws <see cref="UsageException"/> when this CPU
    /// cannot run the one that was forced.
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
    /// The kernel of clients, and those of nodes where they have another (a Native AOT build may).
    /// </summary>
    public static async Task<string> DescribeAsync(string clients, ICluster cluster, CancellationToken cancel)
    {
        var statuses = await Task.WhenAll(
            Enumerable.Range(0, cluster.Count).Select(node => cluster.StatusAsync(node, cancel)))
            .ConfigureAwait(false);
        var nodes = statuses.Select(status => status?.Text("codec_kernel") ?? "")
            .Where(name => name.Length > 0)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        return nodes.Count == 0 || (nodes.Count == 1 && nodes[0] == clients)
            ? clients
            : $"{clients}, nodes {string.Join(" and ", nodes)}";
    }
}
