using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Slices;
using Testbed.Harness.Systems;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>
/// A resolved run: its <see cref="RunSpec"/> with defaults, in base units. <see cref="Flags"/> says what each option
/// means, and <see cref="RunResolver"/> checks what a user gave. It is read-only. Every value follows from the spec
/// and the context, so a run that was made from another by <see cref="With(RunSpec)"/> can be made again alone.
/// </summary>
internal sealed class RunOptions(RunSpec spec, RunContext context)
{
    public const int MaxGenerators = 100;

    public RunSpec Spec { get; } = spec;

    public RunContext Context { get; } = context;

    public ResolvedCluster Cluster { get; } = context.RunningCluster ?? ResolvedCluster.Of(spec);

    /// <summary>The command line; of a run that another command made, <see cref="Arguments"/>.</summary>
    public IReadOnlyList<string> Argv => Context.Argv ?? Arguments;

    /// <summary>The arguments that make the run again, whatever file or variable says then.</summary>
    public IReadOnlyList<string> Arguments =>
        Context.Argv is ["run", ..] argv && Spec.Places.Count == 0 ? argv : ["run", .. Spec.OfRun.Arguments];

    /// <summary>Environment variables that say options: the spec holds what they say.</summary>
    public IReadOnlyCollection<string> OptionVariables => Context.OptionVariables;

    /// <summary>What the user should know of how the options were read; one line each.</summary>
    public IReadOnlyList<string> Notes => Spec.Notes;

    // The cluster.

    public SystemDescription System => Cluster.System;

    /// <summary>Name of the system under test.</summary>
    public string Strategy => System.Name;

    public SystemSettings Settings => Cluster.Settings;

    public IReadOnlyDictionary<string, string> NamedSettings => Spec.Get(Flags.Setting);

    public int Nodes => Cluster.Nodes;

    public int DataElements => Cluster.DataElements;

    public Durability? Level => Cluster.Level;

    public ClusterKind Kind => Spec.Get(Flags.Cluster);

    /// <summary>What runs the nodes where <see cref="Kind"/> is Docker or Kubernetes.</summary>
    public IPlatform? Platform { get; } = context.Platforms(spec.Get(Flags.Cluster));

    public IReadOnlyList<string> AttachTo => Cluster.AttachTo;

    public int Founders => Cluster.Founders;

    public string? NodeBuild => Cluster.NodeBuild;

    /// <summary>
    /// Of a built-in store; null: the one next to the harness. Others: <see cref="System"/>.
    /// </summary>
    public string? NodeProgram => System.UsesBundledNode ? Spec.Get(Flags.NodeProgram) : null;

    /// <summary>0 lets the operating system choose.</summary>
    public int BasePort => Spec.Get(Flags.BasePort);

    public bool Tls => Spec.Get(Flags.Tls);

    public string? Certificates => Spec.Get(Flags.Certificates);

    public double? NodeCpus => Spec.Find(Flags.NodeCpus);

    public long? NodeMemoryBytes => Spec.Find(Flags.NodeMemory);

    public long? NodeDiskBytes => Spec.Find(Flags.NodeDisk);

    public string NodeAccess => Spec.Get(Flags.NodeAccess);

    public string? NodeImage => Spec.Get(Flags.NodeImage);

    public KubePlace Kube => new()
    {
        Context = Spec.Get(Flags.Context),
        Namespace = Spec.Get(Flags.Namespace),
        Image = Spec.Get(Flags.HarnessImage),
        MachineWaitNanos = Spec.Get(Flags.MachineWait),
    };

    // The load.

    public string Workload => Spec.Get(Flags.Workload);

    public IReadOnlyDictionary<string, string> Properties => Spec.Get(Flags.Properties);

    /// <summary>Null: see <see cref="WorkloadChoice"/>, as for <see cref="ValueBytes"/>.</summary>
    public long? Records => Spec.Find(Flags.Records);

    public int? ValueBytes => (int?)Spec.Find(Flags.ValueSize);

