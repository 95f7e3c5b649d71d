using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>Estimates the A/A noise floor: the variation between runs of the same configuration.</summary>
public static class NoiseFloor
{
    /// <summary>
    /// Returns the 95th percentile of the larger-to-smaller ratio over all pairs of runs, or null for fewer than two
    /// positive values. With few runs this is close to the largest ratio, so it is conservative.
    /// </summary>
    public static double? Of(IReadOnlyList<double?> sameConfiguration)
    {
        double[] values = [.. sameConfiguration.OfType<double>().Where(v => v > 0 && double.IsFinite(v))];
        return values.Length < 2 ? null : Quantiles.Quantile(
            [.. values.SelectMany((one, i) => values.Skip(i + 1), (one, other) => Math.Max(one / other, other / one))],
            0.95);
    }
}
