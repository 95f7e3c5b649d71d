using Testbed.Faults;

namespace Testbed.Injectors;

/// <summary>What a <see cref="FaultExecutor"/> needs of a cluster.</summary>
public interface INodeControl
{
    int Count { get; }

    /// <summary>Why a node did not count as the leader, as a clause; null: nothing is known.</summary>
    string? WhyNoLeader => null;

    /// <summary>Tells of the nodes' starts, logs and files; null: the cluster cannot.</summary>
    EventHub? Events => null;

    /// <summary>
    /// Returns once the fault is seen to have taken effect; throws <see cref="NodeControlException"/> where
    /// it could not. Of a fault for several nodes the node is <see cref="FaultTarget.NoNode"/>.
    /// </summary>
    Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel);

    /// <summary>Undoes what <see cref="InjectAsync"/> did; returns once the node serves again.</summary>
    Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel);

    /// <summary>The node that leads now; null when none is known or the store has no leader.</summary>
    Task<int?> LeaderAsync(CancellationToken cancel);
}
