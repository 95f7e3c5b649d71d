using Testbed.Clients.Connections;
using Testbed.Faults;
using Testbed.Harness.Attached.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Stores;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Attached;

/// <summary>
/// An existing cluster that the harness attaches to, but neither starts nor stops. The nodes report their own states
/// and metrics, and faults are injected by commands from the store description.
/// </summary>
internal sealed class AttachedCluster : ICluster
{
    // Sampling uses a short timeout so that one sample cannot delay the next. Other status requests, such as finding
    // the leader, can wait longer.
    private readonly TimeSpan _sampleTimeout = TimeSpan.FromMilliseconds(250);
    private readonly TimeSpan _statusTimeout = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly INodeProbe _probe;
    private readonly IDisposable? _ownProbe;
    private readonly NodeStatus?[] _said;

    /// <summary>Attaches to the nodes at the given addresses.</summary>
    /// <param name="addresses">The host:port of each node, in node order.</param>
    /// <param name="probe">The probe that queries the nodes, or null for the system's default probe.</param>
    /// <param name="system">The system that the nodes run, or null for built-in nodes.</param>
    /// <param name="certificates">The directory that contains the cluster's TLS certificate, or null if TLS is
    /// disabled.</param>
    public AttachedCluster(
        IReadOnlyList<string> addresses, TimeProvider time, INodeProbe? probe = null,
        SystemDescription? system = null, string? certificates = null)
    {
        Addresses = addresses;
        _time = time;
        if (system is not null)
        {
            _sampleTimeout = system.StatusTimeout;
            _statusTimeout = system.StatusTimeoutOrAtLeast(_statusTimeout);
        }

        _said = new NodeStatus?[addresses.Count];
        HasStorageMetrics = system is not { BuiltIn: null };
        _probe = probe ?? system?.CreateProbe(NodePlace.Of(addresses), certificates)
            ?? new GrpcNodeProbe(certificates);
        _ownProbe = probe is null ? _probe as IDisposable : null;
    }

    /// <summary>Never raised, because the harness cannot observe the exit of a node it did not start.</summary>
    public event Action<NodeFailure>? UnexpectedExit
    {
        add { }
        remove { }
    }

    public IReadOnlyList<string> Addresses { get; }

    public int Count => Addresses.Count;

    public bool HasStorageMetrics { get; }

    public IReadOnlyList<NodeStatus?> LastStatuses => _said;

    /// <summary>Injects faults by running commands from the store description. Null if no faults are planned.</summary>
    public CommandFaults? Commands { get; init; }

    public IReadOnlyList<string> Notes => Commands?.Notes ?? [];

    public IReadOnlyList<Cause> Flaws =>
        [.. (Commands?.Flaws ?? []).Select(flaw => new Cause(CauseKind.FaultNotAsPlanned, flaw))];

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        Commands!.InjectAsync(fault, node, cancel);

    public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        Commands!.HealAsync(fault, node, cancel);

    public Task UndoFaultsAsync() => Commands?.UndoAllAsync() ?? Task.CompletedTask;

    public async Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel)
    {
        var (status, _) = await AskAsync(Addresses[node], _statusTimeout, cancel);
        return status is null || HasStorageMetrics ? status
            : await status.WithReadinessAsync(
                _probe, Addresses[node], _statusTimeout, _time, cancel);
    }

    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var (status, state) = await AskAsync(Addresses[node], _sampleTimeout, cancel);
        _said[node] = status;
        return NodeStatus.Row(FormattableString.Invariant($"n{node}"), state, status?.Use ?? default, status);
    }

    /// <summary>Closes the connections and undoes any active faults. The cluster keeps running.</summary>
    public ValueTask DisposeAsync()
    {
        _ownProbe?.Dispose();
        return Commands?.DisposeAsync() ?? default;
    }

    /// <summary>
    /// Returns a node's status and state. A node that refuses the request is down. After a timeout the state is
    /// unknown, because the node may be paused, partitioned or just busy.
    /// </summary>
    private async Task<(NodeStatus? Status, string State)> AskAsync(
        string address, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = new TimeLimit(timeout, _time, cancel);
        try
        {
            var status = await _probe.StatusAsync(address, limit.Token);
            return (status, status is null ? "down" : "up");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return (null, "unknown");
        }
    }
}
