using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>
/// Limits the memory of partially received frames across all streams. A frame reserves its full length up front, so
/// every admitted frame can complete. When memory is needed, connections with stalled frames are aborted. Thread-safe.
/// </summary>
internal sealed class FrameMemoryBudget(TimeProvider time)
{
    public const long LimitBytes = 128L * 1024 * 1024;

    /// <summary>The maximum number of waiting calls. Each still buffers up to a full HTTP/2 window.</summary>
    public const int MaxWaiting = 128;

    /// <summary>A frame is stalled if less than 64 KiB of it arrives within this time.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(5);

    private readonly SemaphoreSlim _queue = new(1, 1);
    private readonly Lock _lock = new();
    private readonly Dictionary<IncomingFrame, int> _reserved = [];
    private long _bytes;
    private long _abandonedBytes;
    private long _uncollectedBytes;
    private int _waiting;

    public TimeProvider Time => time;

    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>
    /// Returns the bytes reserved by incomplete frames, plus those of frames abandoned since the last call.
    /// </summary>
    public long TakeSpike() => Bytes + Interlocked.Exchange(ref _abandonedBytes, 0);

    /// <summary>Waits until the bytes can be reserved. Large frames queue up, so that none starves.</summary>
    public async ValueTask ReserveAsync(IncomingFrame frame, int bytes, CancellationToken cancel)
    {
        var skipsQueue = bytes <= Limits.FrameTargetBytes || Volatile.Read(ref _waiting) == 0;
        if (skipsQueue && TryReserve(frame, bytes))
        {
            return;
        }

        try
        {
            if (Interlocked.Increment(ref _waiting) > MaxWaiting)
            {
                throw new StreamEndedException(StreamEnd.NoRoom,
                    $"too many partially received requests (the node's buffer limit is {LimitBytes >> 20} MiB)");
            }

            await _queue.WaitAsync(cancel);
            try
            {
                while (!TryReserve(frame, bytes))
                {
                    await Task.Delay(RetryDelay, time, cancel);
                }
            }
            finally
            {
                _queue.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    public void Release(IncomingFrame frame, bool isAbandoned)
    {
        lock (_lock)
        {
            _reserved.Remove(frame, out var bytes);
            _bytes -= bytes;
            if (isAbandoned)
            {
                Interlocked.Add(ref _abandonedBytes, bytes);
                _uncollectedBytes += bytes;
            }
        }
    }

    private bool TryReserve(IncomingFrame frame, int bytes)
    {
        lock (_lock)
        {
            while (_bytes + bytes > LimitBytes)
            {
                var slowest = _reserved.Keys.MinBy(other => other.LastProgress);
                if (slowest is null || time.GetElapsedTime(slowest.LastProgress) < StallTimeout)
                {
                    return false;
                }

                // Abort under the lock, because once the frame is released its context may be reused for another call.
                Release(slowest, isAbandoned: true);
                slowest.Abort();
            }

            // Without a forced collection, abandoned frames accumulate to several times the limit.
            if (_uncollectedBytes >= LimitBytes / 2)
            {
                _uncollectedBytes = 0;
                GC.Collect();
            }

            frame.LastProgress = time.GetTimestamp();
            _reserved.Add(frame, bytes);
            _bytes += bytes;
            return true;
        }
    }
}
