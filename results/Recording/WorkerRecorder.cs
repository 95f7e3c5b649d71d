namespace Testbed.Results;

/// <summary>
/// Buffers the completed operations of one worker. The collector of <see cref="RunRecorder"/> swaps the buffer for an
/// empty one, so the worker never waits for aggregation.
/// </summary>
public sealed class WorkerRecorder
{
    /// <summary>The maximum number of buffered operations. The worker blocks when the buffer is full.</summary>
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

    /// <summary>
    /// Returns the operations recorded since the last call. The span is valid until the next call. Only the collector
    /// may call this.
    /// </summary>
    internal ReadOnlySpan<CompletedOperation> Drain() => _waiting.Take();
}
