namespace Testbed.Harness.Clusters.Processes;

internal static class LinkProgram
{
    /// <summary>
    /// Returns the link proxy's command. Throws <see cref="ClusterStartException"/> if the program is missing.
    /// </summary>
    public static IReadOnlyList<string> Command() => NodeProgram.In(NodeProgram.DirectoryOf("linkd"), "testbed-linkd");
}
