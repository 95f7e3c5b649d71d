using System.Numerics;

namespace Testbed.Store;

/// <summary>An allocation bitmap for the 1 KiB units of a 1 MiB segment.</summary>
internal sealed class SpanMap
{
    public const int Units = 1024;
    public const int Bytes = Units / 8;

    // A set bit means that the unit is in use.
    private readonly ulong[] _used = new ulong[Units / 64];

    public int FreeUnits { get; private set; } = Units;

    /// <summary>
    /// An upper bound on the longest run of free units. It equals <c>Units</c> only if the segment is empty.
    /// </summary>
    public int LongestRun { get; private set; } = Units;

    /// <summary>
    /// Allocates a run of units by first fit. Returns its first unit, or -1 if no run is long enough.
    /// </summary>
    public int Take(int units)
    {
        var longest = 0;
        for (var at = Next(0, used: false); at < Units;)
        {
            var end = Next(at, used: true);
            if (end - at >= units)
            {
                Mark(at, units, used: true);
                LongestRun = Math.Min(LongestRun, FreeUnits);
                return at;
            }

            longest = Math.Max(longest, end - at);
            at = Next(end, used: false);
        }

        LongestRun = longest;
        return -1;
    }

    public void Release(int firstUnit, int units)
    {
        Mark(firstUnit, units, used: false);
        LongestRun = FreeUnits;
    }

    private void Mark(int firstUnit, int units, bool used)
    {
        for (var unit = firstUnit; unit < firstUnit + units; unit++)
        {
            _used[unit >> 6] ^= 1UL << (unit & 63);
        }

        FreeUnits += used ? -units : units;
    }

    // Returns the first unit at or after the given one that is in the requested state, or Units if there is none.
    private int Next(int from, bool used)
    {
        while (from < Units)
        {
            var word = used ? _used[from >> 6] : ~_used[from >> 6];
            word &= ulong.MaxValue << (from & 63);
            if (word != 0)
            {
                return (from & ~63) + BitOperations.TrailingZeroCount(word);
            }

            from = (from & ~63) + 64;
        }

        return Units;
    }
}
