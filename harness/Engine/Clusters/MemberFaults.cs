using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Faults that are no faults of a machine: members that come, go and change places under load.
/// </summary>
internal sealed class MemberFaults(
    Func<IReadOnlyList<string>> addresses, int nodes, string? certificates = null) : IAsyncDisposable
{
    private readonly SemaphoreSlim _gate = new(1);
    private readonly MemberChanges _changes = new(addresses, certificates);
    private readonly LastingUndo _returns = new(nodes);

    /// <summary>Hands a node the leadership, which needs no undo.</summary>
    public FaultMeans Transfer => new(
        FaultKinds.Transfer,
        (_, node, cancel) => OneAtATimeAsync(() => TransferAsync(node, cancel), cancel),
        (_, _, _) => Task.FromResult("it leads until the next election"));

    /// <summary>Takes a node out, and later in again.</summary>
    /// <param name="restartEmpty">
    /// A removed node's process still believes in its old part: the member that comes is a new one.
    /// </param>
    public FaultMeans Remove(Func<int, CancellationToken, Task> restartEmpty) => new(
        FaultKinds.Remove,
        (_, node, cancel) => OneAtATimeAsync(() => _changes.RemoveAsync(node, cancel), cancel),
        (_, node, cancel) => _returns.RunAsync(
            node,
            end => OneAtATimeAsync(
                () => _changes.AddAsync(node, "", token => restartEmpty(node, token), _ => { }, end), end),
            cancel));

    /// <summary>The life of a node that votes now; 0 for none.</summary>
    public Task<long> VoterAsync(int node, CancellationToken cancel) => _changes.VoterAsync(node, cancel);

    /// <summary>Waits until a later life of the node votes.</summary>
    public Task<string> ReplacedAsync(int node, long former, CancellationToken cancel) =>
        _changes.ReplacedAsync(node, former, cancel);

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
        return await _changes.TransferAsync(leader == node ? (node + 1) % nodes : node, cancel)
            .ConfigureAwait(false);
    }

    private async Task<string> OneAtATimeAsync(Func<Task<string>> act, CancellationToken cancel)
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
