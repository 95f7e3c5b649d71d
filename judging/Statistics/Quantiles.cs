namespace Testbed.Judging;

/// <summary>Computes medians and quantiles of small samples.</summary>
public static class Quantiles
{
    /// <summary>
    /// The middle value; the mean of the two middle ones for an even count. NaN for an empty sample.
    /// </summary>
    public static double Median(IReadOnlyList<double> sample) => Quantile(sample, 0.5);

    /// <summary>
    /// Quantile with linear interpolation between order statistics (Hyndman and Fan's type 7).
    /// </summary>
    /// <param name="sample">The values, in any order. An empty sample gives NaN.</param>
    /// <param name="probability">The quantile to compute, clamped to between 0 and 1.</param>
    public static double Quantile(IReadOnlyList<double> sample, double probability)
    {
        double[] sorted = [.. sample.Order()];
        if (sorted.Length == 0)
        {
            return double.NaN;
        }

        double position = Math.Clamp(probability, 0, 1) * (sorted.Length - 1);
        int below = (int)Math.Floor(position);
        int above = Math.Min(below + 1, sorted.Length - 1);
        return position == below || double.IsInfinity(sorted[below]) ? sorted[below]
            : sorted[below] + ((position - below) * (sorted[above] - sorted[below]));
    }
}
