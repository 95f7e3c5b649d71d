using Testbed.Harness.Machine.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>
/// The platform on which a <see cref="Cluster"/> runs its nodes. A host does not track node states. Its constructor
/// does no I/O, and disposing it cleans up everything, even after a failed start.
/// </summary>
internal interface INodeHost : IAsyncDisposable
{
    /// <summary>See <see cref="ICluster.Facts"/>.</summary>
    IReadOnlyDictionary<string, string> Facts => new Dictionary<string, string>();

    /// <summary>See <see cref="ICluster.Notes"/>.</summary>
    IReadOnlyList<string> Notes => [];

    /// <summary>See <see cref="ICluster.NodeBuild"/>.</summary>
    string? NodeBuild => null;

    /// <summary>See <see cref="ICluster.Generators"/>.</summary>
    IGeneratorPlaces? Generators => null;

    /// <summary>
    /// True if the start failed because another process took a chosen port, so a retry may succeed. Read after the host
    /// is disposed.
    /// </summary>
    bool PortWasTaken => false;

    /// <summary>True if the host can intercept the nodes' syncs with <see cref="Launch.Watches"/>.</summary>
    bool WatchesSyncs => false;

    /// <summary>Describes any resource that remains after disposal, or is null if the cleanup was complete.</summary>
    string? Leftover => null;

    /// <summary>See <see cref="ICluster.MeterCpu"/>.</summary>
    Func<CpuReading> MeterCpu() => new CpuMeter().Read;

    /// <summary>Returns the platform-specific fault providers. Called before <see cref="OpenAsync"/>.</summary>
    IEnumerable<FaultProvider> Faults(Cluster cluster) => [];

    /// <summary>
    /// Runs the preflight checks without starting anything. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    Task CheckAsync(Launch launch, CancellationToken cancel);

    /// <summary>Creates the resources that nodes need. Throws <see cref="ClusterStartException"/> on failure.</summary>
    Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel);

    /// <summary>
    /// Starts a node without waiting until it is ready. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel);

    /// <summary>
    /// Starts the sidecars once all nodes are ready. Throws <see cref="ClusterStartException"/> on failure.
    /// </summary>
    Task StartSidecarsAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Deletes the data of a stopped node. Throws <see cref="NodeControlException"/> on failure.</summary>
    Task WipeAsync(int node, CancellationToken cancel);

    /// <summary>Returns true if a server responds at the address of a node that should be down or paused.</summary>
    Task<bool> StillAnswersAsync(int node, CancellationToken cancel) => Task.FromResult(false);
}

/// <summary>
/// A running instance of a node, including all its processes. Each restart creates a new instance. Methods throw
/// <see cref="NodeControlException"/> on failure.
/// </summary>
internal interface IRunningNode
{
    /// <summary>Identifies this instance in fault reports, for example <c>pid 12</c>. May be empty.</summary>
    string Where { get; }

    /// <summary>A possible reason why the running node is unreachable, or null if no problem is known.</summary>
    string? Trouble => null;

    /// <summary>The node's process tree, or null unless the node runs locally on Linux.</summary>
    ProcessTree? Tree => null;

    /// <summary>Completes when all of the node's processes have exited, for any reason. Never faults.</summary>
    Task<NodeEnd> Exit { get; }

    /// <summary>
    /// Waits for a node that is expected to exit. Hosts that poll for exits can override this to poll more often.
    /// </summary>
    Task<NodeEnd> WaitForExitAsync(CancellationToken cancel) => Exit.WaitAsync(cancel);

    /// <summary>Sends SIGTERM if <paramref name="orderly"/>, else SIGKILL.</summary>
    Task SignalAsync(bool orderly, CancellationToken cancel);

    /// <summary>Pauses the node and waits until the pause is confirmed.</summary>
    Task<FaultEvidence> PauseAsync(CancellationToken cancel);

    Task<FaultEvidence> ResumeAsync(CancellationToken cancel);

    /// <summary>Returns the node's resource usage since it was last started. Thread-safe.</summary>
    NodeUse Sample() => default;

    /// <summary>True if a sample may be seconds old, which is longer than a short round.</summary>
    bool HasOldSamples => false;

    Task<string> LastLogLineAsync();

    /// <summary>Returns the last few hundred log lines if the host has them, or else the last line.</summary>
    Task<string> LogTailAsync() => LastLogLineAsync();

    /// <summary>The mechanism used to request a graceful shutdown.</summary>
    string StopRequest => "SIGTERM";
}
