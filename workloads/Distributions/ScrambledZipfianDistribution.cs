namespace Testbed.Workloads.Distributions;

/// <summary>
/// YCSB's scrambled zipfian distribution. It draws one of 10^10 + 1 zipfian ranks, hashes it, and reduces it modulo the
/// item count. Popular items are scattered over the range and stay popular when items are added.
/// </summary>
/// <param name="min">The smallest value.</param>
/// <param name="max">The largest value, or its initial setting if <paramref name="growing"/> is given.</param>
/// <param name="growing">The record counter, or null for a fixed range. The range doubles whenever the record count
/// exceeds it. If the selected record does not exist yet, the hash is reduced modulo the previous range instead (linear
/// hashing).</param>
internal sealed class ScrambledZipfianDistribution(long min, long max, RecordCounter? growing = null)
    : Distribution
{
    /// <summary>YCSB's ranks range from 0 to this number, inclusive.</summary>
    public const long LastRank = 10_000_000_000;

    /// <summary>YCSB's precomputed zeta for 10^10 + 1 items.</summary>
    public const double ZetaN = 26.46902820178302;

    private readonly ZipfianDistribution _rank = new(0, LastRank, ZetaN);
    private readonly ulong _firstItems = (ulong)(max - min + 1);
    private ulong _items = (ulong)(max - min + 1);

    /// <inheritdoc/>
    public override long Next(SeededRandom random)
    {
        var hash = (ulong)Fnv.HashNumber(_rank.Next(random));
        if (growing is null)
        {
            return min + (long)(hash % _items);
        }

        var records = (ulong)(growing.Limit - min + 1);
        while (records > _items)
        {
            _items *= 2;
        }

        var number = hash % _items;
        return min + (long)(number >= records && _items > _firstItems ? hash % (_items / 2) : number);
    }
}
