using k8s.Models;
using Testbed.Harness.Attached.Containers;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>
/// Decides whether the nodes' Pods are as Ready as before the first fault. It only counts them, because some probes
/// succeed only for the primary, or only for replicas.
/// </summary>
internal sealed class PodReadiness
{
    /// <summary>The number of Pods that are unready by design. Null until the first fault.</summary>
    private int? _excused;

    /// <summary>Notes the state before the first fault, when a Pod that is unready for long is so by design.</summary>
    public void Begin(IReadOnlyList<V1Pod?> pods, DateTime now) => _excused ??= CountLasting(Unready(pods, now));

    /// <summary>Returns the indexes of the unready Pods, newest first, or none if enough Pods are Ready.</summary>
    /// <param name="pods">The current Pod of each node. Null stands for one that has no replacement yet.</param>
    public IReadOnlyList<int> Awaited(IReadOnlyList<V1Pod?> pods, DateTime now)
    {
        var unready = Unready(pods, now);
        var excused = _excused ?? CountLasting(unready);
        return unready.Count > excused ? [.. unready.OrderBy(each => each.Age).Select(each => each.Index)] : [];
    }

    private static List<(int Index, TimeSpan Age)> Unready(IReadOnlyList<V1Pod?> pods, DateTime now) =>
    [
        .. pods.Index().Where(each => !IsReady(each.Item))
            .Select(each => (each.Index, now - (UnreadySince(each.Item) ?? now))),
    ];

    private static int CountLasting(List<(int Index, TimeSpan Age)> unready) =>
        unready.Count(each => each.Age >= StartWait.Limit);

    private static DateTime? UnreadySince(V1Pod? pod) =>
        pod?.Status?.Conditions?.FirstOrDefault(each => each.Type == "Ready")?.LastTransitionTime
            ?? pod?.Metadata.CreationTimestamp;

    private static bool IsReady(V1Pod? pod) => pod is { Metadata.DeletionTimestamp: null, Status.Conditions: { } all }
        && all.Any(condition => condition is { Type: "Ready", Status: "True" });
}