    /// <summary>Null: closed loop.</summary>
    public double? RatePerSecond => double.IsFinite(Spec.Get(Flags.Rate)) ? Spec.Get(Flags.Rate) : null;

    public string Arrival => Spec.Get(Flags.Arrival);

    public int Clients => Spec.Get(Flags.Clients);

    public int Connections => Spec.Get(Flags.Connections);

    public bool PinsClients => Spec.Get(Flags.PinClients);

    /// <summary>0: the load comes from the harness itself.</summary>
    public int Generators => Spec.Get(Flags.Generators);

    public long DurationNanos => Spec.Get(Flags.Duration);

    /// <summary>Operations after which the measured time ends early; null: it does not.</summary>
    public long? OperationCount => Spec.Find(RunLength.OperationCount);

    public long Precondition => Spec.Get(Flags.Precondition);

    public long WarmupNanos => Spec.Get(Flags.Warmup);

    public long QuietNanos => Context.QuietNanos;

    public long TimeoutNanos => Spec.Get(Flags.Timeout);

    public long MaxLagNanos => Spec.Get(Flags.MaxLag);

    public ulong Seed => Spec.Find(Flags.Seed) ?? Context.Seed;

    public bool SeedGiven => Spec.Has(Flags.Seed);

    // Faults.

    public FaultRequest Faults => new()
    {
        Kill = Spec.Get(Flags.Kill),
        KillRole = Spec.Get(Flags.KillRole),
        KillAtNanos = Spec.Find(Flags.KillAt),
        RestartAtNanos = Spec.Find(Flags.RestartAt),
        NoRestart = Spec.Get(Flags.NoRestart),
        Pause = Spec.Get(Flags.Pause),
        PauseAtNanos = Spec.Find(Flags.PauseAt),
        ResumeAtNanos = Spec.Find(Flags.ResumeAt),
        Faults = Spec.Get(Flags.Fault),
    };

    public bool AllowOutage => Spec.Get(Flags.AllowOutage);

    public string? UpgradeTo => Spec.Get(Flags.UpgradeTo);

    /// <summary>When the upgrade begins, from the start of the measured time; null: never.</summary>
    public long? UpgradeAtNanos => UpgradeTo is null ? null : DurationNanos / 6;

    /// <summary>Test-only: nodes that answer wrongly.</summary>
    public IReadOnlyList<int> LyingNodes => Spec.Get(Flags.LyingNode) switch
    {
        "all" => [.. Enumerable.Range(0, Nodes)],
        { } text when FaultText.TryTarget(text, out var target) && target.Kind == TargetKind.Node => [target.Index],
        _ => [],
    };

    /// <summary>Test-only: name of a bug planted in the nodes and the client.</summary>
    public string? Plant => Spec.Get(Flags.Plant);

    public IReadOnlyList<string> TestArguments => Context.TestArguments;

    // Results.

    public string ResultsRoot => Spec.Get(Flags.Results) ?? Context.ResultsRoot;

    public RoundKind Round => Context.Round;

    public SliceClock? Slices => Context.Slices;

    public IReadOnlyList<string> Labels => Spec.Get(Flags.Label);

    /// <summary>False leaves the page and the charts out.</summary>
    public bool Report => !Spec.Get(Flags.NoReport);

    public bool FailFast => Spec.Get(Flags.FailFast);

    public bool CleansUp => Spec.Get(Flags.CleanUp);

    public Func<string, MachineRoom> RoomOf => Context.RoomOf;

    public Promises Promises => Spec.Get(Flags.Promises) ?? System.Facts.Promises;

    public Thresholds Thresholds => new()
    {
        MaxReadP99Nanos = Spec.Find(Flags.MaxReadP99),
        MaxWriteP99Nanos = Spec.Find(Flags.MaxWriteP99),
        MinGoodput = Spec.Find(Flags.MinGoodput),
        Limits = Spec.Get(Flags.Threshold),
        LimitsFile = Spec.Get(Flags.ThresholdFiles) is [var file] ? file : null,
    };

    public bool Quiet => Spec.Get(Flags.Quiet);

    public bool Verbose => Spec.Get(Flags.Verbose);

