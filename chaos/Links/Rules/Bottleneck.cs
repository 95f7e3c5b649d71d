namespace Testbed.Links;

/// <summary>
/// A rate-limited resource that transmits one piece at a time: a link, or one direction of a network card.
/// </summary>
internal sealed class Bottleneck(double bytesPerSecond)
{
    private readonly Lock _lock = new();
    private long _freeAt;

    public double BytesPerSecond => bytesPerSecond;

    /// <summary>
    /// Schedules a piece. Returns the timestamp at which its transmission ends, and whether it had to queue.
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
