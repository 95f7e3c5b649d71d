using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Options;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Attached.Containers;

/// <summary>A platform that can inject faults into containers that the harness did not create.</summary>
internal interface IUserContainers
{
    /// <summary>Lists the running containers by name. Throws <see cref="UsageException"/> if one is missing.</summary>
    /// <param name="access">The value of <c>--node-access</c>.</param>
    Task<IReadOnlyList<NamedContainer>> ListAsync(ContainerChoice choice, string access, CancellationToken cancel);

    /// <summary>Throws <see cref="UsageException"/> if a planned fault could not be undone.</summary>
    Task CheckAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel);

    Task<IUserNodes> AttachAsync(FoundContainers found, ClusterOptions options, CancellationToken cancel);
}

/// <summary>The containers of an attached store during a run. Disposing them undoes the active faults.</summary>
internal interface IUserNodes : IAsyncDisposable
{
    /// <summary>The addresses at which probes reach the nodes, even after a restart.</summary>
    IReadOnlyList<string> ProbeAddresses { get; }

    /// <summary>The time that the way to <see cref="ProbeAddresses"/> adds to a round trip.</summary>
    TimeSpan ProbeDelay { get; }

    IReadOnlyDictionary<string, string> Facts { get; }

    IReadOnlyList<string> Notes { get; }

    /// <inheritdoc cref="ICluster.NeighbourEvents"/>
    IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos);

    /// <summary>Returns "down" or "paused" if the node was so at its last sample or fault, otherwise null.</summary>
    string? HaltedState(int node);

    /// <summary>Reads the state of a node's container, and returns its resource usage.</summary>
    Task<NodeUse> SampleAsync(int node);

    /// <summary>Returns the command that prints a node's log.</summary>
    string LogCommand(int node);

    Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel);

    /// <inheritdoc cref="ICluster.UndoFaultsAsync"/>
    Task UndoFaultsAsync();

    /// <summary>Undoes a fault, without waiting for the store's server.</summary>
    Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel);

    /// <summary>The nodes that their platform does not count as ready yet.</summary>
    IReadOnlyList<int> UnreadyNodes => [];

    /// <inheritdoc cref="ICluster.Flaws"/>
    IReadOnlyList<Cause> Flaws => [];

    /// <summary>
    /// Returns the periods since the last call in which the way to the store stalled, relative to now.
    /// </summary>
    IReadOnlyList<Period> TakeStalls() => [];
}
