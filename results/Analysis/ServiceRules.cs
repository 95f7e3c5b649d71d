namespace Testbed.Results;

/// <summary>
/// The two rules that decide whether service is back. A store is <em>serving</em> if it answers its requests. It has
/// <em>recovered</em> if it answers as many as before, and as quickly.
/// </summary>
public static class ServiceRules
{
    /// <summary>How long service must be normal to count as recovered.</summary>
    public const long RecoveryNanos = 5_000_000_000;

    /// <summary>The share of the expected goodput that counts as normal.</summary>
    public const double NormalGoodput = 0.95;

    /// <summary>The share that counts as normal in a single second, in which goodput is noisier.</summary>
    public const double BriefGoodput = 0.75;

    private const int AnswersPerFailure = 20;

    /// <summary>Failures are no strays if this many windows in a row have some.</summary>
    private const int FailingWindows = 10;

    /// <summary>Returns true if an interval had answers, and at most stray failures.</summary>
    public static bool IsServing(long answered, long failed) => answered > 0 && failed * AnswersPerFailure <= answered;

    /// <summary>Returns true if the operations that were due in a stage were answered, however late.</summary>
    internal static bool IsServing(StageRow stage)
    {
        var failed = stage.Failed + stage.Unknown + stage.Shed;
        return IsServing(stage.Offered - failed, failed);
    }

    internal static bool HasRecovered(ServiceSample sample, Baseline baseline, double goodputShare) =>
        ShortfallOf(sample, baseline, goodputShare) is null;

    /// <summary>
    /// Returns null if reads and writes succeeded throughout the sample, and their goodput and latency were normal.
    /// Otherwise returns the first figure that was not. A sample in which no operation was due is normal, unless the
    /// load should have offered some.
    /// </summary>
    internal static Shortfall? ShortfallOf(ServiceSample sample, Baseline baseline, double goodputShare)
    {
        if (sample.Windows.Count == 0)
        {
            return baseline.HasStages || sample.Length == 0 ? null : baseline.TotalGoodput(sample);
        }

        if (baseline.LostGoodput(sample, goodputShare) is { } lost)
        {
            return lost;
        }

        if (sample.Windows.Count >= FailingWindows && sample.Windows.TrueForAll(window => window.Bad > 0))
        {
            return sample.Failures(null);
        }

        var lacking = KindNames.Both.FirstOrDefault(kind => sample.Windows.Exists(window => window.Of(kind).IsLacking));
        return lacking is null ? baseline.HighLatency(sample) ?? baseline.Stalls(sample)
            : sample.Failures(lacking);
    }

    /// <summary>
    /// Returns true if the number of successes in an interval is normal. At low rates, random arrivals alone can push
    /// the count below the required share. The rule therefore allows for three standard deviations of a Poisson count,
    /// but requires at least half the expected count.
    /// </summary>
    /// <param name="ofBaseline">The size of the judged interval, relative to the one that gave the expectation.</param>
    public static bool HasGoodput(long successes, double expected, double ofBaseline, double share)
    {
        var deviation = Math.Sqrt(expected * (1 + ofBaseline));
        return successes >= Math.Clamp(expected - (3 * deviation), expected / 2, share * expected);
    }
}
