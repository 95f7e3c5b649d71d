using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Kubernetes;

/// <summary>
/// Nodes that went away with their machines though no fault took them. Each is started again as soon as a
/// machine takes it, and the run says what happened.
/// </summary>
/// <param name="nodes">Number of nodes.</param>
/// <param name="start">Starts a node that is down; returns evidence that it serves.</param>
/// <param name="pause">Time before another try; null: a second.</param>
internal sealed class LostNodes(
    int nodes, Func<int, CancellationToken, Task<string>> start, TimeSpan? pause = null) : IAsyncDisposable
{
    private readonly LastingUndo _returns = new(nodes);
    private readonly string?[] _losses = new string?[nodes];

    /// <summary>What became of each, in a sentence; of several losses of a node the last one.</summary>
    public IReadOnlyList<string> Losses => [.. _losses.OfType<string>()];

    /// <summary>A node is lost.</summary>
    /// <param name="node">Which.</param>
    /// <param name="what">How, in a sentence without its end.</param>
    public void Add(int node, string what)
    {
        _losses[node] = what + ", and did not come back";
        _ = _returns.RunAsync(node, end => ReturnAsync(node, what, end), CancellationToken.None);
    }

    /// <summary>Afterwards none is started any more.</summary>
    public ValueTask DisposeAsync() => _returns.DisposeAsync();

    private async Task<string> ReturnAsync(int node, string what, CancellationToken end)
    {
        while (true)
        {
            try
            {
                var back = await start(node, end).ConfigureAwait(false);
                _losses[node] = $"{what}; then: {back}";
                return back;
            }
            catch (NodeControlException e)
            {
                // Mostly no machine takes it yet.
                _losses[node] = $"{what}, and did not come back: {e.Message}";
                await Task.Delay(pause ?? TimeSpan.FromSeconds(1), end).ConfigureAwait(false);
            }
        }
    }
}
