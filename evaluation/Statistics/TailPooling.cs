using Testbed.Judging;

namespace Testbed.Evaluation;

/// <summary>
/// Computes a tail percentile of each side from histograms pooled over all rounds, because one short round has too few
/// slow operations. The standard error comes from bootstrapping whole pairs, so the pair remains the unit of sampling.
/// </summary>
public static class TailPooling
{
    private const int Resamples = 200;

    /// <summary>Pools runs that are paired by index.</summary>
    public static PooledTail Of(
        IReadOnlyList<LatencyDistribution> baseline, IReadOnlyList<LatencyDistribution> candidate, int perMille)
    {
        double left = LatencyDistribution.Pooled(baseline, perMille);
        double right = LatencyDistribution.Pooled(candidate, perMille);

        // The lower bound of an infinite percentile flatters its side, which is harmless only for the slower one.
        double change = Math.Log(LowerBound(candidate, perMille) / LowerBound(baseline, perMille));
        IReadOnlyList<LatencyDistribution> faster = change > 0 ? baseline : candidate;
        if (faster.Any(run => double.IsInfinity(LatencyDistribution.Pooled([run], perMille))))
        {
            return new PooledTail(left, right, Change: null);
        }

        int pairs = baseline.Count;
        double error = StandardError(baseline, candidate, perMille);
        return new PooledTail(left, right, new PairedChange(change, error, Weight: pairs / 2.0, Freedom: pairs - 1));
    }

    private static double LowerBound(IReadOnlyList<LatencyDistribution> runs, int perMille) =>
        Math.Min(LatencyDistribution.Pooled(runs, perMille), runs.Max(run => run.MaxMicros));

    private static double StandardError(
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
        return Math.Sqrt(resampled.Average(each => (each - mean) * (each - mean)) * pairs / (pairs - 1));

        double Percentile(IReadOnlyList<LatencyDistribution> side, int[] drawn) =>
            LowerBound(Array.ConvertAll(drawn, pair => side[pair]), perMille);
    }
}
