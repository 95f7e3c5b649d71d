using k8s.Models;
using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// Knows which clusters are this user's own, made from here. Machines of several people may have one name,
/// and a process id of one says nothing on another, so an empty file here stands for each cluster.
/// </summary>
/// <param name="directory">Where these files are.</param>
internal sealed class KubeOwners(string directory)
{
    /// <summary>The file of a cluster that nobody can ask any more goes by its age.</summary>
    private static readonly TimeSpan LongestLife = TimeSpan.FromDays(90);

    public static KubeOwners OfUser { get; } = new(Path.Combine(UserDirectories.Cache, "kubernetes"));

    public static string ClusterOf(V1ObjectMeta part) => part.Labels[ContainerLabels.Cluster];

    public void Add(string cluster) => TryTo(() =>
    {
        Directory.CreateDirectory(directory);
        File.WriteAllText(FileOf(cluster), "");
        var since = DateTime.UtcNow - LongestLife;
        Directory.EnumerateFiles(directory).Where(file => File.GetLastWriteTimeUtc(file) < since).ToList()
            .ForEach(File.Delete);
    });

    public void Remove(string cluster) => TryTo(() => File.Delete(FileOf(cluster)));

    /// <summary>True for what a harness left that ran here and is dead.</summary>
    public bool IsLeftOver(V1ObjectMeta part) => IsMine(part) && !ContainerLabels.MayLive(OwnerOf(part));

    /// <summary>Why clusters were left alone, in one line; null: there are none.</summary>
    public string? WhyLeft(IReadOnlyList<V1ObjectMeta> clusters)
    {
        var others = clusters.Where(part => !IsMine(part)).ToList();
        var machines = string.Join(", ", others.Select(MachineOf).Order(StringComparer.Ordinal).Distinct());
        List<string> reasons = [];
        if (others.Count < clusters.Count)
        {
            reasons.Add($"{clusters.Count - others.Count} in use by a local harness");
        }

        if (others.Count > 0)
        {
            reasons.Add($"{others.Count} created elsewhere ({machines}) and possibly still in use");
        }

        return reasons.Count == 0 ? null
            : $"clusters left alone: {string.Join("; ", reasons)}. --all removes them anyway";
    }

    private static string OwnerOf(V1ObjectMeta part) =>
        part.Annotations?.TryGetValue(ContainerLabels.Owner, out var owner) == true ? owner : "unknown";

    private static string MachineOf(V1ObjectMeta part) => OwnerOf(part).Split('/')[0];

    /// <summary>Several machines may share the directory, which have names of their own then.</summary>
    private bool IsMine(V1ObjectMeta part) =>
        MachineOf(part) == Environment.MachineName && File.Exists(FileOf(ClusterOf(part)));

    private string FileOf(string cluster) => Path.Combine(directory, cluster);

    /// <summary>Without its file a cluster counts as one of others, which are not ended by mistake.</summary>
    private static void TryTo(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Somebody may have a home that cannot be written, or none.
        }
    }
}
