using Testbed.Faults;
using Testbed.Harness.Options.Parts;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Series.Rounds;

/// <summary>
/// Decides whether a comparison can use time slicing, in which all clusters run at once and take turns receiving load.
/// </summary>
internal static class SliceRules
{
    /// <summary>
    /// The maximum fraction of the machine's CPUs that the idle clusters may use. Higher usage would slow down the
    /// cluster that is being measured.
    /// </summary>
    private const double MaxIdleShare = 0.1;

    /// <summary>
    /// The estimated bytes of node memory per byte of stored data. Each record is held in both the store and the log,
    /// and both allocate spare capacity.
    /// </summary>
    private const double MemoryPerStoredByte = 4;

    /// <summary>Returns the reason why time slicing cannot be used with these options, or null if it can.</summary>
    public static string? WhyNot(StoreSetup store, Placement place, LoadSettings load) => (store, place, load) switch
    {
        { place.Kind: ClusterKind.Kubernetes } => "the nodes run on Kubernetes",
        { place.Kind: ClusterKind.Attach } => "the sides may share a running store, which must serve only one at a time",
        { place.Network: not null } => "operations between sites may outlast a slice",
        { load.Generators: > 0 } => "the load comes from --generators",
        { place.BasePort: > 0 } => "--base-port gives all clusters the same ports",
        { place.NodeCpus: not null } => "an idle node would accumulate unused --node-cpus quota",
        { store.Nodes: 0 } => $"{store.System.Name} has no nodes, so its work cannot be separated from that of the other configurations",
        { load.OperationCount: not null } => "the run length is set by 'operationcount'",
        { store.Promises.MaxStalenessNanos: not null } => "a staleness bound must be checked in real time",
        _ => null,
    };

    public static string? WhyNot(FaultPlan schedule)
    {
        if (schedule.Faults.Any(fault => fault.Trigger is not null))
        {
            return "a fault is triggered by an event";
        }

        return schedule.Faults.Any(fault => fault.Kind != FaultKinds.Kill || fault.Phase != FaultPhase.Measured)
            ? "time slicing supports only kills during the measurement, and there are other faults" : null;
    }

    public static string? WhyNot(IEnumerable<(WorkloadSpec Workload, int Nodes)> sides, long memoryBytes)
    {
        var needed = sides.Sum(side =>
            MemoryPerStoredByte * side.Workload.InsertCount * side.Workload.MaxValueBytes * side.Nodes);
        return needed > memoryBytes ? "the clusters may not fit into memory together" : null;
    }

    /// <summary>
    /// Checks the results of a trial round. Returns the reason why time slicing cannot be used, or null if it can.
    /// </summary>
    public static string? WhyNot(IReadOnlyList<Summary> trial, IReadOnlyList<string> names, int cpus)
    {
        foreach (var (run, name) in trial.Zip(names))
        {
            if (LacksRoom(run))
            {
                return $"with all clusters running at once, the run of {name} was {RunSeries.Describe(run)}";
            }

            if (run.Slices?.IdleCpus is { } idle && idle * (trial.Count - 1) > MaxIdleShare * cpus)
            {
                return $"the nodes of {name} keep {NoiseText.Cpus(idle)} CPUs busy even when idle";
            }
        }

        return null;
    }

    /// <summary>Returns true if a trial run failed for a reason other than chance or a lack of resources.</summary>
    public static bool HasFailed(Summary trial) =>
        !trial.Verdict.Counts() && !LacksRoom(trial) && !trial.HasFailedByChance();

    private static bool LacksRoom(Summary run) =>
        run.Failures().Any(MayBeCrowding) && !run.Failures().Any(IsFailureAloneToo);

    private static bool MayBeCrowding(Cause cause) => cause.Kind is CauseKind.ClusterDidNotStart
        or CauseKind.RecordsNotLoaded or CauseKind.NodeKilled or CauseKind.OutOfMemory or CauseKind.LoadShed;

    /// <summary>
    /// Returns true if the failure cannot be explained by resource contention between the clusters. Contention can make
    /// a cluster unresponsive, but should not cause crashes or incorrect results.
    /// </summary>
    private static bool IsFailureAloneToo(Cause cause) => cause.Blame == Blame.Store && !MayBeCrowding(cause)
        && cause.Kind is not (CauseKind.KeysUnanswered or CauseKind.NeverSucceeded);
}
