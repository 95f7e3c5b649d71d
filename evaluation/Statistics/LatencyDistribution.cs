using Testbed.Judging;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Evaluation;

/// <summary>The latency distribution of one operation type in one run, read from latency.csv.</summary>
public sealed class LatencyDistribution
{
    /// <summary>One histogram for each outcome that counts as a response.</summary>
    private readonly Spectrum[] spectra;
    private readonly long offered;

    private LatencyDistribution(Spectrum[] spectra, long offered)
    {
        this.spectra = spectra;
        this.offered = offered;
    }

    /// <summary>The longest latency of an answered operation.</summary>
    public double MaxMicros => spectra.Max(each => each.MaxMicros);

    /// <summary>Builds the distribution. Returns null if the rows do not match the summary's operation count.</summary>
    public static LatencyDistribution? Of(IEnumerable<LatencyRow> rows, OperationSummary counted)
    {
        Spectrum[] spectra =
        [
            .. rows.Where(row => row.IsLatency && row.Phase == counted.Phase && row.Operation == counted.Operation)
                .Where(row => OutcomeNames.IsAnswer(row.Outcome))
                .GroupBy(row => row.Outcome, (_, same) => new Spectrum([.. same.OrderBy(row => row.ValueUs)])),
        ];
        bool isWhole = spectra.Length > 0 && spectra.Sum(each => each.CountUpTo(each.MaxMicros)) == counted.Answered;
        return isWhole ? new LatencyDistribution(spectra, counted.Offered) : null;
    }

    /// <summary>
    /// Computes a percentile over all operations in the runs. Unanswered operations count as infinitely slow.
    /// </summary>
    public static double Pooled(IReadOnlyList<LatencyDistribution> runs, int perMille)
    {
        long rank = LatencyPoint.Rank(runs.Sum(run => run.offered), perMille);
        Spectrum[] all = [.. runs.SelectMany(run => run.spectra)];
        double max = runs.Max(run => run.MaxMicros);
        return IsReached(max) ? Bisection.Find(0, max, IsReached) : double.PositiveInfinity;

        bool IsReached(double micros) => all.Sum(each => each.CountUpTo(micros)) >= rank;
    }

    private sealed class Spectrum(LatencyRow[] points)
    {
        private readonly double[] values = Array.ConvertAll(points, point => point.ValueUs);

        public double MaxMicros => values[^1];

        /// <summary>
        /// Returns the cumulative count at a latency by linear interpolation. Adjacent points are at most a sixth of
        /// the remaining tail apart.
        /// </summary>
        public double CountUpTo(double micros)
        {
            int found = Array.BinarySearch(values, micros);
            if (found >= 0)
            {
                return points[found].Count;
            }

            int above = ~found;
            if (above == 0 || above == points.Length)
            {
                return above == 0 ? 0 : points[^1].Count;
            }

            LatencyRow low = points[above - 1];
            LatencyRow high = points[above];
            return low.Count + ((high.Count - low.Count) * (micros - low.ValueUs) / (high.ValueUs - low.ValueUs));
        }
    }
}
