using k8s;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Kubernetes.Pods;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// How this process reaches Pods: by the addresses of their Services, or through the API server.
/// </summary>
/// <param name="chosen">What was asked for: <c>auto</c>, <c>direct</c> or <c>published</c>.</param>
internal sealed class PodAccess(KubeApi api, KubePlace place, string chosen) : IAsyncDisposable
{
    private readonly List<PodTunnel> _tunnels = [];

    /// <summary>True when nothing is between this process and the Pods but the network.</summary>
    public bool IsDirect { get; } = place.IsDirect(chosen);

    /// <summary>Only the user says that Service addresses lead to this cluster; see <see cref="RouteCheck"/>.</summary>
    public bool NeedsRouteCheck => IsDirect && !place.IsOwnCluster;

    /// <summary>
    /// Makes the Service of a Pod that may come later; returns its address, which stays whatever becomes of
    /// the Pod. Throws <see cref="KubeException"/>.
    /// </summary>
    public async Task<string> ServeAsync(
        string cluster, string name, IReadOnlyDictionary<string, string> labels, IEnumerable<int> ports) =>
        (await KubeApi.CallAsync(c => api.Client.CoreV1.CreateNamespacedServiceAsync(
            PodSpecs.Service(cluster, name, labels, ports), api.Namespace, cancellationToken: c))
            .ConfigureAwait(false)).Spec.ClusterIP;

    /// <summary>host:port at which this process reaches a port of a Pod.</summary>
    public string WayTo(string pod, string host, int port)
    {
        if (IsDirect)
        {
            return ContainerLayout.At(host, port);
        }

        var tunnel = new PodTunnel(api, pod, port);
        lock (_tunnels)
        {
            _tunnels.Add(tunnel);
        }

        return tunnel.Address;
    }

    /// <summary>Why a Pod that runs may not be reached from here; null: nothing is known.</summary>
    public string? TroubleOf(string pod)
    {
        lock (_tunnels)
        {
            return chosen == "direct"
                ? "if Services cannot be reached from here, leave out --node-access direct"
                : _tunnels.Where(tunnel => tunnel.Pod == pod).Select(tunnel => tunnel.Refusal)
                    .FirstOrDefault(refusal => refusal is not null);
        }
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_tunnels.Select(tunnel => tunnel.DisposeAsync().AsTask())).ConfigureAwait(false);
}
