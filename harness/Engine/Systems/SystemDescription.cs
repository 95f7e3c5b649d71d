using Testbed.Client;
using Testbed.Harness.Systems.External;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Simulator;

namespace Testbed.Harness.Systems;

/// <summary>
/// Describes a store that can be tested. The command line, clusters, runs, manifests and comparisons query its
/// properties and never branch on its name. The defaults describe the simplest store: full replication, fixed
/// membership and no options.
/// </summary>
internal abstract class SystemDescription
{
    /// <summary>The store's name in commands, files and directories.</summary>
    public abstract string Name { get; }

    /// <summary>The path of the store description file, or null for a built-in store description.</summary>
    public virtual string? SourceFile => null;

    /// <summary>
    /// The store description's JSON with secrets redacted, which is saved with each run. Null for a built-in store.
    /// </summary>
    public virtual string? SourceText => null;

    /// <summary>True if <see cref="SourceText"/> includes other files, which may be more private.</summary>
    public virtual bool SourceIncludesFiles => false;

    /// <summary>True if the store description has secrets for <see cref="Redact"/> to remove.</summary>
    public virtual bool HasSecrets => false;

    /// <summary>
    /// True if the client exists only in this process, so load generators in other processes cannot use it.
    /// </summary>
    public virtual bool HasInProcessClient => false;

    /// <summary>A short description of the store for help text.</summary>
    public abstract string Kind { get; }

    /// <summary>The properties that reports need. They are saved in each run's manifest.</summary>
    public abstract SystemFacts Facts { get; }

    public virtual IReadOnlyList<SystemOption> Options => [];

    public virtual IReadOnlyList<Durability> DurabilityLevels => Enum.GetValues<Durability>();

    /// <summary>The durability level used if none is specified.</summary>
    public Durability DefaultDurability =>
        DurabilityLevels.Contains(Durability.Memory) ? Durability.Memory : DurabilityLevels[0];

    /// <summary>The maximum cluster size. Zero means that the harness starts no nodes.</summary>
    public virtual int MaxNodes => 32;

    public virtual int MinNodes => 1;

    public virtual int DefaultNodes => 5;

    /// <summary>The user that nodes run as instead of root, or null if any user will do.</summary>
    public virtual string? User => null;

    /// <summary>
    /// How long to wait for a node to start. The timeout is generous to allow for slow machines. A node that exits is
    /// reported immediately.
    /// </summary>
    public virtual TimeSpan StartTimeout => TimeSpan.FromSeconds(30);

    /// <summary>How long a node may take to report its role or readiness during a run.</summary>
    public virtual TimeSpan StatusTimeout => TimeSpan.FromMilliseconds(250);

    /// <summary>The default rate of <c>harness run</c> for a slow store, or null for the usual default.</summary>
    public virtual int? DefaultRate => null;

    /// <summary>The longest time that the store may take to replace its leader, or null if it declares none.</summary>
    public virtual long? MaxFailoverNanos => null;

    public virtual bool RunsInContainers => true;

    /// <summary>True if one node must be started specially after all nodes were down.</summary>
    public virtual bool NeedsBootstrap => false;

    /// <summary>True if there are setup steps, and all of them wait until the nodes are ready.</summary>
    public virtual bool HasOnlyLateSetup => false;

    /// <summary>
    /// The connections to each node that a client's concurrent operations share, or 0 if they do not.
    /// </summary>
    public virtual int SharedConnections => 1;

    /// <summary>True if a node is a single program that needs no extra files, so it can run in a Pod.</summary>
    public virtual bool IsOneProgram => true;

    /// <summary>
    /// True if the store's only node reads requests from standard input, so it must be a child of the harness.
    /// </summary>
    public virtual bool IsEmbedded => false;

    /// <summary>True if clients need node addresses to connect to.</summary>
    public virtual bool NeedsNodes => true;

    /// <summary>True if the client supports range scans in key order.</summary>
    public virtual bool CanScan => true;

    public virtual bool CanCompareAndSet => true;

    public virtual bool CanDelete => true;

    /// <summary>True if the client supports multi-key transactions.</summary>
    public virtual bool CanTransact => false;

    /// <summary>True if the client is configured to read from replicas.</summary>
    public virtual bool ReadsReplicas => false;

    /// <summary>True if each node can be read individually, so that replicas can be compared.</summary>
    public virtual bool ReadsSingleNodes => false;

    /// <summary>
    /// True if nodes connect to peers through the link proxy. Otherwise they connect directly unless redirected.
    /// </summary>
    public virtual bool PeersUseProxy => true;

    /// <summary>True if the store supports adding and removing nodes and transferring leadership.</summary>
    public virtual bool ChangesMembers => false;

