using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Systems;
using Testbed.Reports;

namespace Testbed.Harness.Runs;

/// <summary>
/// Everything one run needs, resolved, validated, in base units; printed whole into the manifest.
/// </summary>
public sealed record RunOptions
{
    /// <summary>Arguments as typed, for the manifest.</summary>
    public IReadOnlyList<string> Argv { get; init; } = [];

    /// <summary>The arguments that make the run again, whatever file or variable says then.</summary>
    public IReadOnlyList<string> Arguments { get => field ?? Argv; init; }

    /// <summary>Where options were said that did not stand on the command line.</summary>
    public OptionPlaces Places { get; init; } = OptionPlaces.None;

    /// <summary>Name of the system under test, see <see cref="KnownSystems"/>.</summary>
    public string Strategy { get; init; } = KnownSystems.Usual.Name;

    /// <summary>What was said for the options that the system has of its own.</summary>
    public SystemSettings Settings { get; init; } = SystemSettings.None;

    /// <summary>A shipped workload (<c>a</c> .. <c>f</c>) or the path of a property file.</summary>
    public string Workload { get; init; } = "b";

    /// <summary>The <c>-p name=value</c> pairs; the last one of a name counts.</summary>
    public IReadOnlyDictionary<string, string> Properties { get; init; } = new Dictionary<string, string>();

    /// <summary>Number of nodes n.</summary>
    public int Nodes { get; init; } = 5;

    /// <summary>Data elements k of the ECC strategy.</summary>
    public int DataElements { get; init; } = 3;

    /// <summary><c>memory</c>, <c>os</c> or <c>fsync</c>.</summary>
    public string Durability { get; init; } = "memory";

    /// <summary>
    /// Offered operations per second of the open loop; null: closed loop (<c>--rate max</c>).
    /// </summary>
    public double? RatePerSecond { get; init; } = 2000;

    /// <summary>Arrivals of the open loop: <c>poisson</c> or <c>constant</c>.</summary>
    public string Arrival { get; init; } = "poisson";

    /// <summary>Logical clients.</summary>
    public int Clients { get; init; } = 64;

    /// <summary>Clients of the store in each process that makes load; they share its operations.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>Most generators of a run.</summary>
    public const int MostGenerators = 100;

    /// <summary>Processes that share the load; 0: it comes from the harness itself.</summary>
    public int Generators { get; init; }

    /// <summary>Measured time.</summary>
    public long DurationNanos { get; init; } = 30_000_000_000;

    /// <summary>Operations after which the measured time ends early; null: it does not.</summary>
    public long? OperationCount { get; init; }

    /// <summary>What the user should know of how the options were read; one line each.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Time before it that is not measured.</summary>
    public long WarmupNanos { get; init; } = 5_000_000_000;

    /// <summary>
    /// How long the cluster is left alone behind the measured time, before every key is read once more.
    /// </summary>
    public long QuietNanos { get; init; } = 1_000_000_000;

    /// <summary>
    /// Records loaded; null: <c>-p recordcount</c> or the property file's when given by path, else
    /// <see cref="DefaultRecords"/>.
    /// </summary>
    public long? Records { get; init; }

    /// <summary>
    /// Bytes of a value; null: what field count and length of the workload give, else
    /// <see cref="DefaultValueBytes"/>.
    /// </summary>
    public int? ValueBytes { get; init; }

    /// <summary>
    /// Offered rate of workloads with scans when nothing else says: a scan touches some 50 records, so this
    /// is a heavier load than the 2,000 operations per second of the others.
    /// </summary>
    public const double DefaultScanRate = 200;

    /// <summary>
    /// The same where operations go through the API server of a Kubernetes: at 2,000 a second half of them
    /// were not answered in time on a small one.
    /// </summary>
    public const double DefaultApiServerRate = 200;

    /// <summary>
    /// <c>process</c>, <c>docker</c> or <c>kubernetes</c>: started for the run; <c>attach</c>: one that runs
    /// already.
    /// </summary>
    public string Cluster { get; init; } = "process";

    /// <summary>host:port of the nodes to attach to, in node order; empty otherwise.</summary>
    public IReadOnlyList<string> AttachTo { get; init; } = [];

    /// <summary>Nodes, clients and harness speak TLS, with a certificate made for the run.</summary>
    public bool Tls { get; init; }

    /// <summary>Folder with the certificate of the cluster to attach to; null: no TLS.</summary>
    public string? Certificates { get; init; }

