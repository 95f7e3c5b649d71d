using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>A point at which a series shifts to a new level.</summary>
/// <param name="Index">The index of the first value after the change.</param>
/// <param name="Before">The median of the segment before the change.</param>
/// <param name="After">The median of the segment after the change.</param>
public readonly record struct ChangePoint(int Index, double Before, double After);

/// <summary>
/// Detects change points with E-divisive means (Matteson and James, JASA 2014). The algorithm finds the split that
/// maximizes the energy distance between the two sides. If a permutation test shows that the split is significant, it
/// is accepted and both sides are searched recursively. No particular distribution is assumed.
/// </summary>
public static class ChangePoints
{
    /// <summary>The most values that a caller should pass, since the time grows with their square.</summary>
    public const int Max = 500;

    /// <summary>With fewer values than this, the permutation test can miss even a clear change.</summary>
    public const int Enough = 12;

    private const int MinSide = 3;
    private const int Orders = 199;

    /// <summary>
    /// The number of permutations, including the original order, that may split at least as well. This gives a
    /// significance level of 1 %.
    /// </summary>
    private const int MaxAlike = 2;

    // A fixed seed makes the result reproducible.
    private const ulong Seed = 20_140_401;

    /// <summary>Returns the change points in order.</summary>
    public static IReadOnlyList<ChangePoint> Find(IReadOnlyList<double> series)
    {
        ArgumentNullException.ThrowIfNull(series);
        double[] values = [.. series];
        List<int> cuts = [];
        SplitMix random = new(Seed);
        Search(values, 0, values.Length, cuts, ref random);
        cuts.Sort();
        return
        [
            .. cuts.Select((cut, i) => new ChangePoint(
                cut, Quantiles.Median(values[(i == 0 ? 0 : cuts[i - 1])..cut]),
                Quantiles.Median(values[cut..(i + 1 == cuts.Count ? values.Length : cuts[i + 1])]))),
        ];
    }

    private static void Search(double[] values, int from, int to, List<int> cuts, ref SplitMix random)
    {
        (int cut, double distance) = Farthest(values.AsSpan(from..to));
        if (distance <= 0)
        {
            return;
        }

        double[] shuffled = values[from..to];
        int alike = 1;
        for (int i = 0; i < Orders && alike <= MaxAlike; i++)
        {
            Shuffle(shuffled, ref random);
            alike += Farthest(shuffled).Distance >= distance ? 1 : 0;
        }

        if (alike > MaxAlike)
        {
            return;
        }

        // A single value at either end is an outlier, not a lasting change.
        cut = from + Place(values[from..to], cut);
        if (cut > from + 1 && cut < to - 1)
        {
            cuts.Add(cut);
            Search(values, from, cut, cuts, ref random);
            Search(values, cut, to, cuts, ref random);
        }
    }

    /// <summary>
    /// Refines a split near either end. The test needs <see cref="MinSide"/> values on each side, which can force the
    /// split too far inward, so this moves it past values that better match the longer side.
    /// </summary>
    private static int Place(double[] values, int cut)
    {
        double before = Quantiles.Median(values[..cut]);
        double after = Quantiles.Median(values[cut..]);
        double Misfit(int at) => To(before, values.AsSpan(..at)) + To(after, values.AsSpan(at..));
        int first = cut == MinSide ? 1 : cut;
        int last = cut == values.Length - MinSide ? values.Length - 1 : cut;
        return Enumerable.Range(first, last - first + 1).MinBy(at => (Misfit(at), Math.Abs(at - cut)));
    }

    /// <summary>
    /// Finds the split with the greatest size-weighted energy distance between its sides. The distance is zero if there
    /// are too few values.
    /// </summary>
    private static (int Cut, double Distance) Farthest(ReadOnlySpan<double> values)
    {
        double within = 0;
        double right = 0;
        for (int i = 0; i < values.Length; i++)
        {
            right += To(values[i], values[(i + 1)..]);
        }

        double all = right;
        (int Cut, double Distance) best = (0, 0);
        for (int n = 1; n <= values.Length - MinSide; n++)
        {
            // Move the value before the split from the right side to the left.
            within += To(values[n - 1], values[..(n - 1)]);
            right -= To(values[n - 1], values[n..]);
            double m = values.Length - n;
            if (n >= MinSide)
            {
                double across = 2 * (all - within - right) / (n * m);
                double distance = n * m / (n + m)
                    * (across - (2 * within / (n * (n - 1.0))) - (2 * right / (m * (m - 1))));
                best = distance > best.Distance ? (n, distance) : best;
            }
        }

        return best;
    }

    private static double To(double value, ReadOnlySpan<double> others)
    {
        double sum = 0;
        foreach (double other in others)
        {
            sum += Math.Abs(value - other);
        }

        return sum;
    }

    private static void Shuffle(double[] values, ref SplitMix random)
    {
        for (int i = values.Length - 1; i > 0; i--)
        {
            int j = random.Below(i + 1);
            (values[i], values[j]) = (values[j], values[i]);
        }
    }
}
