namespace Testbed.Harness.Clusters;

/// <summary>
/// A platform, such as Docker or Kubernetes, that runs nodes instead of local processes. Each platform is a separate
/// project, so that its package dependencies are optional.
/// </summary>
internal interface IPlatform
{
    internal INodeHost CreateHost(ClusterOptions options);

    /// <summary>Downloads an image unless it is present. Throws <see cref="ClusterStartException"/>.</summary>
    internal Task PullAsync(string image, Action<string> progress, CancellationToken cancel) => Task.CompletedTask;
}