    /// <summary>True if a wiped node rejoins automatically, even during other faults.</summary>
    public virtual bool CanRejoin => false;

    /// <summary>True if nodes can inject disk and clock faults in-process on request.</summary>
    public virtual bool HasInProcessFaults => false;

    /// <summary>
    /// True if nodes implement the status RPC, which reports their strategy, durability level, build, wire protocol
    /// version and cluster members.
    /// </summary>
    public virtual bool HasStatusApi => false;

    /// <summary>True if nodes report their storage usage, network traffic and stored keys.</summary>
    public virtual bool HasStorageMetrics => false;

    /// <summary>
    /// True if nodes and clients accept the certificates that the harness generates for <c>--tls</c>.
    /// </summary>
    public virtual bool HasManagedTls => false;

    /// <summary>
    /// True if nodes run the <c>testbed-node</c> program bundled with the harness, whose container image and build
    /// types the harness knows.
    /// </summary>
    public bool UsesBundledNode => Program is null;

    /// <summary>
    /// True if the nodes can be reset to an empty state after unrecoverable data loss (the LOST state).
    /// </summary>
    public virtual bool CanReset => false;

    /// <summary>The corresponding simulator strategy, or null if the store cannot be simulated.</summary>
    public virtual SimulatedStrategy? Simulated => null;

    /// <summary>The node program, resolved on the PATH. Null means <c>testbed-node</c>.</summary>
    public abstract string? Program { get; }

    /// <summary>A one-line description of a missing prerequisite, or null if nothing is missing.</summary>
    public virtual string? Missing => null;

    /// <summary>The container image for nodes. If null, an image is built from the program.</summary>
    public virtual string? Image => null;

    /// <summary>True if Docker pulls the image when it does not have it.</summary>
    public virtual bool PullsImage => false;

    /// <summary>
    /// True if the store runs from its official image. It then needs no program on this machine, has a generated
    /// password, and is published only on loopback.
    /// </summary>
    public virtual bool IsOfficialImage => false;

    /// <summary>True if a node needs prepare steps, sidecars or a shell.</summary>
    public virtual bool HasHelperPrograms => false;

    /// <summary>
    /// Removes the store description's secrets from text. Apply this to everything that is displayed or saved.
    /// </summary>
    public virtual string Redact(string text) => text;

    /// <summary>Saves <see cref="SourceText"/> with permissions no wider than those of the original file.</summary>
    public void SaveSource(string path)
    {
        if (SourceText is not { } text)
        {
            return;
        }

        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows() && File.Exists(SourceFile))
        {
            options.UnixCreateMode = SourceIncludesFiles
                ? UnixFileMode.UserRead | UnixFileMode.UserWrite : File.GetUnixFileMode(SourceFile);
        }

