using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>A point at which a series shifts to a new level.</summary>
/// <param name="Index">The index of the first value after the change.</param>
/// <param name="Before">The median of the segment before the change.</param>
/// <param name="After">The median of the segment after the change.</param>
public readonly record struct ChangePoint(int Index, double Before, double After);

/// <summary>
/// Detects change points by circular binary segmentation (Olshen and others, Biostatistics 2004). It finds the stretch
/// that differs most from the rest of the series, and so also sees a regression that was repaired. If a permutation
/// test shows that the stretch is significant, the search goes on inside it and on both sides.
/// </summary>
public static class ChangePoints
{
    /// <summary>The most values that a caller should pass, since the time grows with their square.</summary>
    public const int Max = 500;

    /// <summary>With fewer values than this, the permutation test can miss even a clear change.</summary>
    public const int Enough = 12;

    /// <summary>A shorter stretch is an outlier. At either end of a segment, two values suffice.</summary>
    private const int MinStretch = 3;

    private const int MinAtEnd = 2;

    /// <summary>No value counts for more than this many median absolute deviations.</summary>
    private const double MaxDeviations = 7;

    /// <summary>A long series proves steps that nobody sees. A smaller one must stand clear of the noise.</summary>
    private const double RelevantShare = 0.05;

    /// <summary>Two standard deviations of a normal distribution, in median absolute deviations.</summary>
    private const double VisibleDeviations = 3;

    private const int Orders = 499;

    /// <summary>
    /// The number of permutations, including the original order, that may have as clear a stretch. This gives a
    /// significance level of 1 %.
    /// </summary>
    private const int MaxAlike = 5;

    // A fixed seed makes the result reproducible.
    private const ulong Seed = 20_140_401;

    /// <summary>Returns the change points in order.</summary>
    public static IReadOnlyList<ChangePoint> Find(IReadOnlyList<double> series)
    {
        ArgumentNullException.ThrowIfNull(series);
        int[] kept = [.. LoneOutliers.Others([.. series])];
        double[] values = Array.ConvertAll(kept, index => series[index]);
        List<int> bounds = [0, .. Cuts(values), values.Length];
        while (Weakest(values, bounds) is int place)
        {
            bounds.RemoveAt(place);
        }

        IEnumerable<ChangePoint> changes =
            Enumerable.Range(1, bounds.Count - 2).Select(place => At(values, bounds, place));
        return [.. changes.Select(change => change with { Index = kept[change.Index] })];
    }

    private static IEnumerable<int> Cuts(double[] values)
    {
        if (Significant(values, mayBeInside: true) is not { } stretch)
        {
            return [];
        }

        int[] bounds = [.. new[] { 0, stretch.From, stretch.To, values.Length }.Distinct()];
        return bounds.Zip(bounds[1..])
            .SelectMany(part => Cuts(values[part.First..part.Second]).Prepend(0).Select(cut => part.First + cut))
            .Skip(1);
    }

    /// <summary>
    /// Returns the place of the smallest change that does not hold between its neighbours, or null if all do. One end
    /// of a stretch may be significant only because the other is.
    /// </summary>
    private static int? Weakest(double[] values, List<int> bounds) => Enumerable.Range(1, bounds.Count - 2)
        .OrderBy(place => SizeOf(At(values, bounds, place)))
        .Cast<int?>()
        .FirstOrDefault(place => !Holds(values, bounds, place!.Value));

    private static bool Holds(double[] values, List<int> bounds, int place)
    {
        ChangePoint change = At(values, bounds, place);
        double[] both = values[bounds[place - 1]..bounds[place + 1]];
        int cut = change.Index - bounds[place - 1];
        IEnumerable<double> deviations = both.Select((value, i) => value - (i < cut ? change.Before : change.After));
        double noise = Quantiles.Median([.. deviations.Select(Math.Abs)]);
        double smallest = Math.Min(RelevantShare * Math.Abs(change.Before), VisibleDeviations * noise);
        return SizeOf(change) > smallest && Significant(both, mayBeInside: false) is not null;
    }

    private static double SizeOf(ChangePoint change) => Math.Abs(change.After - change.Before);

    private static ChangePoint At(double[] values, List<int> bounds, int place) => new(
        bounds[place], Quantiles.Median(values[bounds[place - 1]..bounds[place]]),
        Quantiles.Median(values[bounds[place]..bounds[place + 1]]));

    /// <summary>Returns the clearest stretch, or null if chance could explain it.</summary>
    /// <param name="mayBeInside">False to try only the stretches that begin with the first value.</param>
    private static Stretch? Significant(double[] values, bool mayBeInside)
    {
        if (values.Length < 2 * MinStretch)
        {
            return null;
        }

        double[] scores = Scores(values);
        Stretch best = Clearest(scores, mayBeInside);
        SplitMix random = new(Seed);
        int alike = 1;
        for (int i = 0; i < Orders && alike <= MaxAlike; i++)
        {
            Shuffle(scores, ref random);

            // The same stretch has a slightly different sum in another order.
            alike += Clearest(scores, mayBeInside).Contrast >= best.Contrast * (1 - 1e-9) ? 1 : 0;
        }

        return alike <= MaxAlike ? best : null;
    }

    /// <summary>Returns the clipped deviations from the median, shifted so that their sum is 0.</summary>
    private static double[] Scores(double[] values)
    {
        double median = Quantiles.Median(values);
        double limit = MaxDeviations * Quantiles.Median([.. values.Select(value => Math.Abs(value - median))]);
        double[] scores = Array.ConvertAll(values, value =>
            limit > 0 ? Math.Clamp(value - median, -limit, limit) / limit : Math.Sign(value - median));
        double mean = scores.Average();
        return Array.ConvertAll(scores, score => score - mean);
    }

    /// <summary>Finds the stretch whose mean differs from that of the rest by the most standard errors.</summary>
    private static Stretch Clearest(double[] scores, bool mayBeInside)
    {
        int count = scores.Length;
        double[] sums = new double[count + 1];
        for (int i = 0; i < count; i++)
        {
            sums[i + 1] = sums[i] + scores[i];
        }

        Stretch best = default;
        for (int length = MinAtEnd; length <= count - MinAtEnd; length++)
        {
            double scale = 1 / Math.Sqrt((double)length * (count - length));
            int last = mayBeInside && length >= MinStretch ? count - MinAtEnd - length : 0;
            for (int from = 0; from <= last; from = Math.Max(from + 1, MinAtEnd))
            {
                double contrast = Math.Abs(sums[from + length] - sums[from]) * scale;
                best = contrast > best.Contrast ? new Stretch(from, from + length, contrast) : best;
            }
        }

        return best;
    }

    private static void Shuffle(double[] values, ref SplitMix random)
    {
        for (int i = values.Length - 1; i > 0; i--)
        {
            int j = random.Below(i + 1);
            (values[i], values[j]) = (values[j], values[i]);
        }
    }

    private readonly record struct Stretch(int From, int To, double Contrast);
}
