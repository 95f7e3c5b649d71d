namespace Testbed.Harness.Clusters.Docker;

/// <summary>Runs nodes in containers of a Docker engine.</summary>
internal sealed class DockerPlatform : IPlatform
{
    /// <inheritdoc/>
    public Task CheckAsync(ClusterOptions options, CancellationToken cancel) =>
        DockerCluster.CheckAsync(options, cancel);

    /// <inheritdoc/>
    public async Task<ICluster> StartAsync(ClusterOptions options, CancellationToken cancel) =>
        await DockerCluster.StartAsync(options, cancel).ConfigureAwait(false);
}
