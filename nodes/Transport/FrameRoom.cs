using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>
/// The memory of frames that have begun to arrive, bounded for many streams together. A frame reserves its
/// whole length first, so whoever is let in can finish. While room is wanted, a frame that has stalled loses
/// its connection. Any thread may call anything.
/// </summary>
internal sealed class FrameRoom(TimeProvider time)
{
    public const long LimitBytes = 128L * 1024 * 1024;

    /// <summary>A call that waits still fills its HTTP/2 window, so their number is bounded.</summary>
    public const int MaxWaiting = 128;

    /// <summary>A frame has stalled when less than 64 KiB of it came within this time.</summary>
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

    /// <summary>Bytes of frames that are unfinished, or have ended so since this was asked last.</summary>
    public long TakeSpike() => Bytes + Interlocked.Exchange(ref _abandonedBytes, 0);

    /// <summary>Waits for room; large frames take turns, so that none starves.</summary>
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
                    $"too many requests are still arriving (limit of the node: {LimitBytes >> 20} MiB)");
            }

            await _queue.WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                while (!TryReserve(frame, bytes))
                {
                    await Task.Delay(RetryDelay, time, cancel).ConfigureAwait(false);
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

                // Under the lock: once its frame is released, a call's context may serve another call.
                Release(slowest, isAbandoned: true);
                slowest.Abort();
            }

            // Left to itself, .NET lets abandoned frames pile up to several times the limit.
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
