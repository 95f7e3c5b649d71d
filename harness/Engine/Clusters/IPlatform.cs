namespace Testbed.Harness.Clusters;

/// <summary>
/// Runs nodes elsewhere than in processes of this machine. Each platform is a project of its own, so that
/// only whoever uses it needs its packages.
/// </summary>
internal interface IPlatform
{
    internal INodeHost CreateHost(ClusterOptions options);
}
