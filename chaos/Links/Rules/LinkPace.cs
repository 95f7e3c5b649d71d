using System.Diagnostics;

namespace Testbed.Links;

/// <summary>Statistics on a link's traffic since the link was slowed down.</summary>
/// <param name="Pieces">The number of chunks forwarded. A chunk is the data from one socket read.</param>
/// <param name="TotalMicros">The total time that chunks spent in the proxy.</param>
/// <param name="MaxMicros">The longest time that a chunk spent in the proxy.</param>
/// <param name="Queued">The number of chunks that had to queue because of the bandwidth limit.</param>
/// <param name="Late">The number of chunks that were delayed much longer than configured.</param>
/// <param name="MedianMicros">The median time that the most recent chunks spent in the proxy.</param>
internal readonly record struct PaceMetrics(
    long Pieces, long TotalMicros, long MaxMicros, long Queued, long Late, long MedianMicros);

/// <summary>
/// Computes the delivery times for one (source, sink) pair on a slow link. All connections between the two parties
/// share one instance, as they would share a wire.
/// </summary>
internal sealed class LinkPace(LinkRule rule, Bottleneck[] bottlenecks)
{
    // The maximum number of bytes that a typical TCP connection has in flight.
    private const int MaxUnderWay = 4 << 20;

    // Limits the queue per connection, as a router does. A longer queue would delay the other connections.
    private const double MaxQueuedSeconds = 0.1;

    // Split each second's bandwidth into at least this many chunks, so that connections share it fairly.
    private const int TurnsPerSecond = 100;
    private const int MinPiece = 1024;

    // A chunk counts as late only if it is overdue by more than half the configured delay and by more than this
    // threshold, which allows for thread wake-up latency.
    private static readonly TimeSpan MinLateness = TimeSpan.FromMicroseconds(200);

    private readonly Lock _lock = new();
    private readonly long[] _latestMicros = new long[255];
    private readonly double _lowestRate = bottlenecks.Min(one => (double?)one.BytesPerSecond) ?? double.MaxValue;
    private PaceMetrics _metrics;

    public LinkRule Rule => rule;

    /// <summary>The number of bytes that a connection may have in flight before the proxy stops reading.</summary>
    public int Window =>
        (int)Math.Clamp(_lowestRate * (rule.Delay.TotalSeconds + MaxQueuedSeconds), MinPiece, MaxUnderWay);

    /// <summary>The maximum number of bytes per read.</summary>
    public int Piece => (int)Math.Clamp(_lowestRate / TurnsPerSecond, MinPiece, MaxUnderWay);

    public PaceMetrics Metrics
    {
        get
        {
            lock (_lock)
            {
                var latest = _latestMicros[..(int)Math.Clamp(_metrics.Pieces, 1, _latestMicros.Length)];
                Array.Sort(latest);
                return _metrics with { MedianMicros = latest[latest.Length / 2] };
            }
        }
    }

    public static long Ticks(double seconds) => (long)Math.Ceiling(seconds * Stopwatch.Frequency);

    /// <summary>Schedules a chunk of data and returns its delivery time as a <c>Stopwatch</c> timestamp.</summary>
    public long ArrivalOf(int bytes, long readAt)
    {
        // Transmission is pipelined across the bottlenecks, so take the latest finish time instead of summing the
        // times.
        var throughAt = readAt;
        var hasQueued = false;
        foreach (var bottleneck in bottlenecks)
        {
            var passage = bottleneck.Pass(bytes, readAt);
            throughAt = Math.Max(throughAt, passage.ThroughAt);
            hasQueued |= passage.HasQueued;
        }

        if (hasQueued)
        {
            lock (_lock)
            {
                _metrics = _metrics with { Queued = _metrics.Queued + 1 };
            }
        }

        var swing = ((Random.Shared.NextDouble() * 2) - 1) * rule.Jitter.TotalSeconds;
        return throughAt + Ticks(Math.Max(0, rule.Delay.TotalSeconds + swing));
    }

    /// <summary>Records how long a forwarded chunk spent in the proxy, and how late it was delivered.</summary>
    public void Passed(TimeSpan took, TimeSpan overdue)
    {
        var micros = (long)took.TotalMicroseconds;
        var asked = rule.Delay + rule.Jitter;
        var isLate = asked > TimeSpan.Zero && overdue > asked / 2 && overdue > MinLateness;
        lock (_lock)
        {
            _latestMicros[_metrics.Pieces % _latestMicros.Length] = micros;
            _metrics = _metrics with
            {
                Pieces = _metrics.Pieces + 1,
                TotalMicros = _metrics.TotalMicros + micros,
                MaxMicros = Math.Max(_metrics.MaxMicros, micros),
                Late = _metrics.Late + (isLate ? 1 : 0),
            };
        }
    }
}
