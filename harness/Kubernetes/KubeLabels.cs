using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Kubernetes;

/// <summary>
/// The labels on all of a cluster's Kubernetes objects. They match the container labels, except that the owner is too
/// long for a label and is stored in an annotation.
/// </summary>
internal static class KubeLabels
{
    private const int MaxCharacters = 63;

    public static IReadOnlyDictionary<string, string> Of(string cluster, string run) =>
        new Dictionary<string, string>
        {
            [ContainerLabels.Cluster] = cluster,
            [ContainerLabels.Run] = Value(run),
            ["app.kubernetes.io/managed-by"] = "testbed",
        };

    /// <summary>Returns the label selector for one cluster, or for all Testbed clusters if null is passed.</summary>
    public static string Selector(string? cluster) =>
        cluster is null ? ContainerLabels.Cluster : $"{ContainerLabels.Cluster}={cluster}";

    /// <summary>Converts text to a valid label value: letters and digits, with '-', '_' or '.' between them.</summary>
    public static string Value(string text)
    {
        var plain = string.Concat(
            text.Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' ? c : '-'));
        return (plain.Length > MaxCharacters ? plain[..MaxCharacters] : plain).Trim('-', '_', '.');
    }
}
