namespace Testbed.Workloads.Distributions;

/// <summary>
/// Generates exponentially distributed integers, <c>percentile</c> percent of which are below <c>range</c>. YCSB
/// selects a record by subtracting such a value from the newest record's number.
/// </summary>
internal sealed class ExponentialDistribution(double percentile, double range) : Distribution
{
    private readonly double _mean = range / -StableMath.Log(1 - (percentile / 100));

    public override long Next(SeededRandom random) =>
        (long)Math.Min(-StableMath.Log(1 - random.NextUnit()) * _mean, 1L << 62);
}
