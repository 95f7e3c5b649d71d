using Testbed.Client;
using Testbed.Clients;
using Testbed.Evaluation;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Stores;

/// <summary>
/// Describes a store that can be tested. The command line, clusters, runs, manifests and comparisons query its
/// parts and never branch on its name. The defaults describe the simplest store: full replication and no options.
/// </summary>
internal abstract class SystemDescription
{
    /// <summary>The store's name in commands, files and directories.</summary>
    public abstract string Name { get; }

    public abstract NodeLauncher Launcher { get; }

    public abstract SystemClient Client { get; }

    /// <summary>The abilities of <c>testbed-node</c>, or null if the store's nodes run another program.</summary>
    public virtual BuiltInNode? BuiltIn => null;

    /// <summary>The store description with its secrets, or null for a built-in store.</summary>
    public virtual SystemFile? File => null;

    public SystemSource Source => new(File);

    /// <summary>The commands that inject faults into attached nodes, by fault name.</summary>
    public IReadOnlyDictionary<string, FaultSection> FaultCommands => File?.FaultCommands ?? [];

    /// <summary>
    /// The measured round trip to attached nodes. A probe may need a login, so this lengthens its time.
    /// </summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>
    /// Removes the store description's secrets from text. Apply this to everything that is displayed or saved.
    /// </summary>
    public string Redact(string text) => File?.Secrets.Redactor.Redact(text) ?? text;

    public virtual SystemDescription WithRoundTrip(TimeSpan roundTrip) => this;

    public virtual SystemDescription In(TimeProvider time, IServerAccess? servers) => this;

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

    /// <summary>How long a node may take to report its role or readiness during a run.</summary>
    public virtual TimeSpan StatusTimeout => TimeSpan.FromMilliseconds(250);

    /// <summary>The default rate of <c>harness run</c> for a slow store, or null for the usual default.</summary>
    public virtual int? DefaultRate => null;

    /// <summary>The longest time that the store may take to replace its leader, or null if it declares none.</summary>
    public virtual long? MaxFailoverNanos => null;

    /// <summary>True if there is a way to take a node back after it has lost its data.</summary>
    public virtual bool CanReadmit => true;

    /// <summary>The names of the store's own actions, such as a compaction.</summary>
    public virtual IEnumerable<string> Actions => [];

    /// <summary>
    /// Queries the running nodes for their product name and version. Returns the version and a copy of this store
    /// description with the reported name, or null if the store cannot be identified.
    /// </summary>
    /// <param name="printed">The program's version output, used if the nodes do not respond to the probe.</param>
    public virtual Task<(SystemDescription System, string Version)?> IdentifyAsync(
        IReadOnlyList<string> addresses, string? printed, CancellationToken cancel) =>
        Task.FromResult<(SystemDescription, string)?>(null);

    /// <summary>
    /// Returns a copy for a different node program, which uses the client that was built with it, if there is one.
    /// </summary>
    public virtual SystemDescription WithProgram(string? other) => this;

    /// <summary>The node program whose build also gives the client, or null if the client is the usual one.</summary>
    public virtual string? ProgramWithClient => null;

    /// <summary>Returns a copy whose client translates the addresses that the servers announce.</summary>
    public virtual SystemDescription Reaching(Func<string, string> announced) => this;

    /// <summary>Returns a copy whose client and probes use these settings in place of the description's.</summary>
    public virtual SystemDescription WithClient(IReadOnlyDictionary<string, string> settings) => this;

    /// <inheritdoc cref="Logins.AddTo"/>
    public virtual SystemDescription WithLogin(string? directory = null) => this;

    /// <summary>Returns a copy that pulls and runs this image, or null if the store has no published images.</summary>
    public virtual SystemDescription? WithImage(string image) => null;

    /// <summary>Returns a copy with a leader probe, if the servers can say that they accept writes.</summary>
    public virtual SystemDescription WithRoles() => this;

    /// <summary>Returns a copy with the shards and roles of running nodes, which a description cannot know.</summary>
    public virtual SystemDescription WithWriters(WriterLayout writers, IReadOnlyList<string> addresses) => this;

    /// <summary>Returns true if these addresses suffice to ask for roles. NATS needs a further port.</summary>
    public virtual bool CanAskRoles(IReadOnlyList<string> addresses) => Facts.HasLeader;

    /// <summary>True if a primary is known to need no other node for a write, unless it is told to wait.</summary>
    public virtual bool CommitsAlone => false;

    /// <summary>Runs one of the <see cref="Actions"/> on a node, and says what happened.</summary>
    public virtual Task<(bool IsDone, string Text)> ActAsync(
        string action, IReadOnlyList<NodePlace> places, int node, TimeProvider time, CancellationToken cancel) =>
        Task.FromResult((false, $"{Name} has no such action"));

    /// <summary>Returns the given timeout, or <see cref="StatusTimeout"/> if that is longer.</summary>
    public TimeSpan StatusTimeoutOrAtLeast(TimeSpan timeout) => StatusTimeout > timeout ? StatusTimeout : timeout;

    /// <param name="places">The addresses of external nodes. Built-in stores ignore them.</param>
    /// <param name="certificates">The directory with the cluster's certificate, or null to disable TLS.</param>
    public abstract INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null);

    /// <summary>Returns how many nodes can be wiped at the same time without data loss.</summary>
    public virtual int Survives(int nodes, int dataElements) => (nodes - 1) / 2;

    /// <summary>Returns how many nodes can be down while reads and writes continue.</summary>
    public virtual int Tolerates(ClusterLayout cluster) => Survives(cluster.Nodes, cluster.DataElements);

    /// <summary>Returns true if the roles of these nodes let the store work without them.</summary>
    public virtual bool RolesSurvive(IReadOnlyCollection<int> lost, int nodes) => false;

    /// <summary>Returns a cluster's name for messages, such as <c>raft (5 nodes)</c>.</summary>
    public virtual string NameOf(ClusterLayout cluster) => cluster.Nodes == 0 ? Name + " (no nodes started)"
        : $"{Name} ({Units.Count(cluster.Nodes, "node")})";

    /// <summary>Returns the storage amplification of a healthy cluster: bytes stored per byte of value data.</summary>
    /// <param name="tinyShare">The fraction of all value bytes that belong to values no larger than
    /// <see cref="KvClientOptions.WholeValueBytes"/>.</param>
    public virtual double StoredPerByte(ClusterLayout cluster, double tinyShare) => cluster.Nodes;

    /// <summary>
    /// The cluster's name with an indefinite article, for use in messages, such as <c>an ecc cluster</c>.
    /// </summary>
    public string Cluster => $"{("aeiou".Contains(Name[0]) ? "an" : "a")} {Name} cluster";

    /// <summary>Extracts the values of system-specific options from a node's status.</summary>
    public SystemSettings SettingsIn(IReadOnlyDictionary<string, string> status) =>
        Options.Aggregate(SystemSettings.None, (settings, option) =>
            settings.With(option, status.GetValueOrDefault(option.Key)));
}
