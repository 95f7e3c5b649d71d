using Testbed.Faults;
using Testbed.Harness.Systems;
using Testbed.Operations;

namespace Testbed.Harness.Clusters;

/// <summary>What a cluster shall look like.</summary>
internal sealed record ClusterOptions
{
    /// <summary>Name of the system, see <see cref="KnownSystems"/>.</summary>
    public required string Strategy { get; init; }

    public SystemSettings Settings { get; init; } = SystemSettings.None;

    /// <summary>Values of the settings that the system names.</summary>
    public IReadOnlyDictionary<string, string> NamedSettings { get; init; } = new Dictionary<string, string>();

    /// <summary>The system; from its name, unless a file describes it.</summary>
    internal SystemDescription System { get => field ?? KnownSystems.Of(Strategy); init; }

    /// <summary>
    /// Addresses of a cluster that runs already, in node order; empty for one to be started.
    /// </summary>
    public IReadOnlyList<string> AttachTo { get; init; } = [];

    public int Nodes { get; init; } = 5;

    /// <summary>The first so many nodes found the cluster, the others are added to it; 0: all.</summary>
    public int Founders { get; init; }

    /// <summary>Data elements k of the ECC strategy.</summary>
    public int DataElements { get; init; } = 3;

    public Durability Durability { get; init; }

    /// <summary>Nodes keep nothing on a disk.</summary>
    public bool IsVolatile => Durability == Durability.Memory;

    /// <summary>Directory for the nodes' logs (text), one file per node.</summary>
    public required string LogDirectory { get; init; }

    /// <summary>Directory for the nodes' data; removed with the cluster when it is temporary.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>
    /// Directory with the certificate that nodes, clients and harness show each other; null: no TLS.
    /// </summary>
    public string? Certificates { get; init; }

    /// <summary>First port, the rest follow; 0 lets the operating system choose.</summary>
    public int BasePort { get; init; }

    /// <summary>Test-only: nodes that answer wrongly; empty in every real run.</summary>
    public IReadOnlyList<int> LyingNodes { get; init; } = [];

    /// <summary>Test-only: name of a bug planted in all nodes; null in every real run.</summary>
    public string? Plant { get; init; }

    /// <summary>Test-only: further arguments of the nodes.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];

    /// <summary>True: each node serves <c>/metrics</c> on a port of its own.</summary>
    public bool Metrics { get; init; }

    /// <summary>Path of the node program; null: the one built next to the harness.</summary>
    public string? NodeProgram { get; init; }

    /// <summary>Seed for everything the nodes draw.</summary>
    public required ulong Seed { get; init; }

    /// <summary>Kinds of the faults that are planned: their providers prepare the launch.</summary>
    public IReadOnlyCollection<FaultKind> Faults { get; init; } = [];

    /// <summary>Kinds of the events that planned faults wait for. Logs and files are followed only for them.</summary>
    public IReadOnlyCollection<EventKind> Events { get; init; } = [];

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Makes the host of the nodes; null: that of the kind of cluster.</summary>
    internal Func<ClusterOptions, INodeHost>? Host { get; init; }

    /// <summary>CPUs a container may use; null: no limit.</summary>
    public double? NodeCpus { get; init; }

    /// <summary>Memory a container may use, without swap; null: no limit.</summary>
    public long? NodeMemoryBytes { get; init; }

    /// <summary>Size of the volume a container's data lie on; null: as large as the engine's disk.</summary>
    public long? NodeDiskBytes { get; init; }

    /// <summary>
    /// How containers are reached from here: <c>auto</c>, <c>direct</c> or <c>published</c>.
    /// </summary>
    public string NodeAccess { get; init; } = "auto";

    /// <summary>Image to run instead of one built from the node program; null: built.</summary>
    public string? NodeImage { get; init; }

    /// <summary>What runs the nodes; null: they are processes of this machine.</summary>
    public IPlatform? Platform { get; init; }

    /// <summary>Where on Kubernetes it shall run.</summary>
    public KubePlace Kube { get; init; } = new();

    /// <summary>
    /// Name of what the cluster is for, such as the run's id; becomes a label of containers.
    /// </summary>
    public string Owner { get; init; } = "";

    /// <summary>Is told what is done to start the cluster, as it is done.</summary>
    public Action<string> Tell { get; init; } = _ => { };

    /// <summary>Is told of trouble that changes no result, such as containers that may be left.</summary>
    public Action<string> Warn { get; init; } = _ => { };
}
