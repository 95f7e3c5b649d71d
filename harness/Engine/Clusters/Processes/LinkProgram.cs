namespace Testbed.Harness.Clusters.Processes;

/// <summary>Where the link proxy's program is.</summary>
internal static class LinkProgram
{
    /// <summary>The folder it was built into, whole, beside the harness.</summary>
    public static string Folder => NodeProgram.FolderOf("linkd");

    /// <summary>Its command; throws <see cref="ClusterStartException"/> when it is not there.</summary>
    public static IReadOnlyList<string> Command() => NodeProgram.In(Folder, "testbed-linkd");
}
