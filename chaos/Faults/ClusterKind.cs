namespace Testbed.Faults;

/// <summary>Where the nodes of a cluster run.</summary>
public enum ClusterKind
{
    /// <summary>Child processes on loopback.</summary>
    Process,

    Docker,
    Kubernetes,

    /// <summary>An existing cluster that this run did not start.</summary>
    Attach,

    Simulated,
}

public static class ClusterKinds
{
    public static string Name(this ClusterKind kind) => kind.ToString().ToLowerInvariant();
}