        using var copy = new StreamWriter(path, options);
        copy.Write(text);
    }

    /// <summary>Redacts secrets from the logs in a directory. Returns warnings for the summary.</summary>
    public virtual IReadOnlyList<string> RedactLogs(string directory) => [];

    /// <summary>Returns the version line that the node program prints, or null if it is not queried.</summary>
    public virtual Task<string?> VersionAsync(CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>
    /// Queries the running nodes for their product name and version. Returns the version and a copy of this store
    /// description with the reported name, or null if the store cannot be identified.
    /// </summary>
    /// <param name="printed">The program's version output, used if the nodes do not respond to the probe.</param>
    public virtual Task<(SystemDescription System, string Version)?> IdentifyAsync(
        IReadOnlyList<string> addresses, string? printed, CancellationToken cancel) =>
        Task.FromResult<(SystemDescription, string)?>(null);

    /// <summary>
    /// Returns a copy that runs a different node program. Built-in stores return themselves, because their program is
    /// configured separately.
    /// </summary>
    public virtual SystemDescription WithProgram(string? other) => this;

    /// <summary>Returns a copy whose client and probes use these settings in place of the description's.</summary>
    public virtual SystemDescription WithClient(IReadOnlyDictionary<string, string> settings) => this;

    public abstract IEnumerable<string> Arguments(NodeStart node);

    public virtual NodeRecipe RecipeOf(NodeStart node) => new();

    /// <summary>
    /// Returns a node's startup stage. Its first start waits until the nodes of lower stages are ready.
    /// </summary>
    public virtual int StageOf(int node, int nodes) => 0;

    /// <summary>The names of the ports that each node needs in addition to the client port.</summary>
    public virtual IReadOnlyList<string> MorePorts => [];

    /// <summary>
    /// The names of the ports on which nodes connect to each other. The first is the one used by <c>{reach}</c>.
    /// </summary>
    public virtual IReadOnlyList<string> ReachedPorts => [];

    /// <summary>The commands that inject faults into attached nodes, by fault name.</summary>
    public virtual IReadOnlyDictionary<string, FaultSection> FaultCommands => new Dictionary<string, FaultSection>();

    /// <summary>
    /// The store's tunable settings. Users set them with <c>--setting</c>, and <c>harness hunt</c> tries different
    /// values.
    /// </summary>
    public virtual IReadOnlyDictionary<string, SettingSection> NamedSettings =>
        new Dictionary<string, SettingSection>();

    /// <summary>The requests that make up each node action, by action name.</summary>
    public virtual IReadOnlyDictionary<string, IReadOnlyList<ActionStep>> Actions =>
        new Dictionary<string, IReadOnlyList<ActionStep>>();

    /// <summary>The paths of helper programs to include in an image built from <see cref="Program"/>.</summary>
    public virtual IEnumerable<string> Tools => [];

    /// <summary>
    /// Runs setup steps, such as forming the cluster, after all nodes have started. Returns an error message, or null
    /// on success.
    /// </summary>
    /// <param name="beforeReady">Selects the steps that run before the nodes are ready, or the other steps.</param>
    public virtual Task<string?> SetUpAsync(
        IReadOnlyList<NodePlace> places, bool beforeReady, CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>Reads a stopped node's log position, to choose the node that bootstraps the cluster.</summary>
    public virtual Task<(long Position, ProbeFailure? Failure)> PositionAsync(
        IReadOnlyList<NodePlace> places, int node, CancellationToken cancel) =>
        Task.FromResult<(long, ProbeFailure?)>((0, null));

    /// <summary>Returns the given timeout, or <see cref="StatusTimeout"/> if that is longer.</summary>
    public TimeSpan StatusTimeoutOrAtLeast(TimeSpan timeout) => StatusTimeout > timeout ? StatusTimeout : timeout;

    /// <param name="places">The addresses of external nodes. Built-in stores ignore them.</param>
    /// <param name="certificates">The directory with the cluster's certificate, or null to disable TLS.</param>
    public abstract INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null);

    /// <param name="further">Maps each port name in <see cref="MorePorts"/> to the nodes' addresses for that
    /// port.</param>
    public abstract IKvClient Connect(
        KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? further = null);

    /// <summary>Returns how many nodes can be wiped at the same time without data loss.</summary>
    public virtual int Survives(int nodes, int dataElements) => (nodes - 1) / 2;

    /// <summary>Returns how many nodes can be down while reads and writes continue.</summary>
    public virtual int Tolerates(ClusterLayout cluster) => Survives(cluster.Nodes, cluster.DataElements);

    /// <summary>Returns a cluster's name for messages, such as <c>raft (5 nodes)</c>.</summary>
    public virtual string NameOf(ClusterLayout cluster) => cluster.Nodes == 0 ? Name + " (no nodes started)"
        : $"{Name} ({Units.Count(cluster.Nodes, "node")})";

    /// <summary>Returns the storage amplification of a healthy cluster: bytes stored per byte of value data.</summary>
    /// <param name="tinyShare">The fraction of all value bytes that belong to values no larger than
    /// <see cref="KvClientOptions.WholeValueBytes"/>.</param>
    public virtual double StoredPerByte(ClusterLayout cluster, double tinyShare) => cluster.Nodes;

    /// <summary>
    /// Returns true if a node with this status is a voter that has all the state it ever acknowledged.
    /// </summary>
    public virtual bool Votes(IReadOnlyDictionary<string, string> status) => true;

    /// <summary>
    /// Returns true if a node with this status is fully serving, so that another node may be taken down.
    /// </summary>
    public virtual bool Serves(IReadOnlyDictionary<string, string> status) =>
        status.GetValueOrDefault("ready") == "1";

    /// <summary>Returns true if the given leader status lists the node as a voter.</summary>
    public virtual bool Counts(IReadOnlyDictionary<string, string> leading, int node) => true;

    /// <summary>Returns the member count in a node's status, or 0 if it is not reported.</summary>
    public virtual int MembersIn(IReadOnlyDictionary<string, string> status) => 0;

    /// <summary>
    /// The cluster's name with an indefinite article, for use in messages, such as <c>an ecc cluster</c>.
    /// </summary>
    public string Cluster => $"{("aeiou".Contains(Name[0]) ? "an" : "a")} {Name} cluster";

    /// <summary>Extracts the values of system-specific options from a node's status.</summary>
    public SystemSettings SettingsIn(IReadOnlyDictionary<string, string> status) =>
        Options.Aggregate(SystemSettings.None, (settings, option) =>
            settings.With(option, status.GetValueOrDefault(option.Key)));
}
