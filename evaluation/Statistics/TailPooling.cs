using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>
/// Computes a tail percentile of each side from histograms pooled over all rounds, because one short round has too few
/// slow operations. The standard error comes from bootstrapping whole pairs, so the pair remains the unit of sampling.
/// </summary>
public static class TailPooling
{
    private const int Resamples = 200;

    /// <summary>Pools runs that are paired by index. Every run must have a finite value for this percentile.</summary>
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
