using Testbed.Client;
using Testbed.Harness.Systems.External;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Simulator;

namespace Testbed.Harness.Systems;

/// <summary>
/// A store that can be put under test, as it describes itself. Command line, clusters, runs, manifest and
/// comparison ask here what holds for it, and never its name. What a description leaves out is the plainest
/// there is: copies on every node, fixed members, no options.
/// </summary>
internal abstract class SystemDescription
{
    /// <summary>How commands, files and directories name it.</summary>
    public abstract string Name { get; }

    /// <summary>The file that describes it; null: it comes with this program.</summary>
    public virtual string? SourceFile => null;

    /// <summary>
    /// Its description as a run stores it, without secrets; null: it is part of this program.
    /// </summary>
    public virtual string? SourceText => null;

    /// <summary><see cref="Redact"/> has something to take out.</summary>
    public virtual bool HasSecrets => false;

    /// <summary>
    /// Its client is code of this process: load generators in other processes cannot have it.
    /// </summary>
    public virtual bool HasInProcessClient => false;

    /// <summary>What it is, in a few words for the help.</summary>
    public abstract string Kind { get; }

    /// <summary>What reports need to know of it; kept in the manifest of each run.</summary>
    public abstract SystemFacts Facts { get; }

    public virtual IReadOnlyList<SystemOption> Options => [];

    public virtual IReadOnlyList<Durability> DurabilityLevels => Enum.GetValues<Durability>();

    /// <summary>The level where none is named.</summary>
    public Durability DefaultDurability =>
        DurabilityLevels.Contains(Durability.Memory) ? Durability.Memory : DurabilityLevels[0];

    /// <summary>Maximum nodes of a cluster; 0: there are none to be started.</summary>
    public virtual int MaxNodes => 32;

    public virtual int MinNodes => 1;

    public virtual int DefaultNodes => 5;

    /// <summary>Whom nodes run as where they would run as root; null: it does not matter.</summary>
    public virtual string? User => null;

    /// <summary>For a node that hangs, on the slowest machine. One that ends is reported at once.</summary>
    public virtual TimeSpan StartTimeout => TimeSpan.FromSeconds(30);

    /// <summary>A node is one program, and needs no files of its own: it can run in a Pod.</summary>
    public virtual bool IsOneProgram => true;

    /// <summary>Its only node takes requests on standard input, so it must be a child of the harness.</summary>
    public virtual bool IsEmbedded => false;

    /// <summary>Clients are of no use without nodes.</summary>
    public virtual bool NeedsNodes => true;

    /// <summary>Clients can ask for records in the order of their keys.</summary>
    public virtual bool CanScan => true;

    public virtual bool CanCompareAndSet => true;

    public virtual bool CanDelete => true;

    /// <summary>Its client can send transactions over several keys.</summary>
    public virtual bool CanTransact => false;

    /// <summary>Its client is set to let replicas answer reads.</summary>
    public virtual bool ReadsReplicas => false;

    /// <summary>Each node can be asked what it holds, so that replicas can be compared.</summary>
    public virtual bool ReadsSingleNodes => false;

    /// <summary>False: nodes dial each other directly, unless their connections are redirected.</summary>
    public virtual bool PeersUseProxy => true;

    /// <summary>Nodes can be added and removed, and told to lead.</summary>
    public virtual bool ChangesMembers => false;

    /// <summary>A node that was wiped finds its way back by itself, whatever else goes on.</summary>
    public virtual bool CanRejoin => false;

    /// <summary>Nodes inject disk and clock faults into themselves when they are told to.</summary>
    public virtual bool HasInProcessFaults => false;

    /// <summary>Nodes answer the status RPC: strategy, durability, build, wire version, members.</summary>
    public virtual bool HasStatusApi => false;

    /// <summary>Nodes report what they store and send, and which keys they hold.</summary>
    public virtual bool HasStorageMetrics => false;

    /// <summary>Nodes and clients take the certificates that the harness makes for <c>--tls</c>.</summary>
    public virtual bool HasManagedTls => false;

    /// <summary>
    /// Nodes run <c>testbed-node</c>, which comes with the harness: its image and its builds are known.
    /// </summary>
    public bool UsesBundledNode => Program is null;

    /// <summary>Nodes of a cluster that is LOST can be told to begin anew.</summary>
    public virtual bool CanReset => false;

    /// <summary>What the simulator knows it as; null: it cannot be simulated.</summary>
    public virtual SimulatedStrategy? Simulated => null;

    /// <summary>The program of its nodes, found on the PATH; null: <c>testbed-node</c>.</summary>
    public abstract string? Program { get; }

    /// <summary>What has to be installed first, in one line; null: nothing.</summary>
    public virtual string? Missing => null;

    /// <summary>Image of its nodes for containers; null: it is made from the program.</summary>
    public virtual string? Image => null;

    /// <summary>A text without the secrets of its description, for all that is shown or stored.</summary>
    public virtual string Redact(string text) => text;

    /// <summary>Stores <see cref="SourceText"/>, readable by no more people than the original.</summary>
    public void SaveSource(string path)
    {
        if (SourceText is not { } text)
        {
            return;
        }

        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows() && File.Exists(SourceFile))
        {
            options.UnixCreateMode = File.GetUnixFileMode(SourceFile);
        }

