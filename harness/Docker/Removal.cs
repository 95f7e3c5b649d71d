using System.Diagnostics;
using System.Net;
using Docker.DotNet;
using Docker.DotNet.Models;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Docker;

/// <summary>
/// Removes the Docker objects of the current cluster, or objects left behind by harness processes that have exited.
/// </summary>
internal static class Removal
{
    private const int MaxRounds = 5;

    /// <summary>
    /// The time limit for retrying a removal. Without it, an unresponsive Docker engine would block the user for
    /// minutes.
    /// </summary>
    private static readonly TimeSpan RoundsTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Counts the objects that were removed and those that could not be.</summary>
    public sealed record Removed(int Clusters, int Containers, int Networks, int Volumes, int Left);

    /// <summary>Kills and removes a container. Also succeeds if the container no longer exists.</summary>
    public static async Task<bool> ContainerAsync(IContainerOperations api, string id)
    {
        // A paused container handles SIGKILL only after it is unpaused. Send the signal first so that the container
        // does not resume work. Ignore errors, because the container may not be paused or running.
        await TryAsync(c => api.KillContainerAsync(id, new() { Signal = "SIGKILL" }, c));
        await TryAsync(c => api.UnpauseContainerAsync(id, c));
        return await TryAsync(c => api.RemoveContainerAsync(id, new() { Force = true, RemoveVolumes = true }, c));
    }

    /// <summary>
    /// Removes every object with this cluster's label. Repeats until nothing is left, because an object whose creation
    /// timed out may still appear later. Throws <see cref="EngineException"/>.
    /// </summary>
    public static async Task ClusterAsync(Engine engine, string cluster)
    {
        var (begun, round) = (Stopwatch.GetTimestamp(), 0);
        Removed removed;
        do
        {
            removed = await MatchingAsync(engine, cluster, _ => true);
        }
        while (removed.Clusters > 0 && ++round < MaxRounds && Stopwatch.GetElapsedTime(begun) < RoundsTimeout);
        if (removed.Left > 0)
        {
            throw new EngineException($"parts of cluster {cluster} could not be removed; try: harness cluster prune");
        }
    }

    /// <summary>Returns the ids of the clusters whose harness is no longer running.</summary>
    public static async Task<IReadOnlyList<string>> OrphansAsync(Engine engine, CancellationToken cancel)
    {
        var parts = await PartsAsync(engine, null).WaitAsync(cancel);
        var isOrphan = await OrphanTestAsync(engine);
        var orphans = parts.SelectMany(kind => kind).Where(part => isOrphan(part.Labels));
        return [.. orphans.Select(part => part.Cluster).Distinct()];
    }

    /// <summary>Returns a test of whether an object's labels name a harness that is no longer running.</summary>
    public static async Task<Func<IDictionary<string, string>, bool>> OrphanTestAsync(Engine engine)
    {
        var running = await Engine.CallAsync(c => engine.Client.Containers.ListContainersAsync(new(), c));
        return IsOrphan;

        bool IsOrphan(IDictionary<string, string> labels)
        {
            // A process id means nothing outside its container, so ask whether that container still runs.
            if (HarnessContainerOf(labels) is { } id && id != engine.OwnContainer)
            {
                return !running.Any(container => container.ID == id);
            }

            return labels.TryGetValue(ContainerLabels.Owner, out var owner) && !ContainerLabels.MayLive(owner);
        }
    }

    /// <summary>
    /// Removes the objects left behind by harness processes that have exited. If <paramref name="all"/> is true, also
    /// removes objects that are still in use.
    /// </summary>
    public static async Task<Removed> LeftoversAsync(Engine engine, bool all)
    {
        var orphans = await OrphansAsync(engine, CancellationToken.None);
        return await MatchingAsync(engine, null, part => all || orphans.Contains(part.Cluster));
    }

    /// <summary>
    /// Removes unused node images built by the harness. The image of the harness itself is kept, because users run it
    /// by name.
    /// </summary>
    public static Task<int> ImagesAsync(Engine engine) => ImagesAsync(engine, images => images
        .Where(image => image.Labels?.Contains(new(ContainerLabels.Title, ContainerLayout.HarnessImage)) == false)
        .SelectMany(image => image.RepoTags is { Count: > 0 } tags ? tags : [image.ID]));

