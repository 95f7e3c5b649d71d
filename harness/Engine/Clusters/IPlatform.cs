namespace Testbed.Harness.Clusters;

/// <summary>
/// Runs nodes elsewhere than in processes of this machine. Each platform is a project of its own, so that
/// only whoever uses it needs its packages. Both calls throw <see cref="ClusterStartException"/>.
/// </summary>
internal interface IPlatform
{
    /// <summary>Finds what would keep a cluster from starting, without starting anything.</summary>
    Task CheckAsync(ClusterOptions options, CancellationToken cancel);

    /// <summary>Returns once every node answers, or leaves nothing behind.</summary>
    Task<ICluster> StartAsync(ClusterOptions options, CancellationToken cancel);
}