        using var copy = new StreamWriter(path, options);
        copy.Write(text);
    }

    /// <summary>Takes the secrets out of the logs in a directory. Returns warnings for the summary.</summary>
    public virtual IReadOnlyList<string> RedactLogs(string directory) => [];

    /// <summary>What its program says about its version, in one line; null where it is not asked.</summary>
    public virtual Task<string?> VersionAsync(CancellationToken cancel) => Task.FromResult<string?>(null);

    /// <summary>What the running nodes say they are, and this system under that name; null: they do not say.</summary>
    /// <param name="printed">What their program printed as its version, for nodes that answer no probe.</param>
    public virtual Task<(SystemDescription System, string Version)?> IdentifyAsync(
        IReadOnlyList<string> addresses, string? printed, CancellationToken cancel) =>
        Task.FromResult<(SystemDescription, string)?>(null);

    /// <summary>The same store with another program for its nodes; the built-in ones are told theirs.</summary>
    public virtual SystemDescription WithProgram(string? other) => this;

    public abstract IEnumerable<string> Arguments(NodeStart node);

    public virtual NodeRecipe RecipeOf(NodeStart node) => new();

    /// <summary>A node first starts once those of lower stages are ready.</summary>
    public virtual int StageOf(int node, int nodes) => 0;

    /// <summary>Names of the ports that each node needs besides the one for clients.</summary>
    public virtual IReadOnlyList<string> MorePorts => [];

    /// <summary>Names of the ports that nodes dial at each other; first the one of <c>{reach}</c>.</summary>
    public virtual IReadOnlyList<string> ReachedPorts => [];

    /// <summary>How nodes that run already get faults, by the names of these.</summary>
    public virtual IReadOnlyDictionary<string, FaultSection> FaultCommands => new Dictionary<string, FaultSection>();

    /// <summary>What <c>--setting</c> can give, and a hunt varies.</summary>
    public virtual IReadOnlyDictionary<string, SettingSection> NamedSettings =>
        new Dictionary<string, SettingSection>();

    /// <summary>The requests of each action that a node can be asked for.</summary>
    public virtual IReadOnlyDictionary<string, IReadOnlyList<ActionStep>> Actions =>
        new Dictionary<string, IReadOnlyList<ActionStep>>();

    /// <summary>Paths of the programs that an image made of <see cref="Program"/> needs besides.</summary>
    public virtual IEnumerable<string> Tools => [];

    /// <summary>Once all nodes have started: forms the cluster, for example. Null, or why it failed.</summary>
    public virtual Task<string?> SetUpAsync(IReadOnlyList<NodePlace> places, CancellationToken cancel) =>
        Task.FromResult<string?>(null);

    /// <param name="places">Where external nodes listen; built-in ones need none.</param>
    /// <param name="certificates">Directory with the cluster's certificate; null: no TLS.</param>
    public abstract INodeProbe CreateProbe(IReadOnlyList<NodePlace> places, string? certificates = null);

    /// <param name="further">Addresses of all nodes at each of <see cref="MorePorts"/>.</param>
    public abstract IKvClient Connect(
        KvClientOptions options, SystemSettings settings,
        IReadOnlyDictionary<string, IReadOnlyList<string>>? further = null);

    /// <summary>Nodes that may lose all they hold at the same time, and no data are lost.</summary>
    public virtual int Survives(int nodes, int dataElements) => (nodes - 1) / 2;

    /// <summary>Nodes that may be away while reads and writes go on.</summary>
    public virtual int Tolerates(ClusterLayout cluster) => Survives(cluster.Nodes, cluster.DataElements);

    /// <summary>How messages name a cluster: <c>raft (5 nodes)</c>.</summary>
    public virtual string NameOf(ClusterLayout cluster) => cluster.Nodes == 0 ? Name + " (no nodes started)"
        : $"{Name} ({Units.Count(cluster.Nodes, "node")})";

    /// <summary>Bytes that a healthy cluster stores per byte of its values.</summary>
    /// <param name="tinyShare">
    /// Share of the bytes that are in values of up to <see cref="KvClientOptions.WholeValueBytes"/>.
    /// </param>
    public virtual double StoredPerByte(ClusterLayout cluster, double tinyShare) => cluster.Nodes;

    /// <summary>True when a node that says this votes with all it ever promised.</summary>
    public virtual bool Votes(IReadOnlyDictionary<string, string> status) => true;

    /// <summary>True when a node that says this does its part, so that another one may be away.</summary>
    public virtual bool Serves(IReadOnlyDictionary<string, string> status) =>
        status.GetValueOrDefault("ready") == "1";

    /// <summary>True when whoever leads, and says this, counts on the vote of a node.</summary>
    public virtual bool Counts(IReadOnlyDictionary<string, string> leading, int node) => true;

    /// <summary>How many members a node counts; 0: it does not say.</summary>
    public virtual int MembersIn(IReadOnlyDictionary<string, string> status) => 0;

    /// <summary>A cluster of it in a sentence: <c>an ecc cluster</c>.</summary>
    public string Cluster => $"{("aeiou".Contains(Name[0]) ? "an" : "a")} {Name} cluster";

    /// <summary>What a node says for the options of its system.</summary>
    public SystemSettings SettingsIn(IReadOnlyDictionary<string, string> status) =>
        Options.Aggregate(SystemSettings.None, (settings, option) =>
            settings.With(option, status.GetValueOrDefault(option.Key)));
}
