namespace Testbed.Reports;

/// <summary>
/// Winsorises runs that are far from their side's median, for example because the machine was busy. One such run can
/// add enough variance to hide a change that all other runs show.
/// </summary>
internal static class Outliers
{
    /// <summary>The minimum number of pairs needed to identify outliers.</summary>
    public const int MinPairs = 4;

    /// <summary>
    /// Values are clamped at this multiple of the 75th percentile of absolute deviations from the median. With normal
    /// noise, this affects one run in 1,800.
    /// </summary>
    private const double Far = 3;

    /// <summary>Returns the pairs with their outliers clamped.</summary>
    public static IReadOnlyList<PairedValue> Winsorised(IReadOnlyList<PairedValue> pairs)
    {
        if (pairs.Count < MinPairs)
        {
            return pairs;
        }

        double baseline = Quantiles.Median([.. pairs.Select(p => p.Baseline)]);
        double candidate = Quantiles.Median([.. pairs.Select(p => p.Candidate)]);
        double far = Far * Quantiles.Quantile(
        [
            .. pairs.Select(p => Math.Abs(p.Baseline - baseline)),
            .. pairs.Select(p => Math.Abs(p.Candidate - candidate)),
        ], 0.75);
        return
        [
            .. pairs.Select(p => new PairedValue(
                Math.Clamp(p.Baseline, baseline - far, baseline + far),
                Math.Clamp(p.Candidate, candidate - far, candidate + far), p.Seed)),
        ];
    }
}
