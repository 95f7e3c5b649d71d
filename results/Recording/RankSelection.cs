namespace Testbed.Results;

/// <summary>
/// Finds the exact values of single ranks without sorting all: windows are written ten times a second, and
/// three values are wanted of each.
/// </summary>
internal static class RankSelection
{
    private const int Few = 32;

    /// <summary>Cuts after which the rest is sorted, so that no order of values can make it slow.</summary>
    private const int MaxRounds = 64;

    /// <summary>
    /// The value that sorting would put at <paramref name="rank"/>. It lies there afterwards; none before it
    /// is larger, and none behind it smaller.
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

            // What may lie between right and left equals the pivot.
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
