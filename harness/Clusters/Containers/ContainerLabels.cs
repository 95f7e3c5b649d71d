using System.Globalization;
using Testbed.Harness.Machine.Processes;

namespace Testbed.Harness.Clusters.Containers;

/// <summary>
/// The labels on every object that a cluster creates in a container engine. They allow any harness to find the objects,
/// even after the harness that created them has died.
/// </summary>
internal static class ContainerLabels
{
    /// <summary>The label that holds the cluster id. Set on containers, networks and volumes.</summary>
    public const string Cluster = "io.testbed.cluster";

    public const string Node = "io.testbed.node";

    /// <summary>The id of the run that owns the cluster.</summary>
    public const string Run = "io.testbed.run";

    /// <summary>The harness that created the object, as <c>host/pid/start token</c>.</summary>
    public const string Owner = "io.testbed.owner";

    /// <summary>The label that holds an image's content hash.</summary>
    public const string Image = "io.testbed.image";

    /// <summary>The label that records how the executable in an image was compiled.</summary>
    public const string Build = "io.testbed.build";

    /// <summary>The standard OCI label for an image's title.</summary>
    public const string Title = "org.opencontainers.image.title";

    public static Dictionary<string, string> Of(string cluster, string run) => new()
    {
        [Cluster] = cluster,
        [Run] = run,
        [Owner] = Me(),
    };

    /// <summary>
    /// Returns true if the owning harness may still be running. A harness on another machine cannot be checked, so it
    /// is assumed to be running.
    /// </summary>
    public static bool MayLive(string? owner)
    {
        var parts = (owner ?? "").Split('/');
        return parts.Length == 3 && int.TryParse(parts[1], CultureInfo.InvariantCulture, out var pid)
            && (parts[0] != Environment.MachineName || ProcessIdentity.IsAlive(pid, parts[2]));
    }

    public static string Me() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Environment.MachineName}/{Environment.ProcessId}/{ProcessIdentity.StartToken(Environment.ProcessId)}");
}
