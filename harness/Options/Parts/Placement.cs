using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Options.Parts;

/// <summary>The options that say where the nodes run, and how they are started and reached.</summary>
internal sealed class Placement(RunSpec spec, StoreSetup store, HostOs os, Func<ClusterKind, IPlatform?> platforms)
{
    public ClusterKind Kind => spec.Get(Flags.Cluster);

    public HostOs Os => os;

    /// <summary>The container platform, if <see cref="Kind"/> is Docker or Kubernetes.</summary>
    public IPlatform? Platform { get; } = platforms(spec.Get(Flags.Cluster));

    /// <summary>True if the nodes' ports would be open to other machines.</summary>
    public bool PublishesBeyondLoopback => NodeAccess != "direct" && Platform is { PublishesBeyondLoopback: true };

    /// <summary>The running containers that the user named, or null.</summary>
    public ContainerChoice? Containers => ContainersIn(spec);

    /// <summary>True if the nodes are a user's Pods.</summary>
    public bool HasService => spec.Has(Flags.Service);

    /// <summary>The network between the run's sites, or null if the user asked for none.</summary>
    public SiteNetwork? Network => NetworkFlag is null ? null : new(
        spec.Get(Flags.Sites) ?? SiteMap.Apart(store.Nodes), spec.Get(Flags.RoundTrip), spec.Find(Flags.Bandwidth));

    /// <summary>The first option that asks for a network between sites, or null.</summary>
    public Flag? NetworkFlag => Array.Find(Flags.In(Flags.OfNetwork), spec.Has);

    /// <summary>
    /// The node program of a built-in store, or null for the bundled program. External stores keep their program in
    /// their description.
    /// </summary>
    public string? NodeProgram => store.System.BuiltIn is null ? null : spec.Get(Flags.NodeProgram);

    public IReadOnlyDictionary<string, string> NamedSettings =>
        spec.Get(Flags.Setting).ToDictionary(each => each.Key, each => Passwords.Expand(each.Value));

    /// <summary>The first port for the nodes, or 0 to let the operating system choose.</summary>
    public int BasePort => spec.Get(Flags.BasePort);

    public bool Tls => spec.Get(Flags.Tls);

    public string? Certificates => spec.Get(Flags.Certificates);

    public double? NodeCpus => spec.Find(Flags.NodeCpus);

    public long? NodeMemoryBytes => spec.Find(Flags.NodeMemory);

    public long? NodeDiskBytes => spec.Find(Flags.NodeDisk);

    public string NodeAccess => spec.Get(Flags.NodeAccess);

    public string? NodeImage => spec.Get(Flags.NodeImage);

    /// <summary>The image that the user or the description names, or null if one is built from the program.</summary>
    public string? Image => NodeImage ?? store.System.Launcher.Image;

    /// <summary>True if the nodes run the program next to the harness.</summary>
    public bool StartsBundledProgram => store.System.BuiltIn is not null
        && Kind is ClusterKind.Process or ClusterKind.Docker && NodeImage is null && NodeProgram is null;

    public KubePlace Kube => KubeIn(spec);

    /// <summary>Test-only: the nodes that deliberately return wrong values.</summary>
    public IReadOnlyList<int> LyingNodes => spec.Get(Flags.LyingNode) switch
    {
        "all" => [.. Enumerable.Range(0, store.Nodes)],
        { } text when FaultText.TryTarget(text, out var target) && target.Kind == TargetKind.Node => [target.Index],
        _ => [],
    };

    /// <summary>Test-only: name of a bug planted in the nodes and the client.</summary>
    public string? Plant => spec.Get(Flags.Plant);

    public static ContainerChoice? ContainersIn(RunSpec spec)
    {
        UsageException.ThrowIf(spec.Has(Flags.Compose) && spec.Has(Flags.Service),
            "--compose is for Docker, and --service for Kubernetes; use only one of them", Flags.Compose, Flags.Service);
        var partitions = spec.Get(Flags.Fault).Append(spec.Get(Flags.FailoverBy))
            .Any(fault => fault.StartsWith(FaultKinds.Partition.Name, StringComparison.Ordinal));
        var service = spec.Get(Flags.Service) is { } name
            ? new ServiceChoice(name, KubeIn(spec), spec.Get(Flags.RelayImage), partitions) : null;
        return Flags.OfUserContainers.Any(spec.Has)
            ? new(spec.Get(Flags.Compose), spec.Get(Flags.Containers)?.Split(',') ?? [], service) : null;
    }

    public static KubePlace KubeIn(RunSpec spec) => new()
    {
        Context = spec.Get(Flags.Context),
        Namespace = spec.Get(Flags.Namespace),
        Image = spec.Get(Flags.HarnessImage),
        NodeSelector = spec.Get(Flags.NodeSelector),
        MachineWaitNanos = spec.Get(Flags.MachineWait),
    };
}