    /// <summary>How many nodes founded the cluster to attach to, as they say; 0: all.</summary>
    public int Founders { get; init; }

    /// <summary>What the user said of the cluster to attach to; its nodes must agree.</summary>
    public TypedCluster Typed { get; init; } = new();

    /// <summary>Build of the node program as the nodes say it; null: known from the program itself.</summary>
    public string? NodeBuild { get; init; }

    /// <summary>CPUs of a container; null: no limit.</summary>
    public double? NodeCpus { get; init; }

    /// <summary>Memory of a container; null: no limit.</summary>
    public long? NodeMemoryBytes { get; init; }

    /// <summary>Size of the data volumes when a disk is to be filled and nothing else was said.</summary>
    public const long DefaultDiskToFillBytes = 128L << 20;

    /// <summary>Size of a container's data volume; null: no limit.</summary>
    public long? NodeDiskBytes { get; init; }

    /// <summary>How containers are reached: <c>auto</c>, <c>direct</c> or <c>published</c>.</summary>
    public string NodeAccess { get; init; } = "auto";

    /// <summary>Image to run instead of one built from the node program; null: built.</summary>
    public string? NodeImage { get; init; }

    /// <summary>What runs the nodes where <see cref="Cluster"/> is Docker or Kubernetes.</summary>
    public IPlatform? Platform { get; init; }

    /// <summary>Where on Kubernetes the nodes shall run.</summary>
    public KubePlace Kube { get; init; } = new();

    /// <summary>True where operations reach the nodes through the API server of a Kubernetes.</summary>
    internal bool GoesThroughApiServer =>
        Cluster == "kubernetes" && Generators == 0 && !KubePlace.IsDirect(NodeAccess);

    /// <summary>True where nodes run in containers, which can be limited.</summary>
    internal bool IsContained => Cluster is "docker" or "kubernetes";

    /// <summary>Path of the node program; null: the one built beside the harness.</summary>
    public string? NodeProgram { get; init; }

    /// <summary>
    /// Path of another build of the node program, with which the nodes are restarted under load; null: they
    /// are not.
    /// </summary>
    public string? UpgradeTo { get; init; }

    /// <summary>When that begins, from the start of the measured time; null: never.</summary>
    public long? UpgradeAtNanos => UpgradeTo is null ? null : DurationNanos / 6;

    /// <summary>Records when nothing else says.</summary>
    public const long DefaultRecords = 10_000;

    /// <summary>Bytes of a value when nothing else says.</summary>
    public const int DefaultValueBytes = 1024;

    /// <summary>Time after which an operation is given up.</summary>
    public long TimeoutNanos { get; init; } = 1_000_000_000;

    /// <summary>Seed of everything drawn.</summary>
    public ulong Seed { get; init; }

    /// <summary>False when the seed was drawn because none was given.</summary>
    public bool SeedGiven { get; init; }

    /// <summary>The faults asked for.</summary>
    public FaultRequest Faults { get; init; } = FaultRequest.None;

    /// <summary>Permits faults beyond what the cluster tolerates.</summary>
    public bool AllowOutage { get; init; }

    /// <summary>Folder that holds the runs.</summary>
    public string ResultsRoot { get; init; } = "";

    /// <summary>Free texts that are kept in the manifest, to find the run again.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>False leaves the report (HTML, PNG) out.</summary>
    public bool Report { get; init; } = true;

    /// <summary>
    /// Schedule lag p99 above which the load came late and the run is void. Lag is part of every latency;
    /// the default is half of the 100 ms windows that reports resolve, so that an operation stays in its
    /// window or the next.
    /// </summary>
    public long MaxLagNanos { get; init; } = 50_000_000;

    /// <summary>Stops at the first violation of linearizability instead of finding it in the end.</summary>
    public bool FailFast { get; init; }

    /// <summary>No status while running, and one line in the end.</summary>
    public bool Quiet { get; init; }

    /// <summary>All that is done is said as it is.</summary>
    public bool Verbose { get; init; }

    /// <summary>First port of the cluster; 0 lets the operating system choose.</summary>
    public int BasePort { get; init; }

    /// <summary>Limits that decide between exit code 0 and 1.</summary>
    public Thresholds Thresholds { get; init; } = new();

    /// <summary>How the summary is printed.</summary>
    public SummaryForm Form { get; init; }

    /// <summary>Where a test report of the run goes; null: there is none.</summary>
    public string? JUnitPath { get; init; }

