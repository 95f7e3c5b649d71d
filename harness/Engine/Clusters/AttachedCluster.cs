using Testbed.Faults;
using Testbed.Harness.Clusters.Providers;
using Testbed.Harness.Systems;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Clusters;

/// <summary>
/// A cluster that runs already and is only attached to: it has no life cycle here. All states and metrics are
/// what its nodes say of themselves, and faults are its description's commands.
/// </summary>
internal sealed class AttachedCluster : ICluster
{
    // A sample must not hold up the next; a metric that decides something may take longer.
    private static readonly TimeSpan SampleTimeout = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);

    private readonly INodeProbe _probe;
    private readonly IDisposable? _ownProbe;
    private readonly NodeStatus?[] _said;
    private readonly LeaderClaims _leaderClaims = new();

    /// <summary>A cluster whose nodes listen at these addresses, in node order.</summary>
    /// <param name="addresses">host:port of every node.</param>
    /// <param name="probe">How to ask them; null: as their system says.</param>
    /// <param name="system">What they are; null: built-in nodes.</param>
    /// <param name="certificates">Directory with the cluster's certificate; null: no TLS.</param>
    public AttachedCluster(
        IReadOnlyList<string> addresses, INodeProbe? probe = null, SystemDescription? system = null,
        string? certificates = null)
    {
        Addresses = addresses;
        _said = new NodeStatus?[addresses.Count];
        TellsStored = system is not { HasStorageMetrics: false };
        _probe = probe ?? system?.CreateProbe(NodePlace.Of(addresses), certificates)
            ?? new GrpcNodeProbe(certificates);
        _ownProbe = probe is null ? _probe as IDisposable : null;
    }

    /// <summary>Never raised: why a node of others ended cannot be known from here.</summary>
    public event Action<NodeFailure>? UnexpectedExit
    {
        add { }
        remove { }
    }

    public IReadOnlyList<string> Addresses { get; }

    public int Count => Addresses.Count;

    public bool TellsStored { get; }

    public IReadOnlyList<NodeStatus?> LastStatuses => _said;

    /// <summary>There where faults are planned.</summary>
    public CommandFaults? Commands { get; init; }

    public IReadOnlyList<Cause> Flaws =>
        [.. (Commands?.Flaws ?? []).Select(flaw => new Cause(CauseKind.FaultNotAsPlanned, flaw))];

    public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        Commands!.InjectAsync(fault, node, cancel);

    public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
        Commands!.HealAsync(fault, node, cancel);

    public async Task<int?> LeaderAsync(CancellationToken cancel) =>
        _leaderClaims.Observe(await Task.WhenAll(
            Enumerable.Range(0, Count).Select(i => StatusAsync(i, cancel))).ConfigureAwait(false));

    public async Task<NodeStatus?> StatusAsync(int node, CancellationToken cancel)
    {
        var (status, _) = await AskAsync(Addresses[node], StatusTimeout, cancel).ConfigureAwait(false);
        return status is null || TellsStored ? status
            : await status.WithReadinessAsync(
                _probe, Addresses[node], StatusTimeout, TimeProvider.System, cancel)
                .ConfigureAwait(false);
    }

    public async Task<NodeRow> SampleAsync(int node, CancellationToken cancel)
    {
        var (status, state) = await AskAsync(Addresses[node], SampleTimeout, cancel).ConfigureAwait(false);
        _said[node] = status;
        return NodeStatus.Row(FormattableString.Invariant($"n{node}"), state, status?.Use ?? default, status);
    }

    /// <summary>Lets go of the connections; the cluster stays, without its faults.</summary>
    public ValueTask DisposeAsync()
    {
        _ownProbe?.Dispose();
        return Commands?.DisposeAsync() ?? default;
    }

    /// <summary>
    /// What a node says and how it is: one that refuses is down; one that takes too long may be paused, cut
    /// off or only busy, which nobody can tell from here.
    /// </summary>
    private async Task<(NodeStatus? Status, string State)> AskAsync(
        string address, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            var status = NodeStatus.Of(await _probe.StatusAsync(address, limit.Token).ConfigureAwait(false));
            return (status, status is null ? "down" : "up");
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return (null, "unknown");
        }
    }
}
