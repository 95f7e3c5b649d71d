using Testbed.Harness.Clusters.Processes;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>
/// The platform that a <see cref="Cluster"/> runs its nodes on. It knows nothing of their states. Making one
/// does no I/O; disposing leaves nothing behind, also after a start that failed.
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
    /// The start failed because a chosen port was taken meanwhile: another try may succeed. Asked once the host
    /// is disposed.
    /// </summary>
    bool PortWasTaken => false;

    /// <summary>It starts nodes under <see cref="Launch.Watches"/>.</summary>
    bool WatchesSyncs => false;

    /// <summary>What is still there although the host is disposed, in one line; null: nothing.</summary>
    string? Leftover => null;

    /// <summary>See <see cref="ICluster.MeterCpu"/>.</summary>
    Func<CpuReading> MeterCpu() => new CpuMeter().Read;

    /// <summary>Faults that only this platform can inject. Asked before <see cref="OpenAsync"/>.</summary>
    IEnumerable<FaultProvider> Faults(Cluster cluster) => [];

    /// <summary>
    /// Throws <see cref="ClusterStartException"/> for what shows without starting anything.
    /// </summary>
    Task CheckAsync(Launch launch, CancellationToken cancel);

    /// <summary>Makes what nodes need before they run. Throws <see cref="ClusterStartException"/>.</summary>
    Task<ClusterSite> OpenAsync(Cluster cluster, Launch launch, CancellationToken cancel);

    /// <summary>
    /// Starts a node without waiting until it serves. Throws <see cref="ClusterStartException"/>.
    /// </summary>
    Task<IRunningNode> LaunchAsync(NodeLaunch node, CancellationToken cancel);

    /// <summary>Called once all nodes serve. Throws <see cref="ClusterStartException"/>.</summary>
    Task StartSidecarsAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Removes the data of a node that is down. Throws <see cref="NodeControlException"/>.</summary>
    Task WipeAsync(int node, CancellationToken cancel);

    /// <summary>True when something serves at the address of a node that is down or paused.</summary>
    Task<bool> StillAnswersAsync(int node, CancellationToken cancel) => Task.FromResult(false);
}

/// <summary>
/// One life of a node, with all its processes. Actions throw <see cref="NodeControlException"/>.
/// </summary>
internal interface IRunningNode
{
    /// <summary>For evidence, such as <c>pid 12</c>; may be empty.</summary>
    string Where { get; }

    /// <summary>
    /// Why it may not be reachable from here although it runs, as a clause; null: nothing is known.
    /// </summary>
    string? Trouble => null;

    /// <summary>Its processes, where they are this machine's and it has Linux.</summary>
    ProcessTree? Tree => null;

    /// <summary>Completes once all of it is gone, whoever ended it. Never fails.</summary>
    Task<NodeEnd> Exit { get; }

    /// <summary>The same when an exit is expected: a host that is slow to notice may look harder.</summary>
    Task<NodeEnd> WaitForExitAsync(CancellationToken cancel) => Exit.WaitAsync(cancel);

    /// <summary>Sends SIGTERM if <paramref name="orderly"/>, else SIGKILL.</summary>
    Task SignalAsync(bool orderly, CancellationToken cancel);

    /// <summary>Returns once it is seen to stand still.</summary>
    Task<FaultEvidence> PauseAsync(CancellationToken cancel);

    Task<FaultEvidence> ResumeAsync(CancellationToken cancel);

    /// <summary>What this life has used so far. From any thread.</summary>
    NodeUse Sample() => default;

    Task<string> LastLogLineAsync();

    /// <summary>The last hundreds of lines of its log, where the host has them at hand.</summary>
    Task<string> LogTailAsync() => LastLogLineAsync();

    /// <summary>What told it to end in an orderly way.</summary>
    string StopRequest => "SIGTERM";
}
