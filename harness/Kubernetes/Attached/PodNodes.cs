using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Kubernetes.Relays;
using Testbed.Harness.Machine.Processes;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Kubernetes.Attached;

/// <summary>The nodes of an attached store that run in a user's Pods.</summary>
internal sealed class PodNodes(KubeApi api, RelayClient relay, IReadOnlyList<UserPod> nodes, PodFaults faults)
    : IUserNodes
{
    private readonly PodReadiness _readiness = new();
    private bool _wasLost;

    public required Action<string> Warn { get; init; }

    public required IReadOnlyList<string> ProbeAddresses { get; init; }

    /// <summary>
    /// The measured round trip already includes the relay. This allows for the variation of that way.
    /// </summary>
    public TimeSpan ProbeDelay => TimeSpan.FromMilliseconds(100);

    public IReadOnlyDictionary<string, string> Facts { get; } = new Dictionary<string, string>
    {
        ["engine"] = api.Name,
        ["containers"] = string.Join(", ", nodes.Select(
            node => $"{node.Name} ({PodListing.StatusOf(node.Current, node.Container)?.Image})")),
        [Manifest.RelayFact] = "through the API server and a Pod",
    };

    public IReadOnlyList<string> Notes =>
    [
        .. from node in nodes
           where node.WasRestartedUnasked
           select $"{node.Name} was restarted by something other than a fault, such as a trigger or its liveness probe",
        .. from node in nodes
           let name = node.Current?.Metadata.Name ?? node.Name
           where name != node.Name
           select $"{node.Name} was replaced by {name}; the results keep its first name",
    ];

    public IReadOnlyList<Cause> Flaws => !relay.IsLost ? []
        : [new(CauseKind.ClientFailed, $"the harness lost its relay Pod, so the run says nothing about the store: {relay.Failure}")];

    public IReadOnlyList<int> UnreadyNodes =>
        _readiness.Awaited([.. nodes.Select(node => node.Current)], DateTime.UtcNow);

    public IReadOnlyList<Period> TakeStalls() => relay.TakeStalls();

    public IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos) => null;

    public string? HaltedState(int node)
    {
        if (nodes[node].Start() is null)
        {
            return NodeRow.Down;
        }

        return nodes[node].IsPaused ? "paused" : null;
    }

    public Task<NodeUse> SampleAsync(int node)
    {
        var isLost = relay.IsLost;
        if (Interlocked.Exchange(ref _wasLost, isLost) != isLost && isLost)
        {
            Warn($"WARNING: the relay Pod does not answer, so nothing is measured now: {relay.Failure}");
        }

        return Task.FromResult<NodeUse>(default);
    }

    public string LogCommand(int node) =>
        $"kubectl logs --namespace {api.Namespace} {nodes[node].Current?.Metadata.Name ?? nodes[node].Name} -c {nodes[node].Container}";

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        _readiness.Begin([.. nodes.Select(node => node.Current)], DateTime.UtcNow);
        return faults.InjectAsync(fault, node);
    }

    public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        faults.HealAsync(fault, cancel);

    public Task UndoFaultsAsync() => faults.UndoAllAsync();

    public async ValueTask DisposeAsync() => await UndoFaultsAsync();
}
