using Testbed.Evaluation;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Options;

/// <summary>
/// Identifies how the node program was built. Metrics from differently compiled programs are not comparable.
/// </summary>
internal static class NodeBuild
{
    /// <summary>
    /// Returns how a node program was compiled; see <see cref="ProgramBuild"/>. A null path means the bundled program.
    /// </summary>
    public static string Kind(string? nodeProgram)
    {
        var directory = nodeProgram is null
            ? NodeProgram.DirectoryOf("node")
            : Path.GetDirectoryName(Path.GetFullPath(nodeProgram))!;
        return ProgramBuild.Of(Path.Combine(directory, "testbed-node.dll"));
    }

    /// <summary>
    /// Throws <see cref="UsageException"/> if the two programs were compiled differently, since that difference would
    /// dominate a comparison.
    /// </summary>
    public static void RequireSameKind(string? baseline, string? candidate)
    {
        if (Kind(baseline) is var one && Kind(candidate) is var other && one != other)
        {
            throw new UsageException(
                $"the baseline's node program is {BuildWords.Of(one)}, the candidate's "
                + $"{BuildWords.Of(other)}: that would distort the results. Build both the same way, or add "
                + "--force");
        }
    }

    /// <summary>Says how to get faster nodes. Returns null if that would not affect this run.</summary>
    public static string? Advice(bool startsBundledProgram, bool offersNativeNodes)
    {
        if (!startsBundledProgram || !offersNativeNodes)
        {
            return null;
        }

        return $"the nodes were {BuildWords.Of(Kind(null))}, which raises tail latencies; "
            + "'./harness.sh --native' builds faster ones for later runs";
    }

    /// <summary>Returns the source revisions that the nodes report.</summary>
    public static async Task<string> SourceAsync(ICluster cluster, CancellationToken cancel)
    {
        var statuses = await Task.WhenAll(
            Enumerable.Range(0, cluster.Count).Select(node => StatusAsync(cluster, node, cancel)));
        var sources = statuses.Select(status => status?.Source ?? "")
            .Where(source => source.Length > 0)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return string.Join(" and ", sources) is { Length: > 0 } text ? text : "unknown";
    }

    /// <summary>
    /// Queries the status with retries, since a newly started node may miss the first probe on a busy machine.
    /// </summary>
    private static async Task<NodeStatus?> StatusAsync(
        ICluster cluster, int node, CancellationToken cancel, int probes = 5) =>
        await cluster.StatusAsync(node, cancel)
        ?? (probes > 1 ? await StatusAsync(cluster, node, cancel, probes - 1) : null);
}
