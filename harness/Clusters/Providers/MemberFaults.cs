using Testbed.Faults;
using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>Provides the membership faults: leadership transfer, removal and replacement.</summary>
internal sealed class MemberFaults(Cluster cluster) : IAsyncDisposable
{
    private readonly SemaphoreSlim _gate = new(1);
    private readonly LastingUndo _returns = new(cluster.Count);

    // The incarnation number that each node had as a voter when its most recent replacement began.
    private readonly long[] _replaced = new long[cluster.Count];

    public MemberChanges Changes { get; } = new(
        () => [.. cluster.Site.Nodes.Select(node => node.Address)], cluster.Options.Time, cluster.Options.Certificates);

    /// <summary>Changes the membership of an external store. Null for the built-in stores.</summary>
    public DescribedMembers? Described { get; } =
        cluster.Options.System.File is { } file ? new(cluster, file) : null;

    public IEnumerable<FaultProvider> Providers =>
    [
        new(
            FaultKinds.Transfer,
            (_, node, cancel) => OneAtATimeAsync(() => TransferAsync(node, cancel), cancel),
            (_, _, _) => Task.FromResult<FaultEvidence>("the new primary stays until the next election")),
        new(
            FaultKinds.Remove,
            (_, node, cancel) => OneAtATimeAsync(() => Changes.RemoveAsync(node, cancel), cancel),
            (_, node, cancel) =>
                _returns.RunAsync(node, end => OneAtATimeAsync(() => AddAsync(node, "", _ => { }, end), end), cancel)),
        new(
            FaultKinds.Replace,
            (_, node, cancel) => WipeAsync(node, cancel), (_, node, cancel) => RejoinAsync(node, cancel)),
    ];

    /// <summary>Cancels pending changes, so that no node is started or changed afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        await _returns.DisposeAsync();
        Changes.Dispose();
        _gate.Dispose();
    }

    /// <summary>Transfers leadership to the node, or to the next node if it is already the leader.</summary>
    private async Task<FaultEvidence> TransferAsync(int node, CancellationToken cancel)
    {
        var leader = await Changes.LeadsAsync(cancel);
        return await Changes.TransferAsync(leader == node ? (node + 1) % cluster.Count : node, cancel);
    }

    /// <summary>
    /// Adds a node as a new member. It is wiped first, because a removed node still has its old membership state.
    /// </summary>
    public Task<FaultEvidence> AddAsync(int node, string address, Action<string> progress, CancellationToken cancel) =>
        Changes.AddAsync(
            node, address,
            async token =>
            {
                _ = await cluster[node].WipeAsync(token);
                progress($"{cluster[node].Name} is {await cluster[node].StartAsync(token)}");
            },
            progress, cancel);

    /// <summary>Begins a replacement by killing the node and deleting its data.</summary>
    public async Task<FaultEvidence> WipeAsync(int node, CancellationToken cancel)
    {
        _replaced[node] = cluster.Options.System.BuiltIn is { ChangesMembers: true }
            ? long.Max(1, await Changes.VoterAsync(node, cancel)) : 0;
        return await cluster[node].WipeAsync(cancel);
    }

    /// <summary>
    /// Completes a replacement: starts the empty node and waits until it has replaced the old member.
    /// </summary>
    public async Task<FaultEvidence> RejoinAsync(int node, CancellationToken cancel)
    {
        var started = await (Described?.RejoinAsync(node, cancel) ?? cluster[node].EnsureRunningAsync(cancel));
        return _replaced[node] == 0 ? started
            : started.Then(await Changes.ReplacedAsync(node, _replaced[node], cancel));
    }

    private async Task<FaultEvidence> OneAtATimeAsync(Func<Task<FaultEvidence>> act, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            return await act();
        }
        finally
        {
            _gate.Release();
        }
    }
}
