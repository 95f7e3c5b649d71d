using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs.Planning;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Slices;
using Testbed.Harness.Systems;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>
/// The immutable, resolved options of a run: its <see cref="RunSpec"/> with defaults applied, in base units.
/// <see cref="Flags"/> documents each option, and <see cref="RunResolver"/> validates user input. Every value is
/// derived from the spec and the context, so a run created by <see cref="With(RunSpec)"/> can be reproduced on its own.
/// </summary>
internal sealed class RunOptions(RunSpec spec, RunContext context)
{
    public const int MaxGenerators = 100;

    public RunSpec Spec { get; } = spec;

    public RunContext Context { get; } = context;

    public ResolvedCluster Cluster { get; } = context.RunningCluster ?? ResolvedCluster.Of(spec);

    /// <summary>The command line, or <see cref="Arguments"/> if another command started the run.</summary>
    public IReadOnlyList<string> Argv => Context.Argv ?? Arguments;

    /// <summary>
    /// The arguments that reproduce the run, independently of config files and environment variables.
    /// </summary>
    public IReadOnlyList<string> Arguments =>
        Context.Argv is ["run", ..] argv && Spec.Places.Count == 0 ? argv : ["run", .. Spec.OfRun.Arguments];

    /// <summary>
    /// The names of the environment variables that set options. Their values are already in the spec.
    /// </summary>
    public IReadOnlyCollection<string> OptionVariables => Context.OptionVariables;

    /// <summary>One-line notes for the user on how the options were interpreted.</summary>
    public IReadOnlyList<string> Notes => Spec.Notes;

    // The cluster.

    public SystemDescription System => Cluster.System;

    /// <summary>Name of the system under test.</summary>
    public string Strategy => System.Name;

    public SystemSettings Settings => Cluster.Settings;

    public IReadOnlyDictionary<string, string> NamedSettings =>
        Spec.Get(Flags.Setting).ToDictionary(each => each.Key, each => Systems.External.Passwords.Expand(each.Value));

    public IReadOnlyDictionary<string, string> ClientSettings => Spec.Get(Flags.ClientSetting);

    public int Nodes => Cluster.Nodes;

    public int DataElements => Cluster.DataElements;

    public Durability? Level => Cluster.Level;

    public ClusterKind Kind => Spec.Get(Flags.Cluster);

    /// <summary>The container platform, if <see cref="Kind"/> is Docker or Kubernetes.</summary>
    public IPlatform? Platform { get; } = context.Platforms(spec.Get(Flags.Cluster));

    public IReadOnlyList<string> AttachTo => Cluster.AttachTo;

    /// <summary>The running containers that the user named, or null.</summary>
    public ContainerChoice? Containers => Spec.Has(Flags.Compose) || Spec.Has(Flags.Containers)
        ? new(Spec.Get(Flags.Compose), Spec.Get(Flags.Containers)?.Split(',') ?? []) : null;

    /// <summary>True until the nodes are found among the containers. Until then, a fault plan is provisional.</summary>
    public bool AwaitsContainers => Containers is not null && Cluster.Containers is null;

    public int Founders => Cluster.Founders;

    public string? NodeBuild => Cluster.NodeBuild;

    /// <summary>
    /// The node program of a built-in store, or null for the bundled program. External stores keep their program in
    /// <see cref="System"/>.
    /// </summary>
    public string? NodeProgram => System.UsesBundledNode ? Spec.Get(Flags.NodeProgram) : null;

