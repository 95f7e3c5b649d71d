using HdrHistogram;

namespace Testbed.Results;

/// <summary>
/// Defines the layout of all histograms in this project: 1 ns to one hour, with 3 significant digits.
/// </summary>
internal static class Histograms
{
    /// <summary>The highest trackable value: one hour.</summary>
    public const long HighestNanos = 3_600_000_000_000;

    public const int Digits = 3;

    public static LongHistogram Create() => new(1, HighestNanos, Digits);

    /// <summary>
    /// Returns a percentile in microseconds. Uses the nearest-rank method, for consistency with windows.csv, because
    /// HdrHistogram may round the rank down.
    /// </summary>
    public static double? MicrosAt(LongHistogram? histogram, double percentile) => MicrosOfRank(
        histogram, LatencyPoint.Rank(histogram?.TotalCount ?? 0, (int)Math.Round(percentile * 10)));

    /// <summary>Returns the value at a rank in microseconds, or null if too few values were recorded.</summary>
    public static double? MicrosOfRank(LongHistogram? histogram, long rank) =>
        histogram is null || rank < 1 || rank > histogram.TotalCount
            ? null : Micros(histogram.GetValueAtPercentile(100.0 * rank / histogram.TotalCount));

    /// <summary>The largest value in microseconds; null when nothing was recorded.</summary>
    public static double? MaxMicros(LongHistogram? histogram) =>
        histogram is null || histogram.TotalCount == 0 ? null : Micros(histogram.GetMaxValue());

    /// <summary>Returns the mean in microseconds, or null if nothing was recorded.</summary>
    public static double? MeanMicros(LongHistogram? histogram) =>
        histogram is null || histogram.TotalCount == 0 ? null : Micros((long)histogram.GetMean());

    public static double Micros(long nanos) => nanos / 1000.0;

    /// <summary>Adds <c>part</c> to <c>sum</c>, creating <c>sum</c> if it is null.</summary>
    public static void Merge(ref LongHistogram? sum, LongHistogram? part)
    {
        if (part is not null && part.TotalCount > 0)
        {
            sum ??= Create();
            sum.Add(part);
        }
    }
}
