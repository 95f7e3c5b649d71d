namespace Testbed.Workloads.Distributions;

/// <summary>
/// Sends a given fraction of operations to a hot set at the start of the key range, choosing uniformly within the hot
/// and cold sets. If one set is empty, the other is used (YCSB divides by zero in that case).
/// </summary>
internal sealed class HotspotDistribution : Distribution
{
    private readonly long _min;
    private readonly long _hot;
    private readonly long _cold;
    private readonly double _hotOperationFraction;

    public HotspotDistribution(long min, long max, double hotDataFraction, double hotOperationFraction)
    {
        var count = max - min + 1;
        _min = min;
        _hot = (long)(count * hotDataFraction);
        _cold = count - _hot;
        _hotOperationFraction = _hot == 0 ? 0 : _cold == 0 ? 1 : hotOperationFraction;
    }

    public override long Next(SeededRandom random) =>
        random.NextUnit() < _hotOperationFraction
            ? _min + random.Below(_hot)
            : _min + _hot + random.Below(_cold);
}
