using Testbed.Faults;
using Testbed.Harness.Stores;
using Testbed.Operations;

namespace Testbed.Harness.Clusters;

/// <summary>The configuration of a cluster.</summary>
internal sealed record ClusterOptions
{
    /// <summary>The name of the system under test. See <see cref="KnownSystems"/>.</summary>
    public required string Strategy { get; init; }

    public SystemSettings Settings { get; init; } = SystemSettings.None;

    /// <summary>System-specific setting values, keyed by setting name.</summary>
    public IReadOnlyDictionary<string, string> NamedSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>The system under test. Defaults to the known system whose name is <c>Strategy</c>.</summary>
    internal SystemDescription System { get => field ?? KnownSystems.Of(Strategy); init; }

    /// <summary>The addresses of an existing cluster, in node order. Empty if the harness starts the cluster.</summary>
    public IReadOnlyList<string> AttachTo { get; init; } = [];

    /// <summary>Attaches to the user's containers that run the store. Null if none were named.</summary>
    public Func<ClusterOptions, CancellationToken, Task<ICluster>>? AttachToContainers { get; init; }

    public int Nodes { get; init; } = 5;

    /// <summary>The number of nodes that bootstrap the cluster, or 0 for all. The rest join later.</summary>
    public int Founders { get; init; }

    /// <summary>The number of data elements (k) for the ECC strategy.</summary>
    public int DataElements { get; init; } = 3;

    public Durability Durability { get; init; }

    /// <summary>True if the nodes keep their data only in memory.</summary>
    public bool IsVolatile => Durability == Durability.Memory;

    /// <summary>The directory for the nodes' text logs, with one file per node.</summary>
    public required string LogDirectory { get; init; }

    /// <summary>Returns the directory for the logs of the user's commands. If null, they are with the others.</summary>
    public Func<string>? MakePrivateDirectory { get; init; }

    /// <summary>The directory for the nodes' data. A temporary directory is deleted along with the cluster.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>
    /// The directory that contains the TLS certificate shared by the nodes, the clients and the harness. Null if TLS is
    /// disabled.
    /// </summary>
    public string? Certificates { get; init; }

    /// <summary>The first of a range of consecutive ports, or 0 to choose free ports automatically.</summary>
    public int BasePort { get; init; }

    /// <summary>Test-only: the nodes that deliberately return wrong responses. Empty in real runs.</summary>
    public IReadOnlyList<int> LyingNodes { get; init; } = [];

    /// <summary>Test-only: the name of a deliberate bug to enable in all nodes. Null in real runs.</summary>
    public string? Plant { get; init; }

    /// <summary>Test-only: additional command-line arguments for the nodes.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];

    /// <summary>True if each node serves <c>/metrics</c> on a separate port.</summary>
    public bool Metrics { get; init; }

    /// <summary>The path of the node program, or null for the one bundled with the harness.</summary>
    public string? NodeProgram { get; init; }

    /// <summary>The seed for the nodes' random number generators.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The types of fault planned for the run. Some of them change how the nodes are launched.</summary>
    public IReadOnlyCollection<FaultKind> Faults { get; init; } = [];

    /// <summary>The network between the cluster's sites, or null if all links are as fast as they can be.</summary>
    public SiteNetwork? Network { get; init; }

    /// <summary>The event kinds that trigger planned faults. Logs and files are monitored only if needed.</summary>
    public IReadOnlyCollection<EventKind> Events { get; init; } = [];

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The timeout of status requests. It is never shorter than the system's own.</summary>
    public TimeSpan ProbeTimeout { get => System.StatusTimeoutOrAtLeast(field); init; }

    /// <summary>A factory for the node host, or null to use the default for the cluster kind.</summary>
    internal Func<ClusterOptions, INodeHost>? Host { get; init; }

    /// <summary>The CPU limit per container, or null for no limit.</summary>
    public double? NodeCpus { get; init; }

    /// <summary>The memory limit per container, without swap, or null for no limit.</summary>
    public long? NodeMemoryBytes { get; init; }

    /// <summary>The size limit of each container's data volume, or null for no limit.</summary>
    public long? NodeDiskBytes { get; init; }

    /// <summary>How the harness connects to containers: <c>auto</c>, <c>direct</c> or <c>published</c>.</summary>
    public string NodeAccess { get; init; } = "auto";

    /// <summary>The container image to run, or null to build one from the node program.</summary>
    public string? NodeImage { get; init; }

    /// <summary>The platform that runs the nodes, or null for local processes.</summary>
    public IPlatform? Platform { get; init; }

    /// <summary>The Kubernetes context, namespace and image.</summary>
    public KubePlace Kube { get; init; } = new();

    /// <summary>Identifies the cluster's owner, such as a run id. Used as a container label.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Receives progress messages while the cluster starts.</summary>
    public Action<string> Tell { get; init; } = _ => { };

    /// <summary>Receives the progress of long steps, such as a download, which is shown by default.</summary>
    public Action<string> Progress { get; init; } = _ => { };

    /// <summary>Receives warnings that do not affect the result, such as leftover containers.</summary>
    public Action<string> Warn { get; init; } = _ => { };
}
