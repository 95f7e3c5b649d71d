namespace Testbed.Harness.Clusters;

/// <summary>One thing at a time is done to each node of a cluster.</summary>
/// <param name="nodes">Number of nodes.</param>
internal sealed class NodeGates(int nodes)
{
    private readonly SemaphoreSlim[] _gates =
        [.. Enumerable.Range(0, nodes).Select(_ => new SemaphoreSlim(1))];

    /// <summary>Waits until nothing else is done to the node, and does this.</summary>
    public async Task<string> PassAsync(int node, Func<Task<string>> act, CancellationToken cancel)
    {
        await _gates[node].WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            return await act().ConfigureAwait(false);
        }
        finally
        {
            _gates[node].Release();
        }
    }
}