    public SummaryForm Form => Spec.Get(Flags.Json) ? SummaryForm.Json
        : Spec.Get(Flags.Markdown) ? SummaryForm.Markdown : SummaryForm.Text;

    public string? JUnitPath => Spec.Get(Flags.JUnit);

    /// <summary>The cluster as the system needs to know it.</summary>
    public ClusterLayout Layout => new(Nodes, DataElements, Settings);

    /// <summary>Nodes that may be away while reads and writes go on.</summary>
    public int Tolerance => System.Tolerates(Layout);

    /// <summary>
    /// The store was there before the run, or may have been: of one that is reached by its client alone
    /// nobody knows.
    /// </summary>
    public bool MayHoldOthersKeys => Kind == ClusterKind.Attach || System.MaxNodes == 0;

    /// <summary>How messages name the cluster: <c>raft (5 nodes)</c>, <c>ecc (5,3)</c>.</summary>
    public string ClusterName => System.NameOf(Layout);

    public FaultLimits FaultLimits => new()
    {
        Strategy = Strategy,
        HasLeader = System.Facts.HasLeader,
        Described = FaultSupport.DescribedOf(this),
        WhyNot = kind => FaultSupport.WhyNot(kind, this),
        Nodes = Nodes,
        Tolerance = Tolerance,
        DurationNanos = DurationNanos,
        WarmupNanos = WarmupNanos,
        AllowOutage = AllowOutage,
        ClusterName = ClusterName,
    };

    /// <summary>For callers that read some options of a spec, and make no run.</summary>
    public static RunOptions Unchecked(RunSpec spec) => new(spec, RunContext.None);

    /// <summary>
    /// Resolves a changed spec in this run's context. Derived values stay in the spec, and the rules of
    /// <see cref="RunRules"/> are not applied again: they are for what a user gives.
    /// </summary>
    public RunOptions With(RunSpec changed) => new(changed, Context);

    public RunOptions With(RunContext changed) => new(Spec, changed);

    /// <summary>A seed that the user gave is replaced in the spec, so that the arguments name the new one.</summary>
    public RunOptions WithSeed(ulong seed) =>
        SeedGiven ? With(Spec.With(Flags.Seed, seed)) : With(Context with { Seed = seed });

    /// <summary>This run as a part of a series, kept in a directory that its arguments do not name.</summary>
    public RunOptions KeptIn(string directory) => With(Spec.Derive(Flags.Results, directory));

    /// <summary>This run without page and charts; its arguments stay as they are.</summary>
    public RunOptions WithoutReport() => With(Spec.Derive(Flags.NoReport, true));

    /// <summary>
    /// The schedule of faults for these options; throws <see cref="FaultPlanException"/> with one line that
    /// says why not.
    /// </summary>
    public FaultPlan CompilePlan() => FaultPlanCompiler.Compile(Faults, FaultLimits, Seed);

    /// <summary>What its cluster is started with; directories and certificates are the caller's.</summary>
    public ClusterOptions ForCluster(FaultPlan? plan = null) => new()
    {
        Strategy = Strategy,
        System = System,
        AttachTo = AttachTo,
        Nodes = Nodes,
        DataElements = DataElements,
        Settings = Settings,
        NamedSettings = NamedSettings,
        Durability = Level.GetValueOrDefault(),
        BasePort = BasePort,
        LyingNodes = LyingNodes,
        Plant = Plant,
        TestArguments = TestArguments,
        NodeProgram = NodeProgram,
        Seed = Seed,
        Faults = [.. (plan?.Faults ?? []).Select(fault => fault.Kind).Distinct()],
        Events = [.. (plan?.Faults ?? []).Select(fault => fault.Trigger?.Kind).OfType<EventKind>().Distinct()],
        NodeCpus = NodeCpus,
        NodeMemoryBytes = NodeMemoryBytes,
        NodeDiskBytes = NodeDiskBytes,
        NodeAccess = NodeAccess,
        NodeImage = NodeImage,
        Kube = Kube,
        Platform = Platform,
        LogDirectory = "",
        DataDirectory = "",
    };
}
