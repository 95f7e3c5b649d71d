using Testbed.Faults;
using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Clusters.Processes;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>
/// A running cluster, of processes, containers or Pods. Disposing stops every node and leaves nothing behind.
/// </summary>
internal interface ICluster : INodeControl, IAsyncDisposable
{
    /// <summary>
    /// host:port where clients reach every node's gRPC, in node order; fixed for the cluster's life. With
    /// <see cref="Launch.LinkProxy"/> these are listeners of the link proxy.
    /// </summary>
    IReadOnlyList<string> Addresses { get; }

    /// <summary>Raised when a node, or what connects the nodes, ended though no fault ended it.</summary>
    event Action<NodeFailure>? UnexpectedExit;

    /// <summary>
    /// What is worth keeping about the cluster besides its options, such as engine and image; by name.
    /// </summary>
    IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>();

    /// <summary>What a reader of the run must know of where the nodes run; one line each.</summary>
    IReadOnlyList<string> Notes => [];

    /// <summary>
    /// Nodes that went away with their machines though no fault took them, and what became of them; one line
    /// each. That is no crash: the store is not to blame, and has to bear it.
    /// </summary>
    IReadOnlyList<string> Losses => [];

    /// <summary>Why its faults were not what the run says of them, which makes the run void; one line each.</summary>
    IReadOnlyList<Cause> Flaws => [];

    /// <summary>More nodes have ended by themselves, and not served since, than the store can do without.</summary>
    bool HasTooFewLeft => false;

    /// <summary>
    /// The build of the nodes where the cluster knows better than the options; null otherwise.
    /// </summary>
    string? NodeBuild => null;

    /// <summary>
    /// host:port of every node for each port that it has besides the one for clients, by the port's name.
    /// </summary>
    IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Where load generators run beside it; null: on this machine.</summary>
    IGeneratorPlaces? Generators => null;

    /// <summary>Null where the syncs of its nodes are not watched.</summary>
    SyncTally? Syncs => null;

    /// <summary>From the first launch until every node was ready; null: the nodes were not started here.</summary>
    TimeSpan? StartTime => null;

    /// <summary>The data directory of each node, as that node sees it.</summary>
    IReadOnlyList<string> DataPaths => [];

    /// <summary>Its nodes say what they store; those of others do not.</summary>
    bool TellsStored => true;

    /// <summary>
    /// What each node said of itself when it was sampled last; null: nothing. Empty where nobody kept it.
    /// </summary>
    IReadOnlyList<NodeStatus?> LastStatuses => [];

    /// <summary>Reads the CPU time of this machine and of the run, as far as its processes are known.</summary>
    Func<CpuReading> MeterCpu() => new CpuMeter().Read;

    /// <summary>Another node program for a node, from its next start on.</summary>
    void UseProgram(int node, string program) => throw NotStartedHere();

    /// <summary>SIGKILL; returns once the node is gone.</summary>
    Task<FaultEvidence> KillAsync(int node, CancellationToken cancel) => throw NotStartedHere();

    /// <summary>SIGTERM; returns once the node is gone.</summary>
    Task<FaultEvidence> StopAsync(int node, CancellationToken cancel) => throw NotStartedHere();

    /// <summary>Starts a node on its former address and data; returns once it serves.</summary>
    Task<FaultEvidence> StartAsync(int node, CancellationToken cancel) => throw NotStartedHere();

    Task<FaultEvidence> INodeControl.InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        throw NotStartedHere();

    Task<FaultEvidence> INodeControl.HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        throw NotStartedHere();

    /// <summary>
    /// Has every node collect its garbage, so that its memory is what it needs; false where not all did.
    /// </summary>
    Task<bool> CollectGarbageAsync(CancellationToken cancel) => Task.FromResult(false);

    /// <summary>
    /// One sample of a node, of a dead one too (state "down", metrics empty). Its time is left 0; the caller
    /// sets it.
    /// </summary>
    Task<NodeRow> SampleAsync(int node, CancellationToken cancel);

    /// <summary>
    /// Status of one node by name (role, term, keys, counters); null when it does not answer.
    /// </summary>
    Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel);

    private static NodeControlException NotStartedHere() =>
        new("the nodes of an attached cluster are started and stopped only by faults");
}
