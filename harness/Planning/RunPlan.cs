using System.Globalization;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Load;
using Testbed.Harness.Planning.DataSets;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Planning;

/// <summary>
/// Everything that a run will do, decided before anything is started or written. <c>--dry-run</c> prints it.
/// </summary>
internal sealed record RunPlan : SurveyedRun
{
    private const long InsertPatienceNanos = 20_000_000_000;

    public RunPlan(SurveyedRun run, WorkloadSpec workload, FaultPlan schedule)
        : base(run)
    {
        Workload = workload;
        Schedule = schedule;
    }

    public WorkloadSpec Workload { get; }

    public FaultPlan Schedule { get; }

    /// <summary>The data set whose records the run uses, or null if it loads its own.</summary>
    public DataSet? DataSet { get; init; }

    /// <summary>The application of <c>--app</c>, or null.</summary>
    public AppPlan? App { get; init; }

    /// <summary>The lines that tell the user, before the run, what was found and how the options were read.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public RunSize Size => RunSize.Planned(Load, Workload, sharesRecords: DataSet is not null);

    public bool WaitsForFailovers => Faults.MayWait(Schedule);

    /// <summary>True if the run has faults, or the restarts of an upgrade.</summary>
    public bool HasFaults => Schedule.Faults.Count > 0 || Faults.UpgradeTo is not null;

    /// <summary>The time from the start of the measurement to the first planned disturbance.</summary>
    public long SteadyNanos => Faults.UpgradeAtNanos ?? Schedule.Faults
        .Where(fault => fault.Phase == FaultPhase.Measured || fault.OutlastsWarmUp)
        .Min(fault => (long?)(fault.OutlastsWarmUp ? 0 : fault.AtNanos)) ?? Load.DurationNanos;

    /// <summary>The word for the run's faults in the name of its directory.</summary>
    public string FaultWord
    {
        get
        {
            if (Faults.UpgradeTo is not null)
            {
                return PhaseNames.Upgrade;
            }

            if (Schedule.Faults.Count == 0)
            {
                // The directory is named before the run, and somebody else may take an attached store down.
                return Store.MayHoldOthersKeys ? "attached" : "healthy";
            }

            var asked = Faults.Request;
            return Word("kill", asked.Kill) + Word("pause", asked.Pause) + Word("faults", asked.Faults.Count)
                + Word("failovers", Faults.Failovers);
        }
    }

    /// <summary>Throws <see cref="ClusterStartException"/> if this machine has no room for the run.</summary>
    public void RequireRoom()
    {
        var room = Context.RoomOf(Output.ResultsRoot);
        RunNeeds.Require(Size, Store, Place.Kind, Output.ResultsRoot, room);

        // Each store client has a connection to every node, and perhaps a pool. A pinned one has only its own node.
        var pooled = ConnectionPlan.Of(Load, Store, Workload).Open - 1L;
        var connections = Load.Connections * (Store.Nodes + pooled);
        connections += Load.PinsClients ? Store.Nodes * (1 + pooled) : 0;
        RunNeeds.RequireFiles(Store.Nodes, connections, runs: Context.SideBySide is null ? 1 : 2, room);
    }

    /// <summary>Returns the options of the load. The caller must set the numbers of connections.</summary>
    public LoadOptions ForLoad(ICluster cluster) => new()
    {
        Shape = Load.Shape,
        OperationCount = Load.OperationCount,
        Arrival = Load.Arrival == "constant" ? ArrivalKind.Constant : ArrivalKind.Poisson,
        Clients = Load.Clients,
        Connections = Load.Connections,
        PinnedNodes = Load.PinsClients ? cluster.Addresses.Count : 0,
        RecordsNodes = Store.Containers?.AreNumberedLike(cluster.Addresses) != false,
        ReadsReplicas = System.Client.ReadsReplicas,
        TimeoutMicros = Load.TimeoutNanos / 1000,
        Retries = Load.Retries,
        BackoffNanos = Load.BackoffNanos,
        MaxInsertsAtOnce = Load.Clients,
        StoreInFlight = MaxInFlight ?? int.MaxValue,
        InsertPatienceNanos = Schedule.Faults.Any(fault => fault.Phase == FaultPhase.Load)
            ? null : InsertPatienceNanos,
        Seed = Seed,
    };

    private static string Word(string name, int count) =>
        count == 0 ? "" : name + count.ToString(CultureInfo.InvariantCulture);
}
