using Testbed.Injectors;

namespace Testbed.Harness.Clusters.Providers;

/// <summary>
/// Runs undo operations that are not idempotent, at most one per node. If a caller stops waiting, as at the end of a
/// run, the operation continues, and the next call waits for that same operation.
/// </summary>
internal sealed class LastingUndo(int nodes) : IAsyncDisposable
{
    private readonly Task<FaultEvidence>?[] _under = new Task<FaultEvidence>?[nodes];
    private readonly CancellationTokenSource _end = new();

    /// <summary>
    /// Waits for the node's pending undo operation, or starts <paramref name="undo"/> if there is none. The operation
    /// itself is cancelled only on disposal.
    /// </summary>
    public async Task<FaultEvidence> RunAsync(
        int node, Func<CancellationToken, Task<FaultEvidence>> undo, CancellationToken cancel)
    {
        var under = _under[node] ??= undo(_end.Token);
        try
        {
            return await under.WaitAsync(cancel);
        }
        finally
        {
            _under[node] = under.IsCompleted ? null : under;
        }
    }

    /// <summary>Cancels the pending operations and waits for them to finish.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_end.IsCancellationRequested)
        {
            return;
        }

        await _end.CancelAsync();
        foreach (var under in _under)
        {
            await ((Task?)under ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        _end.Dispose();
    }
}
