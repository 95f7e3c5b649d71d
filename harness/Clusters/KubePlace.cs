using Testbed.Harness.Clusters.Containers;

namespace Testbed.Harness.Clusters;

/// <summary>The Kubernetes context, namespace and image for a cluster.</summary>
internal sealed record KubePlace
{
    /// <summary>The kubeconfig context, or null for the current context.</summary>
    public string? Context { get; init; }

    /// <summary>The namespace, or null for the context's default.</summary>
    public string? Namespace { get; init; }

    /// <summary>The image reference that Kubernetes uses for the image built by <c>harness image</c>.</summary>
    public string Image { get; init; } = ContainerLayout.HarnessImage;

    /// <summary>The labels that a Pod's machine must have, as <c>name=value,...</c>. Null allows any machine.</summary>
    public string? NodeSelector { get; init; }

    /// <summary>How long a Pod may stay unscheduled, waiting for capacity to be freed or added.</summary>
    public long MachineWaitNanos { get; init; } = 30_000_000_000;

    internal TimeSpan MachineWait => TimeSpan.FromMicroseconds(MachineWaitNanos / 1000);

    /// <summary>
    /// True if the harness runs in a Pod of the target Kubernetes cluster. A kubeconfig takes precedence and may point
    /// to a different cluster, whose Service addresses are not valid here.
    /// </summary>
    internal bool IsOwnCluster => IsOwnClusterWith(Environment.GetEnvironmentVariable, File.Exists);

    /// <summary>Parses a <see cref="NodeSelector"/>. Returns null if it is malformed or repeats a label.</summary>
    internal static Dictionary<string, string>? ParseSelector(string text)
    {
        var labels = new Dictionary<string, string>();
        foreach (var pair in text.Split(',', StringSplitOptions.TrimEntries))
        {
            var isPlain = pair.All(c => char.IsAsciiLetterOrDigit(c) || c is '=' or '-' or '_' or '.' or '/');
            if (!isPlain || pair.Split('=') is not [{ Length: > 0 } name, var value] || !labels.TryAdd(name, value))
            {
                return null;
            }
        }

        return labels;
    }

    /// <summary>Returns true if this <c>--node-access</c> value connects directly to the Pods.</summary>
    internal bool IsDirect(string access) => access == "direct" || (access == "auto" && IsOwnCluster);

    internal bool IsOwnClusterWith(Func<string, string?> variable, Func<string, bool> fileExists)
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var isInPod = !string.IsNullOrEmpty(variable("KUBERNETES_SERVICE_HOST"))
            && fileExists("/var/run/secrets/kubernetes.io/serviceaccount/token");
        var hasKubeconfig = !string.IsNullOrEmpty(variable("KUBECONFIG"))
            || fileExists(Path.Combine(home, ".kube", "config"));
        return isInPod && !hasKubeconfig && Context is null;
    }
}
