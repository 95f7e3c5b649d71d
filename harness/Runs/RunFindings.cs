using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Load;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Runs.Measurements;
using Testbed.Harness.Runs.Verdicts;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Runs;

/// <summary>
/// The observations collected during a run. If the run ends early, the values of later phases are missing.
/// </summary>
internal sealed record RunFindings
{
    /// <summary>
    /// The problems detected during the run that affect its verdict. <see cref="RunVerdict"/> adds more after the run.
    /// </summary>
    public IReadOnlyList<Cause> Causes { get; init; } = [];

    /// <summary>Informational messages collected during the run, to be shown in the summary.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The error that left the run's files incomplete, or null if there was none.</summary>
    public string? DiskProblem { get; init; }

    /// <summary>True if the user interrupted the run with Ctrl-C.</summary>
    public bool Interrupted { get; init; }

    /// <summary>True if the load was stopped early because the run was certain to be VOID.</summary>
    public bool WasGivenUp { get; init; }

    /// <summary>The start time of the measurement, or null if it never started.</summary>
    public long? MeasuredFromNanos { get; init; }

    public Footprint? Footprint { get; init; }

    public LoadMetrics? Loaded { get; init; }

    public RunMetrics? Metrics { get; init; }

    /// <summary>The violation that made <c>--fail-fast</c> stop the run, or null.</summary>
    public StreamingViolation? StoppedBy { get; init; }

    /// <summary>The history, or null if it could not be read.</summary>
    public History? History { get; init; }

    public HistoryCheck? Check { get; init; }

    /// <summary>
    /// True if a guarantee was violated before any fault that is allowed to lose data at the run's durability level.
    /// </summary>
    public bool WrongBeforeLoss { get; init; }

    /// <summary>The report of the final read of all keys, or null if the run ended before it.</summary>
    public LoadReport? FinalRead { get; init; }

    /// <summary>A clause that says why the load's address no longer leads to the primary, or null.</summary>
    public string? StuckEntrance { get; init; }

    public ReplicaComparison? Replicas { get; init; }

    /// <summary>The node sample taken before loading. An attached cluster may already hold data.</summary>
    public IReadOnlyList<NodeRow> SampleBefore { get; init; } = [];

    /// <summary>The node sample taken after the final read.</summary>
    public IReadOnlyList<NodeRow> FinalSample { get; init; } = [];

    /// <summary>True if the nodes ran a garbage collection before both samples.</summary>
    public bool GarbageCollected { get; init; }

    /// <summary>The network traffic of the phases that use a single operation type.</summary>
    public IReadOnlyList<TrafficMetrics> Traffic { get; init; } = [];

    /// <summary>Informational messages about where the cluster's nodes ran.</summary>
    public IReadOnlyList<string> ClusterNotes { get; init; } = [];

    /// <inheritdoc cref="Summary.Neighbours"/>
    public IReadOnlyList<NeighbourEvent>? Neighbours { get; init; }

    /// <summary>Messages about nodes whose machines were lost for reasons other than an injected fault.</summary>
    public IReadOnlyList<string> Losses { get; init; } = [];

    /// <summary>Whether each node reported being caught up at the end of the run.</summary>
    public IReadOnlyList<bool> CaughtUp { get; init; } = [];

    /// <summary>The resource usage of each node during the measurement.</summary>
    public IReadOnlyList<NodeSampler.Usage> Usage { get; init; } = [];

    public SideWriteMetrics? FreshWrites { get; init; }

    public FreshLog? FreshLog { get; init; }

    public SideWriteMetrics? KeptWrites { get; init; }

    public KeptLog? KeptLog { get; init; }

    public IReadOnlyDictionary<string, long> ClientCounters { get; init; } = new Dictionary<string, long>();

    /// <summary>The bytes that the clients sent during the measurement, or null if it did not finish.</summary>
    public long? ClientSentBytes { get; init; }

    /// <summary>True if the workload used the store as a cache.</summary>
    public bool FillsMisses { get; init; }

    /// <summary>The sync metrics, or null if sync calls were not monitored.</summary>
    public SyncMetrics? Syncs { get; init; }

    /// <summary>See <see cref="PromiseScope.DurabilityDoubt"/>.</summary>
    public string? DurabilityDoubt { get; init; }

    /// <summary>
    /// Describes how a simulated power failure reordered writes. The text is appended to an INVALID verdict.
    /// </summary>
    public string? Reordering { get; init; }

    /// <summary>The upper bound on the clock error of the generators.</summary>
    public long ClockErrorNanos { get; init; }

    public string? GeneratorNote { get; init; }

    /// <summary>The CPU time that separate generator processes reported for the measurement.</summary>
    public double GeneratorCpuSeconds { get; init; }

