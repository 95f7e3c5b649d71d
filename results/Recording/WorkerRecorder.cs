namespace Testbed.Results;

/// <summary>
/// Takes the completed operations of one worker. The collector of <see cref="RunRecorder"/> swaps its list for an
/// empty one, so the worker never waits while operations are summed up.
/// </summary>
public sealed class WorkerRecorder
{
    /// <summary>Operations that may wait for the collector; then the worker waits.</summary>
    private const int MaxWaiting = 2 << 20;

    private readonly DoubleBuffer<CompletedOperation> _waiting = new(MaxWaiting);

    public void Record(params ReadOnlySpan<CompletedOperation> operations)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(operations.Length, MaxWaiting);
        while (!_waiting.TryAdd(operations))
        {
            Thread.Sleep(1);
        }
    }

    /// <summary>Collector only: everything recorded since the last call, good until the next.</summary>
    internal ReadOnlySpan<CompletedOperation> Drain() => _waiting.Take();
}
