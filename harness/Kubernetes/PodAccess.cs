using System.Net;
using System.Net.NetworkInformation;
using k8s;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Kubernetes;

/// <summary>Connects this process to Pods, either through their Service addresses or through the API server.</summary>
/// <param name="chosen">The value of <c>--node-access</c>: <c>auto</c>, <c>direct</c> or <c>published</c>.</param>
internal sealed class PodAccess(KubeApi api, KubePlace place, string chosen) : IAsyncDisposable
{
    private static readonly TimeSpan TunnelDialTime = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(string Pod, int Port), PodTunnel> _tunnels = [];

    /// <summary>True if connections go directly to the Services instead of through the API server.</summary>
    public bool IsDirect { get; } = place.IsDirect(chosen);

    /// <summary>
    /// True if the user requested direct access from outside the cluster, so <see cref="RouteCheck"/> must verify the
    /// route.
    /// </summary>
    public bool NeedsRouteCheck => IsDirect && !place.IsOwnCluster;

    /// <summary>
    /// Creates the Service for a Pod, which need not exist yet. Returns the Service's address, which stays the same
    /// when the Pod is replaced. Throws <see cref="KubeException"/>.
    /// </summary>
    public async Task<string> ServeAsync(
        string cluster, string name, IReadOnlyDictionary<string, string> labels, IEnumerable<int> ports) =>
        (await KubeApi.CallAsync(c => api.Client.CoreV1.CreateNamespacedServiceAsync(
            PodSpecs.Service(cluster, name, labels, ports), api.Namespace, cancellationToken: c))).Spec.ClusterIP;

    /// <summary>
    /// Keeps other workloads away from an external store. Call this once the cluster has a Service. Throws
    /// <see cref="KubeException"/>.
    /// </summary>
    public async Task FenceAsync(string cluster)
    {
        var services = await KubeApi.CallAsync(c => api.Client.CoreV1.ListNamespacedServiceAsync(
            api.Namespace, labelSelector: KubeLabels.Selector(cluster), cancellationToken: c));
        var own = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(card => card.GetIPProperties().UnicastAddresses, (_, unicast) => unicast.Address)
            .Where(address => IsDirect && !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal);
        var policy = PodSpecs.Fence(cluster, services.Items[0].Metadata, own);
        await KubeApi.CallAsync(c => api.Client.NetworkingV1.CreateNamespacedNetworkPolicyAsync(
            policy, api.Namespace, cancellationToken: c));
    }

    /// <summary>Returns the host:port for connecting to a Pod's port, opening a tunnel if necessary.</summary>
    public string WayTo(string pod, string host, int port)
    {
        if (IsDirect)
        {
            return ContainerLayout.At(host, port);
        }

        lock (_tunnels)
        {
            if (!_tunnels.ContainsKey((pod, port)))
            {
                _tunnels[(pod, port)] = new PodTunnel(pod, port, cancel => PodPort.OpenAsync(api, pod, port, cancel));
            }

            return _tunnels[(pod, port)].Address;
        }
    }

    /// <summary>Returns a node as seen from this process, opening a tunnel to each of its ports if necessary.</summary>
    public NodePlace ViewOf(string pod, NodePlace node) => IsDirect
        ? node : node.Through(address => WayTo(pod, NodePlace.HostOf(address), Ports.Of(address)), TunnelDialTime);

    /// <summary>Returns a hint on why a running Pod may be unreachable, or null if there is none.</summary>
    public string? TroubleOf(string pod)
    {
        lock (_tunnels)
        {
            return chosen == "direct"
                ? "if Services cannot be reached from this machine, omit --node-access direct"
                : _tunnels.Values.Where(tunnel => tunnel.Pod == pod).Select(tunnel => tunnel.Refusal)
                    .FirstOrDefault(refusal => refusal is not null);
        }
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_tunnels.Values.Select(tunnel => tunnel.DisposeAsync().AsTask()));
}
