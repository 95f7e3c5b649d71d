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

        // A resample that repeats a run with many failures has an infinite percentile. Its lower bound stands in for
        // it, which flatters that side. So there is a ratio only if that side is still the slower one.
        IReadOnlyList<LatencyDistribution> faster = left < right ? baseline : candidate;
        bool isKnown = double.IsFinite(left + right)
            && faster.All(run => double.IsFinite(LatencyDistribution.Pooled([run], perMille)));
        if (!isKnown)
        {
            return new PooledTail(left, right, Change: null);
        }

        int pairs = baseline.Count;
        double error = StandardError(baseline, candidate, perMille);
        PairedChange change = new(Math.Log(right / left), error, Weight: pairs / 2.0, Freedom: pairs - 1);
        return new PooledTail(left, right, change);
    }

    private static double StandardError(
        IReadOnlyList<LatencyDistribution> baseline, IReadOnlyList<LatencyDistribution> candidate, int perMille)
    {
        int pairs = baseline.Count;
        SplitMix random = new(1);
        double[] resampled = new double[Resamples];
        for (int i = 0; i < Resamples; i++)
        {
            int[] drawn = [.. Enumerable.Range(0, pairs).Select(_ => random.Below(pairs))];
            resampled[i] = Math.Log(LowerBound(candidate, drawn) / LowerBound(baseline, drawn));
        }

        // A bootstrap of n values understates their variance by (n - 1) / n.
        double mean = resampled.Average();
        return Math.Sqrt(resampled.Average(each => (each - mean) * (each - mean)) * pairs / (pairs - 1));

        double LowerBound(IReadOnlyList<LatencyDistribution> side, int[] drawn)
        {
            LatencyDistribution[] runs = Array.ConvertAll(drawn, pair => side[pair]);
            return Math.Min(LatencyDistribution.Pooled(runs, perMille), runs.Max(run => run.MaxMicros));
        }
    }
}
