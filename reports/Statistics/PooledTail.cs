namespace Testbed.Reports;

/// <summary>
/// A percentile of each side's histograms, pooled over all rounds: a short round has too few slow operations for one of
/// its own. The pair stays the sample, since the error comes from resampling whole pairs.
/// </summary>
/// <param name="Change">Of the logarithms.</param>
public sealed record PooledTail(double Baseline, double Candidate, PairedChange Change)
{
    private const int Resamples = 200;

    /// <summary>The same index is the same pair. Every run must have answered enough to have this percentile.</summary>
    public static PooledTail Of(
        IReadOnlyList<LatencyDistribution> baseline, IReadOnlyList<LatencyDistribution> candidate, int perMille)
    {
        int pairs = baseline.Count;
        SplitMix random = new(1);
        double[] resampled = new double[Resamples];
        for (int i = 0; i < Resamples; i++)
        {
            int[] drawn = [.. Enumerable.Range(0, pairs).Select(_ => random.Below(pairs))];
            resampled[i] = Math.Log(Percentile(candidate, drawn) / Percentile(baseline, drawn));
        }

        // A bootstrap of n values understates their variance by (n - 1) / n.
        double mean = resampled.Average();
        double variance = resampled.Average(each => (each - mean) * (each - mean)) * pairs / (pairs - 1);
        double left = LatencyDistribution.Pooled(baseline, perMille);
        double right = LatencyDistribution.Pooled(candidate, perMille);
        PairedChange change = new(Math.Log(right / left), Math.Sqrt(variance), Weight: pairs / 2.0, Freedom: pairs - 1);
        return new PooledTail(left, right, change);

        double Percentile(IReadOnlyList<LatencyDistribution> side, int[] drawn) =>
            LatencyDistribution.Pooled(Array.ConvertAll(drawn, pair => side[pair]), perMille);
    }
}
