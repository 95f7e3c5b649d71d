using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Undoings that take steps which cannot be taken twice. Whoever gives up waiting for one, as a run does at
/// its end, leaves it at work, and waits for the same one when it asks again. One at a time for each node.
/// </summary>
internal sealed class LastingUndo(int nodes) : IAsyncDisposable
{
    private readonly Task<FaultEvidence>?[] _under = new Task<FaultEvidence>?[nodes];
    private readonly CancellationTokenSource _end = new();

    /// <summary>
    /// Waits for the undoing of a node that is under way, or else for <paramref name="undo"/>, which is
    /// cancelled only when this object ends.
    /// </summary>
    public async Task<FaultEvidence> RunAsync(
        int node, Func<CancellationToken, Task<FaultEvidence>> undo, CancellationToken cancel)
    {
        var under = _under[node] ??= undo(_end.Token);
        try
        {
            return await under.WaitAsync(cancel).ConfigureAwait(false);
        }
        finally
        {
            _under[node] = under.IsCompleted ? null : under;
        }
    }

    /// <summary>Cancels what is under way, and returns once nothing is.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_end.IsCancellationRequested)
        {
            return;
        }

        await _end.CancelAsync().ConfigureAwait(false);
        foreach (var under in _under)
        {
            await ((Task?)under ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _end.Dispose();
    }
}
