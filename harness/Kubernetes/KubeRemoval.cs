using System.Diagnostics;
using k8s;
using k8s.Models;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Deletes the Kubernetes objects of the current cluster, or objects left behind by harness processes that have exited.
/// Only objects with a Testbed label are deleted.
/// </summary>
internal static class KubeRemoval
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Counts the removed objects.</summary>
    /// <param name="Others">The number of Services, volume claims and Secrets.</param>
    /// <param name="Left">The metadata of one object from each cluster that was not removed.</param>
    public sealed record Removed(int Clusters, int Pods, int Others, IReadOnlyList<V1ObjectMeta> Left);

    /// <summary>
    /// Deletes all objects of a cluster and waits until they are gone. Throws <see cref="KubeException"/>.
    /// </summary>
    public static Task<Removed> ClusterAsync(KubeApi api, string cluster) =>
        MatchingAsync(api, KubeLabels.Selector(cluster), _ => true);

    /// <summary>
    /// Deletes the objects left behind by harness processes that have exited. If <paramref name="all"/> is true, also
    /// deletes objects that may still be in use.
    /// </summary>
    public static Task<Removed> LeftoversAsync(KubeApi api, bool all) =>
        MatchingAsync(api, KubeLabels.Selector(null), part => all || KubeOwners.OfUser.IsLeftOver(part));

    /// <summary>Returns the ids of the clusters whose harness is no longer running.</summary>
    public static async Task<IReadOnlyList<string>> OrphansAsync(KubeApi api) =>
        [.. (await PartsAsync(api, KubeLabels.Selector(null)))
            .Select(part => part.Metadata).Where(KubeOwners.OfUser.IsLeftOver).Select(KubeOwners.ClusterOf)
            .Distinct(StringComparer.Ordinal)];

    private static async Task<Removed> MatchingAsync(
        KubeApi api, string selector, Func<V1ObjectMeta, bool> matches)
    {
        var seen = new Dictionary<string, Part>(StringComparer.Ordinal);
        for (var begun = Stopwatch.GetTimestamp(); ; await Task.Delay(Pause))
        {
            try
            {
                var all = await PartsAsync(api, selector);
                var left = all.Where(part => matches(part.Metadata)).ToList();
                if (left.Count == 0)
                {
                    var clusters = seen.Values.Select(part => KubeOwners.ClusterOf(part.Metadata))
                        .Distinct(StringComparer.Ordinal).ToList();
                    clusters.ForEach(KubeOwners.OfUser.Remove);
                    var pods = seen.Values.Count(part => part.Kind == "Pod");
                    return new Removed(
                        clusters.Count, pods, seen.Count - pods,
                        [.. all.Select(part => part.Metadata).DistinctBy(KubeOwners.ClusterOf)]);
                }

                if (Stopwatch.GetElapsedTime(begun) > WaitTimeout)
                {
                    throw new KubeException(
                        $"timed out waiting for the deletion of {string.Join(", ", left.Select(part => $"{part.Kind} {part.Metadata.Name}"))}");
                }

                left.ForEach(part => seen[part.Metadata.Uid] = part);
                await Task.WhenAll(left
                    .Where(part => part.Metadata.DeletionTimestamp is null || part.Kind == "Pod")
                    .Select(part => KubeApi.DeleteAsync(part.Delete)));
            }
            catch (KubeException e) when (e.MayPass && Stopwatch.GetElapsedTime(begun) < WaitTimeout)
            {
                // Retry, so that a transient server error does not leave objects behind.
            }
        }
    }

    private static async Task<IReadOnlyList<Part>> PartsAsync(KubeApi api, string selector)
    {
        var (core, space) = (api.Client.CoreV1, api.Namespace);
        var pods = KubeApi.CallAsync(
            c => core.ListNamespacedPodAsync(space, labelSelector: selector, cancellationToken: c));
        var services = KubeApi.CallAsync(
            c => core.ListNamespacedServiceAsync(space, labelSelector: selector, cancellationToken: c));
        var claims = KubeApi.CallAsync(c => core.ListNamespacedPersistentVolumeClaimAsync(
            space, labelSelector: selector, cancellationToken: c));
        var secrets = KubeApi.CallAsync(
            c => core.ListNamespacedSecretAsync(space, labelSelector: selector, cancellationToken: c));
        return
        [
            .. (await pods).Items.Select(pod => new Part("Pod", pod.Metadata,
                (how, c) => core.DeleteNamespacedPodAsync(
                    pod.Metadata.Name, space, how, cancellationToken: c))),
            .. (await services).Items.Select(service => new Part("Service", service.Metadata,
                (how, c) => core.DeleteNamespacedServiceAsync(
                    service.Metadata.Name, space, how, cancellationToken: c))),
            .. (await claims).Items.Select(claim => new Part("volume", claim.Metadata,
                (how, c) => core.DeleteNamespacedPersistentVolumeClaimAsync(
                    claim.Metadata.Name, space, how, cancellationToken: c))),
            .. (await secrets).Items.Select(secret => new Part("Secret", secret.Metadata,
                (how, c) => core.DeleteNamespacedSecretAsync(
                    secret.Metadata.Name, space, how, cancellationToken: c))),
        ];
    }

    private sealed record Part(
        string Kind, V1ObjectMeta Metadata, Func<V1DeleteOptions, CancellationToken, Task> Delete);
}
