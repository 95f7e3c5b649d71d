using Testbed.Checker;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Runs.Specs;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Harness.Runs;

/// <summary>What a run has found. One that was cut short lacks the values of later phases.</summary>
internal sealed record RunFindings
{
    /// <summary>The causes that showed while the run went on; <see cref="RunVerdict"/> finds the others.</summary>
    public IReadOnlyList<Cause> Causes { get; init; } = [];

    /// <summary>What the phases have to tell the reader of the summary.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Why files of the run are not whole; null when they are.</summary>
    public string? DiskProblem { get; init; }

    /// <summary>True after Ctrl-C.</summary>
    public bool Interrupted { get; init; }

    /// <summary>The load was ended early because the run could only be void.</summary>
    public bool WasGivenUp { get; init; }

    /// <summary>When the measured time began; null when it never did.</summary>
    public long? MeasuredFromNanos { get; init; }

    public Footprint? Footprint { get; init; }

    public RunMetrics? Metrics { get; init; }

    /// <summary>The violation at which <c>--fail-fast</c> stopped the run; null for none.</summary>
    public StreamingViolation? StoppedBy { get; init; }

    /// <summary>Null if it cannot be read.</summary>
    public History? History { get; init; }

    public HistoryCheck? Check { get; init; }

    /// <summary>
    /// True when answers were wrong already before a fault came that the level does not promise to survive.
    /// </summary>
    public bool WrongBeforeLoss { get; init; }

    /// <summary>The report of the read of every key; null when it was not reached.</summary>
    public LoadReport? FinalRead { get; init; }

    public ReplicaComparison? Replicas { get; init; }

    /// <summary>The nodes before the first record; an attached cluster may hold data of others.</summary>
    public IReadOnlyList<NodeRow> SampleBefore { get; init; } = [];

    /// <summary>The nodes after the final read.</summary>
    public IReadOnlyList<NodeRow> FinalSample { get; init; } = [];

    /// <summary>True when the nodes of both samples had collected their garbage.</summary>
    public bool GarbageCollected { get; init; }

    /// <summary>What was sent during phases of one operation alone.</summary>
    public IReadOnlyList<TrafficMetrics> Traffic { get; init; } = [];

    /// <summary>What the cluster has to say of where its nodes ran.</summary>
    public IReadOnlyList<string> ClusterNotes { get; init; } = [];

    /// <summary>Nodes that went away with their machines though no fault took them.</summary>
    public IReadOnlyList<string> Losses { get; init; } = [];

    /// <summary>By node: whether it said at the end that it lacks nothing.</summary>
    public IReadOnlyList<bool> CaughtUp { get; init; } = [];

    /// <summary>By node: what it used in the measured time.</summary>
    public IReadOnlyList<NodeSampler.Usage> Usage { get; init; } = [];

    public IReadOnlyDictionary<string, long> ClientCounters { get; init; } = new Dictionary<string, long>();

    /// <summary>Bytes the clients sent during the measured time; null when it never ended.</summary>
    public long? ClientSentBytes { get; init; }

    /// <summary>The workload used the store as a cache.</summary>
    public bool FillsMisses { get; init; }

    /// <summary>Null where syncs were not watched.</summary>
    public SyncMetrics? Syncs { get; init; }

    /// <summary>See <see cref="PromiseScope.DurabilityDoubt"/>.</summary>
    public string? DurabilityDoubt { get; init; }

    /// <summary>What a verdict against the store has to add about the order that a power failure chose.</summary>
    public string? Reordering { get; init; }

    /// <summary>What the clocks of generators that shared the load may have been off.</summary>
    public long ClockErrorNanos { get; init; }

    public string? GeneratorNote { get; init; }

    /// <summary>What generators in other processes say that they used in the measured time.</summary>
    public double GeneratorCpuSeconds { get; init; }

    public SliceMetrics? Slices { get; init; }

    /// <summary>Null when the measured time never began.</summary>
    public CpuUsage? Cpus { get; init; }

    public IReadOnlyList<CpuRow> CpuRows { get; init; } = [];

    public bool LinkProxy { get; init; }

    /// <summary>What became of the faults that began.</summary>
    public IReadOnlyList<FaultRecord> Faults { get; init; } = [];

    /// <summary>The faults of the run's schedule.</summary>
    public IReadOnlyList<PlannedFault> Schedule { get; init; } = [];

    /// <summary>What became of every fault, also of those whose turn never came.</summary>
    public IReadOnlyList<FaultRecord> PlannedFaults =>
    [
        .. Faults,
        .. Schedule.ExceptBy(Faults.Select(record => record.Fault.Id), fault => fault.Id).Select(fault =>
            new FaultRecord { Fault = fault, State = FaultState.Requested, RequestedNanos = fault.AtNanos }),
    ];

    public IReadOnlyList<Reaction> Reactions { get; init; } = [];

    /// <summary>The rows of <c>faults.csv</c>; null when the measured time never began.</summary>
    public IReadOnlyList<FaultRow>? FaultRows { get; init; }

    /// <summary>By the id of a fault: how its nodes caught up afterwards.</summary>
    public IReadOnlyDictionary<int, CatchUp> CatchUps { get; init; } = new Dictionary<int, CatchUp>();

    /// <summary>True when all nodes were back and one said that the cluster is LOST.</summary>
    public bool IsLost { get; init; }

    /// <summary>How many nodes might still have failed, from sample to sample.</summary>
    public IReadOnlyList<BudgetRow> Budget { get; init; } = [];

    /// <summary>The restarts with another build; null: there were none.</summary>
    public UpgradeMetrics? Upgrade { get; init; }

    public ReadBackMetrics? ReadBack =>
        FinalRead is { } final ? new(final.Ok + final.NotFound, final.Unfinished) { FromNs = final.StartNanos } : null;

    /// <summary>Adds a cause for each detail that is not null.</summary>
    public RunFindings With(CauseKind kind, params IEnumerable<string?> details) =>
        this with { Causes = [.. Causes, .. details.OfType<string>().Select(detail => new Cause(kind, detail))] };

    public PromiseCheck Judge(RunOptions options, HistoryCheck check)
    {
        var readBack = Interrupted ? null : ReadBack;
        var scope = new PromiseScope
        {
            ArePromisesRequested = options.Spec.Get(Flags.Promises) is not null,
            IsUnreplicated = options.Nodes == 1 && options.Kind != ClusterKind.Attach,
            FinalReadFromNanos = readBack?.FromNs,
            DurabilityDoubt = DurabilityDoubt,
        };
        return new PromiseCheck(check, options.Promises, Replicas, PromiseCheck.WhyNotReadBack(readBack), scope);
    }

    public RunFindings WithFaults(IReadOnlyList<FaultRecord> faults, CatchUpWatch watch) => this with
    {
        Faults = faults,
        CatchUps = faults.Select(record => record.Fault.Id).ToDictionary(
            id => id, id => new CatchUp(watch.CaughtUpNanos(id), watch.IsBySnapshot(id), watch.Rebuild(id))),
        IsLost = watch.IsLost,
    };
}

/// <summary>What <see cref="CatchUpWatch"/> saw after one fault.</summary>
internal readonly record struct CatchUp(long? AtNanos, bool BySnapshot, RebuildStatus? Rebuild);
