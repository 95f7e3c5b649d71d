using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>
/// A stream's or call's reservation in a <see cref="FrameMemoryBudget"/> for the frame being received. Used only by that
/// stream's reader.
/// </summary>
/// <param name="abort">Aborts the connection or call. May be called from any thread and must not block.</param>
internal sealed class IncomingFrame(Action abort) : IDisposable
{
    // Frames up to this size need no reservation, since every stream already uses that much memory.
    private const int FreeBytes = 4 * 1024;

    private long _lastProgress;
    private long _bytesAtProgress;
    private bool _isReserved;

    /// <summary>
    /// The memory budget. Null until the handshake identifies the sender; until then, frames are limited to the size of
    /// a handshake.
    /// </summary>
    public FrameMemoryBudget? Room { get; set; }

    /// <summary>The time at which the frame was admitted or last grew by 64 KiB. May be read from any thread.</summary>
    public long LastProgress
    {
        get => Volatile.Read(ref _lastProgress);
        set => Volatile.Write(ref _lastProgress, value);
    }

    public void Abort() => abort();

    /// <summary>
    /// Reports that part of a frame has arrived. Completes when the rest may be read, or throws if the frame is
    /// rejected.
    /// </summary>
    public async ValueTask GoOnAsync(int bytes, long cameBytes, CancellationToken cancel)
    {
        if (Room is not { } room)
        {
            if (bytes > FrameHello.MaxFrameBytes)
            {
                throw StreamEndedException.NoHandshake();
            }
        }
        else if (!_isReserved && bytes > FreeBytes)
        {
            await room.ReserveAsync(this, bytes, cancel);
            (_isReserved, _bytesAtProgress) = (true, cameBytes);
        }
        else if (_isReserved && cameBytes - _bytesAtProgress >= Limits.FrameTargetBytes)
        {
            (LastProgress, _bytesAtProgress) = (room.Time.GetTimestamp(), cameBytes);
        }
    }

    public void Finish() => Release(isAbandoned: false);

    public void Dispose() => Release(isAbandoned: true);

    private void Release(bool isAbandoned)
    {
        if (_isReserved)
        {
            _isReserved = false;
            Room!.Release(this, isAbandoned);
        }
    }
}
