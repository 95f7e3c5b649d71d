namespace Testbed.Workloads.Distributions;

/// <summary>
/// Selects a histogram bucket i with probability proportional to its weight, and returns the bucket's upper bound, (i +
/// 1) * blockSize.
/// </summary>
internal sealed class HistogramDistribution : Distribution
{
    private readonly List<long> _lengths = [];
    private readonly List<long> _lastDraws = [];

    public HistogramDistribution(long blockSize, IEnumerable<long> weights)
    {
        foreach (var (bucket, weight) in weights.Index().Where(each => each.Item > 0))
        {
            _lengths.Add((bucket + 1) * blockSize);
            _lastDraws.Add(_lastDraws.LastOrDefault(-1) + weight);
        }
    }

    public override long Next(SeededRandom random)
    {
        var at = _lastDraws.BinarySearch(random.Below(_lastDraws[^1] + 1));
        return _lengths[at < 0 ? ~at : at];
    }
}
