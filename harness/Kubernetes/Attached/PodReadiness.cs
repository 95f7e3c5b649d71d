using k8s.Models;
using Testbed.Harness.Attached.Containers;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Decides whether the nodes' Pods are as Ready as before the first fault. It only counts them, because some probes
/// succeed only for the primary, or only for replicas.
/// </summary>
internal sealed class PodReadiness
{
    private int _excused;

    /// <summary>False until the first fault. Before that, a Pod that is unready for long is so by design.</summary>
    public bool HasBegun { get; set; }

    /// <summary>Returns the index of a Pod that should still become Ready, or null.</summary>
    /// <param name="pods">The current Pod of each node. Null stands for one that has no replacement yet.</param>
    public int? Awaited(IReadOnlyList<V1Pod?> pods, DateTime now)
    {
        var unready = pods.Index().Where(each => !IsReady(each.Item))
            .Select(each => (each.Index, Age: now - (UnreadySince(each.Item) ?? now))).ToList();
        if (!HasBegun)
        {
            _excused = unready.Count(each => each.Age >= StartWait.Limit);
        }

        return unready.Count > _excused ? unready.MinBy(each => each.Age).Index : null;
    }

    private static DateTime? UnreadySince(V1Pod? pod) =>
        pod?.Status?.Conditions?.FirstOrDefault(each => each.Type == "Ready")?.LastTransitionTime
            ?? pod?.Metadata.CreationTimestamp;

    private static bool IsReady(V1Pod? pod) => pod is { Metadata.DeletionTimestamp: null, Status.Conditions: { } all }
        && all.Any(condition => condition is { Type: "Ready", Status: "True" });
}