    public SliceMetrics? Slices { get; init; }

    /// <summary>The CPU usage, or null if the measurement never started.</summary>
    public CpuUsage? Cpus { get; init; }

    public IReadOnlyList<CpuRow> CpuRows { get; init; } = [];

    public bool LinkProxy { get; init; }

    public NetworkMetrics? Network { get; init; }

    /// <summary>The records of the faults that were attempted.</summary>
    public IReadOnlyList<FaultRecord> Faults { get; init; } = [];

    public IReadOnlyList<PlannedFault> Schedule { get; init; } = [];

    /// <summary>The records of all planned faults, including those that never became due.</summary>
    public IReadOnlyList<FaultRecord> PlannedFaults =>
    [
        .. Faults,
        .. Schedule.ExceptBy(Faults.Select(record => record.Fault.Id), fault => fault.Id).Select(fault =>
            new FaultRecord { Fault = fault, State = FaultState.Requested, RequestedNanos = fault.AtNanos }),
    ];

    public IReadOnlyList<Reaction> Reactions { get; init; } = [];

    /// <summary>The rows of <c>faults.csv</c>, or null if the measurement never started.</summary>
    public IReadOnlyList<FaultRow>? FaultRows { get; init; }

    /// <summary>The catch-up result of each fault, keyed by fault id.</summary>
    public IReadOnlyDictionary<int, CatchUp> CatchUps { get; init; } = new Dictionary<int, CatchUp>();

    /// <summary>True if a node reported the cluster as LOST after all nodes were back up.</summary>
    public bool IsLost { get; init; }

    /// <summary>The number of additional node failures that the cluster could tolerate at each sample.</summary>
    public IReadOnlyList<BudgetRow> Budget { get; init; } = [];

    /// <summary>The metrics of the rolling upgrade, or null if there was none.</summary>
    public UpgradeMetrics? Upgrade { get; init; }

    /// <summary>The attempts of <c>--failovers</c>, still without their outages and losses.</summary>
    public IReadOnlyList<Failover> Failovers { get; init; } = [];

    /// <summary>The faults that took effect, with the takeover of each that took a primary away.</summary>
    public List<AppliedFault> AppliedFaults
    {
        get
        {
            var removals = (FaultRows ?? []).Where(row => FaultKinds.Find(row.Kind) is { TakesAway: true });
            return AppliedFault.AllOf(FaultRows ?? [], [.. Failovers, .. FailoverAnalysis.OfFaults(removals, Roles)]);
        }
    }

    /// <inheritdoc cref="Summary.App"/>
    public AppMetrics? App { get; init; }

    public RoleTimeline Roles { get; init; } = new([]);

    /// <summary>The rate that replaced the planned one before the warm-up, or null.</summary>
    public LoadShape? LoweredRate { get; init; }

    /// <summary>The outcome of deleting the run's keys, or null if that was not tried.</summary>
    public string? Deletion { get; init; }

    /// <inheritdoc cref="Summary.FinalState"/>
    public FinalState? FinalState { get; init; }

    public ReadBackMetrics? ReadBack =>
        FinalRead is { } final ? new(final.Ok + final.NotFound, final.Unfinished) { FromNs = final.StartNanos } : null;

    /// <summary>Adds a cause for each detail that is not null.</summary>
    public RunFindings With(CauseKind kind, params IEnumerable<string?> details) =>
        this with { Causes = [.. Causes, .. details.OfType<string>().Select(detail => new Cause(kind, detail))] };

    public PromiseCheck Judge(StoreSetup store, HistoryCheck check)
    {
        var readBack = Interrupted ? null : ReadBack;
        var scope = new PromiseScope
        {
            ArePromisesRequested = store.ChosenPromises is not null,
            IsUnreplicated = store.Nodes == 1,
            FinalReadFromNanos = readBack?.FromNs,
            DurabilityDoubt = DurabilityDoubt,
            WeakSettings = ConfiguredPromises.WhyNotLinearizable(store.Caveats),
        };
        return new PromiseCheck(check, store.Promises, Replicas, PromiseCheck.WhyNotReadBack(readBack), scope);
    }

    public RunFindings WithFaults(IReadOnlyList<FaultRecord> faults, CatchUpWatch watch) => this with
    {
        Faults = faults,
        CatchUps = faults.Select(record => record.Fault.Id).ToDictionary(
            id => id, id => new CatchUp(watch.CaughtUpNanos(id), watch.IsBySnapshot(id), watch.Rebuild(id))),
        IsLost = watch.IsLost,
    };
}

/// <summary>The catch-up result that <see cref="CatchUpWatch"/> recorded for one fault.</summary>
internal readonly record struct CatchUp(long? AtNanos, bool BySnapshot, RebuildStatus? Rebuild);
