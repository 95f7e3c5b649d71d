namespace Testbed.Workloads.Distributions;

/// <summary>
/// YCSB's "latest" distribution. It selects a record at a zipfian-distributed distance from the newest acknowledged
/// record.
/// </summary>
internal sealed class SkewedLatestDistribution(RecordCounter records) : Distribution
{
    private readonly ZipfianDistribution _distance = new(0, Math.Max(records.Limit - 1, 0));

    public override long Next(SeededRandom random)
    {
        var newest = records.Limit;
        return newest - _distance.NextAmong(random, newest);
    }
}
