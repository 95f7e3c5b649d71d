namespace Testbed.Results;

/// <summary>Adds up the waits in the client's own queue.</summary>
internal sealed class PoolWaitSums
{
    private long _operations;
    private long _waited;
    private long _gaveUp;
    private long _maxNanos;
    private double _waitNanos;
    private double _latencyNanos;

    public void Add(in WindowSample sample)
    {
        _operations++;
        _latencyNanos += sample.LatencyNanos;
        if (sample.PoolWaitNanos > 0)
        {
            _waited++;
            _gaveUp += sample.EndedInQueue ? 1 : 0;
            _waitNanos += sample.PoolWaitNanos;
            _maxNanos = Math.Max(_maxNanos, sample.PoolWaitNanos);
        }
    }

    public void Add(PoolWaitSums other)
    {
        _operations += other._operations;
        _waited += other._waited;
        _gaveUp += other._gaveUp;
        _maxNanos = Math.Max(_maxNanos, other._maxNanos);
        _waitNanos += other._waitNanos;
        _latencyNanos += other._latencyNanos;
    }

    /// <summary>Returns null if no operation waited.</summary>
    public PoolWaitMetrics? ToMetrics() => _waited == 0 ? null : new PoolWaitMetrics(
        _operations, _waited, _gaveUp, Math.Round(_waitNanos / _waited / 1000, 3), Histograms.Micros(_maxNanos),
        Math.Round(_waitNanos / _latencyNanos, 4));
}
