using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Members that come, go and change places under load.</summary>
internal sealed class MemberFaults(Cluster cluster) : IAsyncDisposable
{
    private readonly SemaphoreSlim _gate = new(1);
    private readonly LastingUndo _returns = new(cluster.Count);
    private readonly MemberChanges _changes =
        new(() => [.. cluster.Site.Nodes.Select(node => node.Address)], cluster.Options.Certificates);

    // By node: the incarnation that voted when it was last replaced.
    private readonly long[] _replaced = new long[cluster.Count];

    public IEnumerable<FaultProvider> Providers =>
    [
        new(
            FaultKinds.Transfer,
            (_, node, cancel) => OneAtATimeAsync(() => TransferAsync(node, cancel), cancel),
            (_, _, _) => Task.FromResult<FaultEvidence>("it leads until the next election")),
        new(
            FaultKinds.Remove,
            (_, node, cancel) => OneAtATimeAsync(() => _changes.RemoveAsync(node, cancel), cancel),
            (_, node, cancel) =>
                _returns.RunAsync(node, end => OneAtATimeAsync(() => AddAsync(node, end), end), cancel)),
        new(FaultKinds.Replace, WipeAsync, StartReplacedAsync),
    ];

    /// <summary>Afterwards no node is started or changed any more.</summary>
    public async ValueTask DisposeAsync()
    {
        await _returns.DisposeAsync().ConfigureAwait(false);
        _changes.Dispose();
        _gate.Dispose();
    }

    /// <summary>Whoever leads cannot take over from itself: then the next node does.</summary>
    private async Task<string> TransferAsync(int node, CancellationToken cancel)
    {
        var leader = await _changes.LeadsAsync(cancel).ConfigureAwait(false);
        return await _changes.TransferAsync(leader == node ? (node + 1) % cluster.Count : node, cancel)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// A removed node's process still believes in its old part: the member that comes is new.
    /// </summary>
    private Task<string> AddAsync(int node, CancellationToken cancel) => _changes.AddAsync(
        node, "",
        async token =>
        {
            _ = await cluster[node].WipeAsync(token).ConfigureAwait(false);
            _ = await cluster[node].StartAsync(token).ConfigureAwait(false);
        },
        _ => { }, cancel);

    private async Task<FaultEvidence> WipeAsync(PlannedFault fault, int node, CancellationToken cancel)
    {
        _replaced[node] = cluster.Options.System.ChangesMembers
            ? long.Max(1, await _changes.VoterAsync(node, cancel).ConfigureAwait(false)) : 0;
        return await cluster[node].WipeAsync(cancel).ConfigureAwait(false);
    }

    private async Task<FaultEvidence> StartReplacedAsync(
        PlannedFault fault, int node, CancellationToken cancel)
    {
        var started = await cluster[node].EnsureRunningAsync(cancel).ConfigureAwait(false);
        return _replaced[node] == 0 ? started
            : started.Then(await _changes.ReplacedAsync(node, _replaced[node], cancel).ConfigureAwait(false));
    }

    private async Task<FaultEvidence> OneAtATimeAsync(Func<Task<string>> act, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await act().ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }
}
