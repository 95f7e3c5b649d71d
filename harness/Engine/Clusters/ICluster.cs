using Testbed.Faults;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>
/// A running cluster, of processes, containers or Pods. Disposing stops every node and leaves nothing behind.
/// </summary>
internal interface ICluster : INodeControl, IAsyncDisposable
{
    /// <summary>
    /// host:port where clients reach every node's gRPC, in node order; fixed for the cluster's life. With
    /// <see cref="ClusterOptions.LinkProxy"/> these are listeners of the link proxy.
    /// </summary>
    IReadOnlyList<string> Addresses { get; }

    /// <summary>
    /// Raised with the node index and a sentence that names it when a node ended that no fault ended (a
    /// crash); with -1 when what connects the nodes did.
    /// </summary>
    event Action<int, string>? UnexpectedExit;

    /// <summary>
    /// What is worth keeping about the cluster besides its options, such as engine and image; by name.
    /// </summary>
    IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>();

    /// <summary>What a reader of the run must know of where the nodes run; one line each.</summary>
    IReadOnlyList<string> Notes => [];

    /// <summary>
    /// Nodes that went away with their machines though no fault took them, and what became of them; one line
    /// each. That is no crash: the store is not to blame, and has to bear it.
    /// </summary>
    IReadOnlyList<string> Losses => [];

    /// <summary>
    /// The build of the nodes where the cluster knows better than the options; null otherwise.
    /// </summary>
    string? NodeBuild => null;

    /// <summary>
    /// host:port of every node for each port that it has besides the one for clients, by the port's name.
    /// </summary>
    IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Where load generators run beside it; null: on this machine.</summary>
    IGeneratorPlaces? Generators => null;

    /// <summary>Its nodes say what they store; those of others do not.</summary>
    bool TellsStored => true;

    /// <summary>
    /// What each node said of itself when it was sampled last; null: nothing. Empty where nobody kept it.
    /// </summary>
    IReadOnlyList<IReadOnlyDictionary<string, string>?> LastStatuses => [];

    /// <summary>
    /// Another node program for a node, from its next start on. Throws <see cref="NodeControlException"/>
    /// where nodes cannot change it.
    /// </summary>
    void UseProgram(int node, string program) =>
        throw new NodeControlException("only nodes that are processes of a run can change their program");

    /// <summary>
    /// Has every node collect its garbage, so that its memory is what it needs; false where not all did.
    /// </summary>
    Task<bool> CollectGarbageAsync(CancellationToken cancel) => Task.FromResult(false);

    /// <summary>
    /// One sample of a node, of a dead one too (state "down", figures empty). Its time is left 0; the caller
    /// sets it.
    /// </summary>
    Task<NodeRow> SampleAsync(int node, CancellationToken cancel);

    /// <summary>
    /// Status of one node by name (role, term, keys, counters); null when it does not answer.
    /// </summary>
    Task<IReadOnlyDictionary<string, string>?> StatusAsync(int node, CancellationToken cancel);
}

/// <summary>What a cluster shall look like.</summary>
internal sealed record ClusterOptions
{
    /// <summary>Name of the system, see <see cref="KnownSystems"/>.</summary>
    public required string Strategy { get; init; }

    /// <summary>What was said for the options that the system has of its own.</summary>
    public SystemSettings Settings { get; init; } = SystemSettings.None;

    /// <summary>The system; from its name, unless a file describes it.</summary>
    internal SystemDescription System { get => field ?? KnownSystems.Of(Strategy); init; }

    /// <summary>
    /// Addresses of a cluster that runs already, in node order; empty for one to be started.
    /// </summary>
    public IReadOnlyList<string> AttachTo { get; init; } = [];

    /// <summary>Number of nodes n.</summary>
    public int Nodes { get; init; } = 5;

    /// <summary>The first so many nodes found the cluster, the others are added to it; 0: all.</summary>
    public int Founders { get; init; }

    /// <summary>Data elements k of the ECC strategy.</summary>
    public int DataElements { get; init; } = 3;

    /// <summary>memory, os or fsync.</summary>
    public string Durability { get; init; } = "memory";

    /// <summary>Folder for the nodes' logs (text), one file per node.</summary>
    public required string LogFolder { get; init; }

    /// <summary>Folder for the nodes' data; removed with the cluster when it is temporary.</summary>
    public required string DataFolder { get; init; }

    /// <summary>
    /// Folder around both that is the cluster's own: it goes, too, when the cluster does not come up; null:
    /// there is none.
    /// </summary>
    public string? OwnFolder { get; init; }

    /// <summary>
    /// Folder with the certificate that nodes, clients and harness show each other; null: no TLS.
    /// </summary>
    public string? Certificates { get; init; }

    /// <summary>Name that nodes keep with their data; null: none.</summary>
    public string? ClusterName { get; init; }

    /// <summary>First port, the rest follow; 0 lets the operating system choose.</summary>
    public int BasePort { get; init; }

    /// <summary>
    /// True: nodes end when this process ends, however it ends. False: the cluster outlives it (cluster up).
    /// </summary>
    public bool TieToParent { get; init; } = true;

    /// <summary>Test-only: nodes that answer wrongly; empty in every real run.</summary>
    public IReadOnlyList<int> LyingNodes { get; init; } = [];

    /// <summary>Test-only: name of a bug planted in all nodes; null in every real run.</summary>
    public string? Plant { get; init; }

    /// <summary>True: nodes of ours harm themselves when they are told to.</summary>
    public bool AllowsFaults { get => field || Faults.Any(kind => kind.AsksNode); init; }

    /// <summary>Test-only: further arguments of the nodes.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];

    /// <summary>True: each node serves <c>/metrics</c> on a port of its own.</summary>
    public bool Metrics { get; init; }

    /// <summary>Path of the node program; null: the one built beside the harness.</summary>
    public string? NodeProgram { get; init; }

    /// <summary>Seed for everything the nodes draw.</summary>
    public required ulong Seed { get; init; }

    /// <summary>True: links run through the link proxy, so that link faults can be applied.</summary>
    public bool LinkProxy { get => field || Faults.Any(kind => kind.NeedsLinkProxy); init; }

    /// <summary>True: packets of nodes can be lost, which takes preparation in containers.</summary>
    public bool LosesPackets { get => field || Faults.Any(kind => kind.ActsOnPackets); init; }

    /// <summary>Kinds of the faults that are planned: their providers prepare the launch.</summary>
    public IReadOnlyCollection<FaultKind> Faults { get; init; } = [];

    /// <summary>What the cluster waits and measures by.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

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