    /// <summary>Test-only: nodes that answer wrongly.</summary>
    public IReadOnlyList<int> LyingNodes { get; init; } = [];

    /// <summary>Test-only: name of a bug planted in the nodes and the client; null: none.</summary>
    public string? Plant { get; init; }

    /// <summary>The description, as where a file gives it; null: the one known by the name.</summary>
    internal SystemDescription? Described { get; init; }

    /// <summary>Test-only: further arguments of the nodes.</summary>
    public IReadOnlyList<string> TestArguments { get; init; } = [];

    /// <summary>The system under test.</summary>
    internal SystemDescription System =>
        Described is { } own && own.Name == Strategy ? own : KnownSystems.Of(Strategy);

    /// <summary>The cluster as the system needs to know it.</summary>
    internal ClusterLayout Layout => new(Nodes, DataElements, Settings);

    /// <summary>Nodes that may be away while reads and writes go on.</summary>
    public int Tolerance => System.Tolerates(Layout);

    /// <summary>
    /// The store was there before the run, or may have been: of one that is reached by its client alone
    /// nobody knows.
    /// </summary>
    internal bool MayHoldOthersKeys => Cluster == "attach" || System.MostNodes == 0;

    /// <summary>How messages name the cluster: <c>raft (5 nodes)</c>, <c>ecc (5,3)</c>.</summary>
    public string ClusterName => System.NameOf(Layout);

    /// <summary>What the fault plan has to fit.</summary>
    public FaultLimits FaultLimits => new()
    {
        Strategy = Strategy,
        HasLeader = System.Facts.HasLeader,
        ChangesMembers = System.ChangesMembers,
        Durability = Durability,
        Nodes = Nodes,
        Tolerance = Tolerance,
        DurationNanos = DurationNanos,
        WarmupNanos = WarmupNanos,
        AllowOutage = AllowOutage,
        Cluster = ClusterKinds.Parse(Cluster),
        ClusterName = ClusterName,
    };

    /// <summary>
    /// The schedule of faults for these options; throws <see cref="FaultPlanException"/> with one line that
    /// says why not.
    /// </summary>
    public FaultPlan CompilePlan() => FaultPlanCompiler.Compile(Faults, FaultLimits, Seed);
}

/// <summary>Limits a run must keep; null is no limit. A missed one makes the exit code 1.</summary>
public sealed record Thresholds
{
    /// <summary>Highest p99 latency of reads over the measured time.</summary>
    public long? MaxReadP99Nanos { get; init; }

    /// <summary>Highest p99 latency of writes over the measured time.</summary>
    public long? MaxWriteP99Nanos { get; init; }

    /// <summary>Lowest goodput (ok per second) over the measured time.</summary>
    public double? MinGoodput { get; init; }

    /// <summary>Limits that were given as expressions.</summary>
    public IReadOnlyList<Limit> Limits { get; init; } = [];

    /// <summary>The file that some of them came from; null: none.</summary>
    public string? LimitsFile { get; init; }

    /// <summary>True when nothing is limited.</summary>
    public bool IsEmpty => All.Count == 0;

    /// <summary>
    /// All limits; the three above are short for expressions, but kept where there are no such operations.
    /// </summary>
    public IReadOnlyList<Limit> All =>
    [
        .. Short("reads.p99", "<=", MaxReadP99Nanos / 1e3, MaxReadP99Nanos),
        .. Short("writes.p99", "<=", MaxWriteP99Nanos / 1e3, MaxWriteP99Nanos),
        .. Short("goodput", ">=", MinGoodput, null),
        .. Limits,
    ];

    private static IEnumerable<Limit> Short(string figure, string comparison, double? bound, long? nanos)
    {
        if (bound is not { } value)
        {
            return [];
        }

        var shown = nanos is { } time
            ? DurationText.Format(time) : value.ToString(CultureInfo.InvariantCulture);
        return [Limit.Of(figure, comparison, value, shown) with { MayLack = true }];
    }
}

/// <summary>Words about a cluster that is attached to; null: not said.</summary>
public sealed record TypedCluster
{
    /// <summary>Name of the system.</summary>
    public string? Strategy { get; init; }

    /// <summary>Number of nodes n.</summary>
    public int? Nodes { get; init; }

    /// <summary>Data elements k.</summary>
    public int? DataElements { get; init; }

    /// <summary><c>memory</c>, <c>os</c> or <c>fsync</c>.</summary>
    public string? Durability { get; init; }
}
