namespace Testbed.Transport;

/// <summary>
/// Provides backpressure by counting queued bytes and making producers wait while the count exceeds a limit. The count
/// can overshoot by the amount that a producer adds at once. Bytes are also counted in the parent gate <c>whole</c>, if
/// there is one. Thread-safe.
/// </summary>
internal sealed class ByteGate(long limitBytes, ByteGate? whole = null)
{
    private long _bytes;
    private bool _open;
    private TaskCompletionSource? _waiter;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>True if producers can proceed without waiting.</summary>
    public bool IsPassable => Bytes <= limitBytes || Volatile.Read(ref _open);

    public void Enter(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        whole?.Enter(bytes);
    }

    /// <summary>Subtracts bytes, and releases the waiters if the count is within the limit.</summary>
    public void Leave(long bytes)
    {
        whole?.Leave(bytes);

        // Interlocked.Add is a full fence, so either this thread sees the waiter or the waiter sees the new count.
        if (Interlocked.Add(ref _bytes, -bytes) <= limitBytes)
        {
            Interlocked.Exchange(ref _waiter, null)?.TrySetResult();
        }
    }

    /// <summary>Releases all waiters and disables backpressure permanently. Called when the stream ends.</summary>
    public void Open()
    {
        Volatile.Write(ref _open, true);
        Interlocked.MemoryBarrier();
        Interlocked.Exchange(ref _waiter, null)?.TrySetResult();
    }

    /// <summary>Completes when the count is within the limit.</summary>
    public ValueTask WaitAsync()
    {
        if (IsPassable)
        {
            return ValueTask.CompletedTask;
        }

        var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var waiter = Interlocked.CompareExchange(ref _waiter, fresh, null) ?? fresh;
        if (IsPassable)
        {
            // Remove the waiter before completing it, or later callers would find it and pass without waiting.
            Interlocked.CompareExchange(ref _waiter, null, waiter);
            waiter.TrySetResult();
        }

        return new ValueTask(waiter.Task);
    }
}
