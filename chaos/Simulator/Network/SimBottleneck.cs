namespace Testbed.Simulator;

/// <summary>A bandwidth limit that transmits one frame at a time: a link, or one direction of a network card.</summary>
internal sealed class SimBottleneck
{
    private const long PicosPerMicro = 1_000_000;

    private long _freeAt;

    /// <summary>The transmission time per byte, in picoseconds. Zero means unlimited bandwidth.</summary>
    public long ByteTime { get; set; }

    /// <summary>Queues a frame and returns the microseconds until it has been transmitted.</summary>
    public long Pass(long now, int bytes)
    {
        if (ByteTime == 0)
        {
            return 0;
        }

        _freeAt = Math.Max(now, _freeAt) + (bytes * ByteTime / PicosPerMicro);
        _freeAt = Math.Min(now + SimLink.MaxAddedMicros, _freeAt);
        return _freeAt - now;
    }
}
