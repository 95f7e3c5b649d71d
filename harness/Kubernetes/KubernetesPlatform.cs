namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>Runs nodes in Pods of a Kubernetes.</summary>
internal sealed class KubernetesPlatform : IPlatform
{
    /// <inheritdoc/>
    public Task CheckAsync(ClusterOptions options, CancellationToken cancel) =>
        KubernetesCluster.CheckAsync(options, cancel);

    /// <inheritdoc/>
    public async Task<ICluster> StartAsync(ClusterOptions options, CancellationToken cancel) =>
        await KubernetesCluster.StartAsync(options, cancel).ConfigureAwait(false);
}
