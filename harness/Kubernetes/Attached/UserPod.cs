using k8s.Models;
using Testbed.Harness.Kubernetes.Pods;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>Follows a node's container through its restarts, and through the replacements of its Pod.</summary>
internal sealed class UserPod(PodDirectory pods, string id)
{
    private readonly Lock _lock = new();
    private readonly HashSet<string> _starts = [];

    /// <summary>The Pod's name before the run.</summary>
    public string Name { get; } = PodListing.PartsOf(id).Pod;

    public string Container { get; } = PodListing.PartsOf(id).Container;

    /// <summary>Null while the Pod has no replacement.</summary>
    public V1Pod? Current => pods.Current(Name);

    public IEnumerable<string> Addresses => (Current?.Status?.PodIPs ?? []).Select(each => each.Ip);

    public bool IsPaused { get; set; }

    /// <summary>The number of faults that have ended the container.</summary>
    public int Ends { get; set; }

    public bool WasRestartedUnasked => _starts.Count > Ends + 1;

    /// <summary>Returns a value that differs for each start of the container, or null if it is not running.</summary>
    public string? Start()
    {
        var pod = Current;
        if (PodListing.StatusOf(pod, Container) is not { State.Running: not null } status)
        {
            return null;
        }

        var start = $"{pod!.Metadata.Uid} {status.RestartCount}";
        lock (_lock)
        {
            _starts.Add(start);
        }

        return start;
    }
}
