namespace Testbed.Faults;

/// <summary>Where the nodes of a cluster run.</summary>
public enum ClusterKind
{
    /// <summary>Child processes on loopback.</summary>
    Process,

    /// <summary>Containers of a Docker engine.</summary>
    Docker,

    /// <summary>Pods.</summary>
    Kubernetes,

    /// <summary>Wherever somebody else started them.</summary>
    Attach,

    /// <summary>In the simulator.</summary>
    Simulated,
}

/// <summary>Kinds of clusters as options and manifests name them.</summary>
public static class ClusterKinds
{
    /// <summary>The word of <c>--cluster</c>.</summary>
    public static string Name(this ClusterKind kind) => kind.ToString().ToLowerInvariant();

    /// <summary>The kind of such a word.</summary>
    public static ClusterKind Parse(string name) => Enum.Parse<ClusterKind>(name, ignoreCase: true);
}
