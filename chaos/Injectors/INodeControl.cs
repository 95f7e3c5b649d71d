using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>The cluster operations that a <see cref="FaultExecutor"/> needs.</summary>
public interface INodeControl
{
    int Count { get; }

    /// <summary>
    /// A clause that explains why no node was recognized as the leader, or null if the reason is unknown.
    /// </summary>
    string? WhyNoLeader => null;

    /// <summary>Publishes node start, log and file events. Null if the cluster does not support events.</summary>
    EventHub? Events => null;

    /// <summary>
    /// Injects a fault and waits for evidence that it took effect. Throws <see cref="NodeControlException"/> on
    /// failure. If the fault targets several nodes, the node is <see cref="FaultTarget.NoNode"/>.
    /// </summary>
    Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel);

    /// <summary>
    /// Heals a fault injected by <see cref="InjectAsync"/>. Completes once the node is serving requests again.
    /// </summary>
    Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel);

    /// <summary>Returns the current leader, or null if it is unknown or the store has no leader.</summary>
    Task<int?> LeaderAsync(CancellationToken cancel);
}
