namespace Testbed.Results;

/// <summary>
/// Finds the value at a rank by quickselect with a median-of-three pivot. This avoids a full sort: windows are written
/// ten times per second, and each needs only three order statistics.
/// </summary>
internal static class RankSelection
{
    private const int Few = 32;

    /// <summary>The number of partitioning rounds after which the rest is sorted, to bound the worst case.</summary>
    private const int MaxRounds = 64;

    /// <summary>
    /// Returns the value that sorting would put at <paramref name="rank"/>, and moves it there. Afterwards, no earlier
    /// value is larger and no later value is smaller.
    /// </summary>
    public static long Select(Span<long> values, int rank)
    {
        var (low, high) = (0, values.Length - 1);
        for (var round = 0; high - low >= Few && round < MaxRounds; round++)
        {
            var pivot = Median(values[low], values[low + ((high - low) / 2)], values[high]);
            var (left, right) = (low, high);
            while (left <= right)
            {
                while (values[left] < pivot)
                {
                    left++;
                }

                while (values[right] > pivot)
                {
                    right--;
                }

                if (left <= right)
                {
                    (values[left], values[right]) = (values[right], values[left]);
                    left++;
                    right--;
                }
            }

            // Any element between right and left equals the pivot.
            if (rank <= right)
            {
                high = right;
            }
            else if (rank >= left)
            {
                low = left;
            }
            else
            {
                return pivot;
            }
        }

        values[low..(high + 1)].Sort();
        return values[rank];
    }

    private static long Median(long a, long b, long c) =>
        Math.Max(Math.Min(a, b), Math.Min(Math.Max(a, b), c));
}
