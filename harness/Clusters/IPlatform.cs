namespace Testbed.Harness.Clusters;

/// <summary>
/// A platform, such as Docker or Kubernetes, that runs nodes instead of local processes. Each platform is a separate
/// project, so that its package dependencies are optional.
/// </summary>
internal interface IPlatform
{
    /// <summary>True if the ports that the platform publishes are open to other machines.</summary>
    internal bool PublishesBeyondLoopback => false;

    internal INodeHost CreateHost(ClusterOptions options);

    /// <summary>
    /// Downloads an image unless it is present. Returns its ID, or null if the platform keeps no images. Throws
    /// <see cref="ClusterStartException"/>.
    /// </summary>
    internal Task<string?> PullAsync(string image, Action<string> progress, CancellationToken cancel) =>
        Task.FromResult<string?>(null);
}
