namespace Testbed.Reports;

/// <summary>Where a series changes for good.</summary>
/// <param name="Index">The first value after the change.</param>
/// <param name="Before">Median since the change before, or from the beginning.</param>
/// <param name="After">Median up to the next change, or to the end.</param>
public readonly record struct ChangePoint(int Index, double Before, double After);

/// <summary>
/// Finds the changes of a series by E-divisive means (Matteson and James, JASA 2014): the cut whose two sides
/// are farthest apart is a change when hardly any order of the same values has such a cut; then both sides
/// are searched. It assumes nothing of the values' distribution.
/// </summary>
public static class ChangePoints
{
    /// <summary>Values that are looked at; older ones are left out.</summary>
    public const int Max = 500;

    /// <summary>
    /// Of fewer values too many orders have as clear a cut by chance, so that a clear change can be missed.
    /// </summary>
    public const int Enough = 12;

    private const int MinSide = 3;
    private const int Orders = 199;

    /// <summary>Orders that may have such a cut, the series' own included: 1 %.</summary>
    private const int MaxAlike = 2;

    // The same series has the same changes whenever it is asked.
    private const ulong Seed = 20_140_401;

    /// <summary>The changes, in the order of the series.</summary>
    public static IReadOnlyList<ChangePoint> Find(IReadOnlyList<double> series)
    {
        ArgumentNullException.ThrowIfNull(series);
        int left = Math.Max(0, series.Count - Max);
        double[] values = [.. series.Skip(left)];
        List<int> cuts = [];
        SplitMix random = new(Seed);
        Search(values, 0, values.Length, cuts, ref random);
        cuts.Sort();
        return
        [
            .. cuts.Select((cut, i) => new ChangePoint(
                left + cut, Quantiles.Median(values[(i == 0 ? 0 : cuts[i - 1])..cut]),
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

        // One value alone at an end is an outlier, not a change for good.
        cut = from + Place(values[from..to], cut);
        if (cut > from + 1 && cut < to - 1)
        {
            cuts.Add(cut);
            Search(values, from, cut, cuts, ref random);
            Search(values, cut, to, cuts, ref random);
        }
    }

    /// <summary>
    /// The test needs <see cref="MinSide"/> values on each side, so near an end it cuts too far in. This
    /// moves such a cut past the values that are closer to the level of the long side.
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
    /// The cut between whose sides the energy distance, weighted by their lengths, is greatest; a distance of
    /// zero where there are too few values.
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
            // The value before the cut leaves the right side for the left one.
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
