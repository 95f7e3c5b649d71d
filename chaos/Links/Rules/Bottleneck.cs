namespace Testbed.Links;

/// <summary>
/// Models a rate-limited resource that transmits one chunk of data at a time, such as a link or one direction of a
/// network card.
/// </summary>
internal sealed class Bottleneck(double bytesPerSecond)
{
    private readonly Lock _lock = new();
    private long _freeAt;

    public double BytesPerSecond => bytesPerSecond;

    /// <summary>
    /// Schedules the transmission of a chunk. Returns the timestamp at which it ends, and whether the chunk had to
    /// queue.
    /// </summary>
    public (long ThroughAt, bool HasQueued) Pass(int bytes, long now)
    {
        lock (_lock)
        {
            var hasQueued = _freeAt > now;
            _freeAt = Math.Max(now, _freeAt) + LinkPace.Ticks(bytes / bytesPerSecond);
            return (_freeAt, hasQueued);
        }
    }
}
