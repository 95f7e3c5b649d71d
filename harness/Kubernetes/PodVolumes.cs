using System.Diagnostics;
using System.Net;
using k8s;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Manages the persistent volumes that preserve node data across Pods. Uses the default storage class.
/// </summary>
internal sealed class PodVolumes(
    KubeApi api, string cluster, IReadOnlyDictionary<string, string> labels, long bytes)
{
    public const long DefaultBytes = 1L << 30;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates a node's volume claim. Throws <see cref="KubeException"/>.</summary>
    public Task MakeAsync(string node) => KubeApi.CallAsync(
        c => api.Client.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(
            PodSpecs.Claim(cluster, node, labels, bytes), api.Namespace, cancellationToken: c));

    /// <summary>Replaces a node's volume with an empty one. The node's Pod must already be deleted.</summary>
    public async Task RenewAsync(string node, CancellationToken cancel)
    {
        await KubeApi.DeleteAsync((how, c) => api.Client.CoreV1.DeleteNamespacedPersistentVolumeClaimAsync(
            PodSpecs.NameOf(cluster, node), api.Namespace, how, cancellationToken: c));
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause, cancel))
        {
            try
            {
                await MakeAsync(node);
                return;
            }
            catch (KubeException e) when (
                e.Status == HttpStatusCode.Conflict && Stopwatch.GetElapsedTime(begun) < WaitTimeout)
            {
                // The old claim is still being deleted.
            }
        }
    }
}
