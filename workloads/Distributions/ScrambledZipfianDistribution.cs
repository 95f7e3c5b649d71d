namespace Testbed.Workloads.Distributions;

/// <summary>
/// YCSB's scrambled zipfian: a zipfian rank among 10^10 + 1, hashed, modulo the number of items. Popular
/// numbers lie scattered over min to max, and stay popular when items are added.
/// </summary>
/// <param name="min">The least number.</param>
/// <param name="max">The largest number; with <paramref name="growing"/> only the first largest.</param>
/// <param name="growing">
/// The records there are, when they may outgrow max: each time they do, the range doubles, and a number whose
/// record is still to come stands for the one it had in half the range (linear hashing). Null: it stays.
/// </param>
internal sealed class ScrambledZipfianDistribution(long min, long max, RecordCounter? growing = null)
    : Distribution
{
    /// <summary>YCSB's range of ranks is 0 to this number, both included.</summary>
    public const long LastRank = 10_000_000_000;

    /// <summary>Zeta of 10^10 + 1 items as YCSB has it.</summary>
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
