namespace Testbed.Ecc;

/// <summary>
/// Tracks the 95th percentile of a node's last 64 response times. Of the replies that arrive within the same
/// millisecond, only the slowest is sampled. Otherwise, under load, the last few replies of a single frame would fill
/// the window and make the estimate too low. Most reads would then be hedged to all nodes, just when the nodes are
/// overloaded.
/// </summary>
internal sealed class LatencyWindow(long initialMicros)
{
    private const int Size = 64;
    private const int SamplesPerUpdate = 16;
    private const long GrainMicros = 1_000;

    private readonly long[] _samples = new long[Size];
    private readonly long[] _sorted = new long[Size];
    private int _count;
    private int _last = -1;
    private long _lastBegunAt;

    internal long P95Micros { get; private set; } = initialMicros;

    /// <summary>Adds a sample. Returns true if the percentile was recomputed.</summary>
    internal bool Add(long micros, long now)
    {
        var isFull = _count == Size;
        if (isFull && now - _lastBegunAt < GrainMicros)
        {
            _samples[_last] = Math.Max(_samples[_last], micros);
            return false;
        }

        // Recompute the percentile as soon as latency rises, because a low estimate causes unnecessary hedged reads.
        var hasRisen = isFull && _samples[_last] > P95Micros;
        (_last, _lastBegunAt) = ((_last + 1) % Size, now);
        _samples[_last] = micros;
        _count = Math.Min(_count + 1, Size);
        if (!hasRisen && (_last + 1) % SamplesPerUpdate != 0)
        {
            return false;
        }

        _samples.AsSpan(0, _count).CopyTo(_sorted);
        _sorted.AsSpan(0, _count).Sort();
        P95Micros = _sorted[_count * 95 / 100];
        return true;
    }
}
