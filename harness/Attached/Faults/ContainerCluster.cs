using System.Collections.Concurrent;
using Testbed.Faults;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Attached.Faults;

/// <summary>
/// An attached store whose nodes are a user's containers. Clients keep the user's addresses, which may be a single
/// proxy, while probes go to each node.
/// </summary>
/// <param name="patience">The time that the plan allows a node to return, beyond the start timeout too.</param>
/// <param name="interruption">Ends that patience.</param>
internal sealed class ContainerCluster(
    FoundContainers found, ClusterOptions options, IUserNodes nodes, TimeSpan patience, CancellationToken interruption)
    : ICluster
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>The time of each fault's first healing, from which a retry counts too.</summary>
    private readonly ConcurrentDictionary<int, long> _firstHealings = new();

    // Each node has its own probe, because the nodes may have different logins.
    private readonly AttachedCluster[] _probes =
    [
        .. found.Nodes.Zip(nodes.ProbeAddresses, (node, address) => new AttachedCluster(
            [address], options.Time,
            system: ServerInquiry.LoggedIn(options.System, node.Login)
                .WithRoundTrip(options.System.RoundTrip + nodes.ProbeDelay))),
    ];

    /// <summary>Never raised: the user may stop a container too, so an exit is only noted.</summary>
    public event Action<NodeFailure>? UnexpectedExit
    {
        add { }
        remove { }
    }

    public IReadOnlyList<string> Addresses => options.AttachTo;

    public IReadOnlyList<string> NodeAddresses => nodes.ProbeAddresses;

    public int Count => _probes.Length;

    public bool HasStorageMetrics => false;

    public IReadOnlyDictionary<string, string> Facts => nodes.Facts;

    public IReadOnlyList<string> Notes => nodes.Notes;

    public IReadOnlyList<Cause> Flaws => nodes.Flaws;

    /// <inheritdoc cref="IUserNodes.UnreadyNodes"/>
    public IReadOnlyList<int> UnreadyNodes => nodes.UnreadyNodes;

    public Task<IReadOnlyList<Period>> TakeProxyPausesAsync() => Task.FromResult(nodes.TakeStalls());

    public IReadOnlyList<NeighbourEvent>? NeighbourEvents(long nowNanos) => nodes.NeighbourEvents(nowNanos);

    public static async Task<ICluster> AttachAsync(
        IUserContainers platform, FoundContainers found, ClusterOptions options, TimeSpan patience,
        CancellationToken cancel) =>
        new ContainerCluster(found, options, await platform.AttachAsync(found, options, cancel), patience, cancel);

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        nodes.InjectAsync(fault, node, cancel);

    public async Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        var time = options.Time;
        var begun = _firstHealings.GetOrAdd(fault.Id, time.GetTimestamp());
        var undone = await nodes.HealAsync(fault, node, cancel);
        if (!fault.Kind.EndsNode || undone.Refutation is not null)
        {
            return undone;
        }

        var readyWait = TimeSpan.FromMicroseconds(fault.ReadyWaitNanos / 1000);
        await AwaitServerAsync(node, readyWait - time.GetElapsedTime(begun), cancel);
        await time.PollAsync(Poll, readyWait - time.GetElapsedTime(begun), cancel)
            .UntilAsync(() => !UnreadyNodes.Contains(node) || interruption.IsCancellationRequested);
        var took = time.GetElapsedTime(begun);
        if (!UnreadyNodes.Contains(node))
        {
            return undone.Then(Invariant($"ready after {took.TotalMilliseconds:F0} ms"));
        }

        if (readyWait > TimeSpan.Zero && !interruption.IsCancellationRequested)
        {
            throw new NodeControlException(Invariant(
                $"the new Pod of {found.Nodes[node].ShortName} was not Ready within {took.TotalSeconds:F0} s; raise --failover-wait, or check the Pod's probes"));
        }

        return undone.Then(Invariant($"serving after {took.TotalMilliseconds:F0} ms, but not Ready yet"));
    }

    public Task UndoFaultsAsync() => nodes.UndoFaultsAsync();

    public Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel) =>
        nodes.HaltedState(node) is null ? _probes[node].StatusAsync(0, cancel) : Task.FromResult<NodeStatus?>(null);

    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var use = await nodes.SampleAsync(node);
        var name = Invariant($"n{node}");
        if (nodes.HaltedState(node) is { } halted)
        {
            return NodeStatus.Row(name, halted, use, null);
        }

        // A running container is never reported as down, which would mean that its counters start again from zero.
        await _probes[node].SampleAsync(0, cancel);
        var status = _probes[node].LastStatuses[0];
        return NodeStatus.Row(name, status is null ? "unknown" : "up", use, status);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_probes.Select(probe => probe.DisposeAsync().AsTask()));
        await nodes.DisposeAsync();
    }

    /// <param name="allowed">The time that the fault allows the server, beyond the start timeout too.</param>
    private async Task AwaitServerAsync(int node, TimeSpan allowed, CancellationToken cancel)
    {
        var timeout = options.System.Launcher.StartTimeout;
        await foreach (var waited in options.Time.PollAsync(Poll, TimeSpan.MaxValue, cancel))
        {
            if (await StatusAsync(node, cancel) is { IsCaughtUp: true })
            {
                return;
            }

            var isOverdue = waited >= patience && waited >= allowed;
            if (waited >= timeout && (isOverdue || interruption.IsCancellationRequested))
            {
                throw new NodeControlException(Invariant(
                    $"{found.Nodes[node].Name} was started, but not ready within {waited.TotalSeconds:F0} s; see: {nodes.LogCommand(node)}"));
            }
        }
    }
}
