using Testbed.Harness.Clusters.Disks;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>A running cluster of processes, containers or Pods. Disposing it stops every node and cleans up.</summary>
internal interface ICluster : INodeControl, IAsyncDisposable
{
    /// <summary>
    /// The client address (host:port) of each node, in node order. The addresses never change. With
    /// <see cref="Launch.LinkProxy"/>, they point to the link proxy.
    /// </summary>
    IReadOnlyList<string> Addresses { get; }

    /// <summary>The address of each node itself. They differ from <see cref="Addresses"/> behind a proxy.</summary>
    IReadOnlyList<string> NodeAddresses => Addresses;

    /// <summary>Raised when a node or a supporting process, such as the link proxy, exits unexpectedly.</summary>
    event Action<NodeFailure>? UnexpectedExit;

    /// <summary>Named details to record with the run, such as the container engine and image.</summary>
    IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>();

    /// <summary>One-line notes about the nodes' environment, for the run summary.</summary>
    IReadOnlyList<string> Notes => [];

    /// <summary>
    /// One line for each node whose machine was lost unexpectedly, with the outcome. Such a loss is not a crash: the
    /// store did not cause it, but must tolerate it.
    /// </summary>
    IReadOnlyList<string> Losses => [];

    /// <summary>The ways in which faults deviated from the plan. Any entry makes the run void.</summary>
    IReadOnlyList<Cause> Flaws => [];

    /// <summary>True if more nodes have failed, and not yet recovered, than the store tolerates.</summary>
    bool HasTooFewLeft => false;

    /// <summary>The build that the nodes actually run, or null if it should be derived from the options.</summary>
    string? NodeBuild => null;

    /// <summary>Maps the name of each additional (non-client) port to its host:port on every node.</summary>
    IReadOnlyDictionary<string, IReadOnlyList<string>> FurtherAddresses =>
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Starts load generators close to the cluster. Null if they run on this machine.</summary>
    IGeneratorPlaces? Generators => null;

    /// <summary>The links between the cluster's sites, or null if the run has no network of its own.</summary>
    Links.SiteLinks? Network => null;

    /// <summary>The nodes' sync statistics, or null if syncs are not intercepted.</summary>
    SyncTally? Syncs => null;

    /// <summary>
    /// The time from the first launch until all nodes were ready, or null if they were already running.
    /// </summary>
    TimeSpan? StartTime => null;

    /// <summary>The data directory of each node, as that node sees it.</summary>
    IReadOnlyList<string> DataPaths => [];

    /// <summary>Returns the changes in the user's other containers, or null if none were watched throughout.</summary>
    /// <param name="nowNanos">The run's clock, which gives the events their times.</param>
    IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos) => null;

    /// <summary>Returns a node's processes as of its last sample. Empty unless they run here, on Linux.</summary>
    IReadOnlyList<ProcessStat> ProcessesOf(int node) => [];

    /// <summary>True if the nodes report storage metrics, which external stores do not.</summary>
    bool HasStorageMetrics => true;

    /// <summary>
    /// Each node's status at the last sample, or null for a node that did not respond. Empty if statuses are not
    /// recorded.
    /// </summary>
    IReadOnlyList<NodeStatus?> LastStatuses => [];

    /// <summary>Returns a function that reads the CPU time of this machine and of the run's known processes.</summary>
    Func<CpuReading> MeterCpu() => new CpuMeter().Read;

    /// <inheritdoc cref="Links.LinkController.TakePausesAsync"/>
    Task<IReadOnlyList<Period>> TakeProxyPausesAsync() => Task.FromResult<IReadOnlyList<Period>>([]);

    /// <summary>
    /// Forces a garbage collection on every node, so that memory readings reflect live data. Returns false unless all
    /// nodes complied.
    /// </summary>
    Task<bool> CollectGarbageAsync(CancellationToken cancel) => Task.FromResult(false);

    /// <summary>Makes a last attempt to undo the faults that remain on an attached store, as disposing does.</summary>
    Task UndoFaultsAsync() => Task.CompletedTask;

    /// <summary>
    /// Samples a node. A dead node yields the state "down" and empty metrics. The caller must set the timestamp, which
    /// is left at 0.
    /// </summary>
    Task<NodeRow> SampleAsync(int node, CancellationToken cancel);

    /// <summary>Returns a node's status (role, term, keys, counters), or null if the node does not respond.</summary>
    Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel);

    /// <summary>Like <see cref="StatusAsync"/>, but need not find out whether the node has caught up.</summary>
    Task<NodeStatus?> QuickStatusAsync(int node, CancellationToken cancel) => StatusAsync(node, cancel);

    async Task<int?> INodeControl.LeaderAsync(CancellationToken cancel) =>
        NodeStatus.Leader(await Task.WhenAll(Enumerable.Range(0, Count).Select(node => StatusAsync(node, cancel))));
}

/// <summary>A cluster whose nodes the harness has started, and can therefore restart outside of faults.</summary>
internal interface IStartedCluster : ICluster
{
    /// <summary>Sets the program that a node runs from its next start on.</summary>
    void UseProgram(int node, string program);

    /// <summary>Sends SIGTERM and waits for the node to exit.</summary>
    Task<FaultEvidence> StopAsync(int node, CancellationToken cancel);

    /// <summary>Restarts a node with its previous address and data, and waits until it is ready.</summary>
    Task<FaultEvidence> StartAsync(int node, CancellationToken cancel);
}
