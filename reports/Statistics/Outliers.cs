namespace Testbed.Reports;

/// <summary>
/// Draws in runs that lie far from the others of their side, as one does that met a busy machine: it would
/// hide in its noise what all the others agree on.
/// </summary>
internal static class Outliers
{
    /// <summary>Fewer pairs do not tell what is far.</summary>
    public const int MinPairs = 4;

    /// <summary>
    /// Three of four runs lie within some distance; what is so many times farther off is winsorised.
    /// Of runs with normal noise that is one in 1,800.
    /// </summary>
    private const double Far = 3;

    /// <summary>The same pairs, without values that are far off.</summary>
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