    /// <summary>
    /// Removes all but the newest images of a repository. Images that have another tag or are in use are kept.
    /// </summary>
    public static Task OldImagesAsync(Engine engine, string repository, int kept) => ImagesAsync(engine, all => all
        .Where(image => image.RepoTags is [var tag] && tag == $"{repository}:{image.Labels?[ContainerLabels.Image]}")
        .OrderByDescending(image => image.Created).Skip(kept).SelectMany(image => image.RepoTags ?? []));

    private static async Task<int> ImagesAsync(
        Engine engine, Func<IList<ImagesListResponse>, IEnumerable<string>> choose)
    {
        var (api, removed) = (engine.Client.Images, 0);
        var ours = new ImagesListParameters { Filters = Engine.Filter(ContainerLabels.Image) };
        foreach (var name in choose(await Engine.CallAsync(c => api.ListImagesAsync(ours, c))))
        {
            removed += await TryAsync(c => api.DeleteImageAsync(name, new(), c)) ? 1 : 0;
        }

        return removed;
    }

    private static string? HarnessContainerOf(IDictionary<string, string> labels) =>
        labels.TryGetValue(HarnessContainer.Label, out var id) && id.Length > 0 ? id : null;

    private static async Task<bool> NetworkAsync(INetworkOperations api, string id, IDictionary<string, string> labels)
    {
        if (HarnessContainerOf(labels) is { } container)
        {
            await TryAsync(c => api.DisconnectNetworkAsync(id, new() { Container = container, Force = true }, c));
        }

        return await TryAsync(c => api.DeleteNetworkAsync(id, c));
    }

    private static async Task<Removed> MatchingAsync(Engine engine, string? cluster, Func<Part, bool> matches)
    {
        var (ours, removed) = (new List<Part>(), new List<int>());
        foreach (var parts in await PartsAsync(engine, cluster))
        {
            List<Part> chosen = [.. parts.Where(matches)];
            ours.AddRange(chosen);
            var gone = await Task.WhenAll(chosen.Select(part => part.Remove()));
            removed.Add(gone.Count(isGone => isGone));
        }

        return new Removed(
            ours.DistinctBy(part => part.Cluster).Count(), removed[0], removed[1], removed[2],
            ours.Count - removed.Sum());
    }

    /// <summary>Lists containers, networks and volumes, in the order in which they must be removed.</summary>
    private static Task<IEnumerable<Part>[]> PartsAsync(Engine engine, string? cluster) =>
        Engine.CallAsync<IEnumerable<Part>[]>(async cancel =>
        {
            var (api, filter) = (engine.Client, Engine.Filter(ContainerLabels.Cluster, cluster));

            // The filter selects by a label, so every part has labels.
            return
            [
                (await api.Containers.ListContainersAsync(new() { All = true, Filters = filter }, cancel))
                    .Select(each => new Part(each.Labels!, () => ContainerAsync(api.Containers, each.ID))),
                (await api.Networks.ListNetworksAsync(new() { Filters = filter }, cancel))
                    .Select(n => new Part(n.Labels!, () => NetworkAsync(api.Networks, n.ID, n.Labels!))),
                ((await api.Volumes.ListAsync(new() { Filters = filter }, cancel)).Volumes ?? [])
                    .Select(v => new Part(v.Labels!, () => TryAsync(c => api.Volumes.RemoveAsync(v.Name, true, c)))),
            ];
        });

    /// <summary>
    /// Returns false if the engine rejects the call, for example because the object is in use. "Not found" counts as
    /// success.
    /// </summary>
    private static async Task<bool> TryAsync(Func<CancellationToken, Task> call)
    {
        try
        {
            await Engine.CallAsync(call);
            return true;
        }
        catch (EngineException e)
        {
            return e.Status == HttpStatusCode.NotFound;
        }
    }

    private sealed record Part(IDictionary<string, string> Labels, Func<Task<bool>> Remove)
    {
        public string Cluster => Labels[ContainerLabels.Cluster];
    }
}
