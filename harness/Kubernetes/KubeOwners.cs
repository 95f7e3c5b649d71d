using k8s.Models;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// Tracks which clusters this user created on this machine, with an empty marker file per cluster. Host name and pid
/// are not enough: different machines can share a name, and a pid means nothing on another machine.
/// </summary>
/// <param name="directory">The directory of the marker files.</param>
internal sealed class KubeOwners(string directory)
{
    /// <summary>
    /// The age at which marker files are deleted. Normal cleanup never removes a marker if its Kubernetes cluster is no
    /// longer reachable.
    /// </summary>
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

    /// <summary>Returns true if the object belongs to a harness on this machine that is no longer running.</summary>
    public bool IsLeftOver(V1ObjectMeta part) => IsMine(part) && !ContainerLabels.MayLive(OwnerOf(part));

    /// <summary>Explains in one line why clusters were not removed. Returns null if the list is empty.</summary>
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
            : $"clusters not removed: {string.Join("; ", reasons)}. Use --all to remove them anyway";
    }

    private static string OwnerOf(V1ObjectMeta part) =>
        part.Annotations?.TryGetValue(ContainerLabels.Owner, out var owner) == true ? owner : "unknown";

    private static string MachineOf(V1ObjectMeta part) => OwnerOf(part).Split('/')[0];

    /// <summary>
    /// Returns true if this user created the object from this machine. Checks the host name as well as the marker file,
    /// because several machines may share the marker directory.
    /// </summary>
    private bool IsMine(V1ObjectMeta part) =>
        MachineOf(part) == Environment.MachineName && File.Exists(FileOf(ClusterOf(part)));

    private string FileOf(string cluster) => Path.Combine(directory, cluster);

    /// <summary>
    /// Ignores file errors. This is safe: a cluster without a marker file is treated as someone else's and left alone.
    /// </summary>
    private static void TryTo(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The home directory may be missing or read-only.
        }
    }
}
