namespace Testbed.Harness.Clusters;

/// <summary>
/// Runs nodes as something other than local processes. Each platform is a separate project, so that only its users
/// depend on its packages.
/// </summary>
internal interface IPlatform
{
    internal INodeHost CreateHost(ClusterOptions options);
}