    /// <summary>The first port for the nodes, or 0 to let the operating system choose.</summary>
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
        NodeSelector = Spec.Get(Flags.NodeSelector),
        MachineWaitNanos = Spec.Get(Flags.MachineWait),
    };

    // The load.

    public string Workload => Spec.Get(Flags.Workload);

    public IReadOnlyDictionary<string, string> Properties => Spec.Get(Flags.Properties);

    /// <summary>
    /// The record count. If this or <see cref="ValueBytes"/> is null, <see cref="WorkloadChoice"/> picks the value.
    /// </summary>
    public long? Records => Spec.Find(Flags.Records);

    /// <summary>The name of the data set that the run uses, or null if it loads its own records.</summary>
    public string? DataSet => Spec.Get(Flags.DataSet);

    public int? ValueBytes => (int?)Spec.Find(Flags.ValueSize);

    public LoadShape Shape => LoadShape.Of(Spec.Get(Flags.Rate));

    public string Arrival => Spec.Get(Flags.Arrival);

    public int Clients => Spec.Get(Flags.Clients);

    public int Connections => Spec.Get(Flags.Connections);

    public bool PinsClients => Spec.Get(Flags.PinClients);

    /// <summary>The number of generator processes, or 0 if the harness generates the load itself.</summary>
    public int Generators => Spec.Get(Flags.Generators);

    public long DurationNanos => Spec.Get(Flags.Duration);

    public bool UntilInterrupted => Spec.Get(Flags.UntilInterrupted);

    /// <summary>The duration to plan for. A run that waits for Ctrl-C usually ends long before its limit.</summary>
    public long ExpectedNanos => UntilInterrupted ? Math.Min(DurationNanos, Flags.Duration.Default) : DurationNanos;

    /// <summary>The number of operations after which the measurement ends, or null for no limit.</summary>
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

    /// <summary>The limit of each wait for a successor or a recovery, or 0 if the schedule does not wait.</summary>
    public long FailoverWaitNanos => Faults.IsEmpty ? 0 : Spec.Get(Flags.FailoverWait);

    /// <summary>True if the whole schedule or one of its faults may wait, and so prolong the run.</summary>
    public bool WaitsForFailovers =>
        FailoverWaitNanos > 0 || (!Faults.IsEmpty && CompilePlan().Faults.Any(fault => fault.FailoverWaitNanos > 0));

    public bool AllowOutage => Spec.Get(Flags.AllowOutage);

    public string? UpgradeTo => Spec.Get(Flags.UpgradeTo);

    /// <summary>
    /// The start of the upgrade relative to the start of the measurement, or null without an upgrade.
    /// </summary>
    public long? UpgradeAtNanos => UpgradeTo is null ? null : DurationNanos / 6;

    /// <summary>Test-only: the nodes that deliberately return wrong values.</summary>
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

    /// <summary>True if the HTML report and the charts are written.</summary>
    public bool Report => !Spec.Get(Flags.NoReport);

    public bool FailFast => Spec.Get(Flags.FailFast);

    public bool CleansUp => Spec.Get(Flags.CleanUp);

    public bool AllowsEvictions => Spec.Get(Flags.AllowEvictions);

    public Func<string, MachineCapacity> RoomOf => Context.RoomOf;

    public Promises Promises =>
        Spec.Get(Flags.Promises) ?? ConfiguredPromises.Of(System.Facts.Promises, Cluster.Caveats);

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

    public ClusterLayout Layout => new(Nodes, DataElements, Settings);

    /// <summary>The number of nodes that can be down without blocking reads and writes.</summary>
    public int Tolerance => System.Tolerates(Layout);

    /// <summary>
    /// The number of nodes that faults may take down at once. Whether a user's containers fail over is for the run to
    /// find out, so it may always take down one.
    /// </summary>
    public int MaxDown => Containers is null ? Tolerance : Math.Max(1, Tolerance);

    /// <summary>
    /// True if the store may have existed before the run: it is attached, or its description has only a client.
    /// </summary>
    public bool MayHoldOthersKeys => Kind == ClusterKind.Attach || System.MaxNodes == 0;

    /// <summary>The cluster's name in messages, such as <c>raft (5 nodes)</c> or <c>ecc (5,3)</c>.</summary>
    public string ClusterName => System.NameOf(Layout);

    public FaultLimits FaultLimits => new()
    {
        Strategy = Strategy,
        HasLeader = System.Facts.HasLeader || AwaitsContainers,
        LeaderAdvice = System.File?.Path is null ? "" : ", or add a 'leader' probe to the store description",
        Described = FaultSupport.DescribedOf(this),
        WhyNot = kind => FaultSupport.WhyNot(kind, this),
        Nodes = AwaitsContainers ? NodeChoice.Max : Nodes,
        Tolerance = MaxDown,
        DurationNanos = DurationNanos,
        WarmupNanos = WarmupNanos,
        AllowOutage = AllowOutage || AwaitsContainers,
        ClusterName = ClusterName,
    };

    /// <summary>Wraps a spec without validation, for callers that only read options and do not start a run.</summary>
    public static RunOptions Unchecked(RunSpec spec) => new(spec, RunContext.None);

    /// <summary>
    /// Resolves a modified spec in this run's context. Derived values stay in the spec. <see cref="RunRules"/> is not
    /// applied again, since it validates only user input.
    /// </summary>
    public RunOptions With(RunSpec changed) => new(changed, Context);

    public RunOptions With(RunContext changed) => new(Spec, changed);

    /// <summary>
    /// Changes the seed. An explicit seed is replaced in the spec, so that the arguments show the new value.
    /// </summary>
    public RunOptions WithSeed(ulong seed) =>
        SeedGiven ? With(Spec.With(Flags.Seed, seed)) : With(Context with { Seed = seed });

    /// <summary>Redirects the results to the directory of a series, without changing the run's arguments.</summary>
    public RunOptions KeptIn(string directory) => With(Spec.Derive(Flags.Results, directory));

    /// <summary>Disables the HTML report and the charts, without changing the run's arguments.</summary>
    public RunOptions WithoutReport() => With(Spec.Derive(Flags.NoReport, true));

    /// <summary>
    /// Compiles the fault schedule. Throws a one-line <see cref="FaultPlanException"/> if it is invalid.
    /// </summary>
    public FaultPlan CompilePlan() => FaultPlanCompiler.Compile(Faults, FaultLimits, Seed);

    /// <summary>
    /// Returns the options for starting the cluster. The caller must set the directories and certificates.
    /// </summary>
    public ClusterOptions ForCluster(FaultPlan? plan = null) => new()
    {
        Strategy = Strategy,
        System = System,
        AttachTo = AttachTo,
        Containers = Cluster.Containers,
        UserContainers = Context.UserContainers,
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
