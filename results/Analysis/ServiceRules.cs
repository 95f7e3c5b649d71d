namespace Testbed.Results;

/// <summary>
/// The two rules that decide whether service is back. A store is <em>serving</em> if it answers its requests. It has
/// <em>recovered</em> if it answers as many as before, and as quickly.
/// </summary>
public static class ServiceRules
{
    /// <summary>How long service must be normal to count as recovered.</summary>
    public const long RecoveryNanos = 5_000_000_000;

    /// <summary>How long a store must be observed, with a grace period, to say that it did not recover.</summary>
    public const long ObservedNanos = RecoveryNanos + 2_000_000_000;

    /// <summary>The shortest time before the first fault or spike that can serve as a baseline.</summary>
    public const long BaselineNanos = 1_000_000_000;

    /// <summary>The share of the expected goodput that counts as normal.</summary>
    public const double NormalGoodput = 0.95;

    /// <summary>The share that counts as normal in a single second, in which goodput is noisier.</summary>
    public const double BriefGoodput = 0.75;

    private const int AnswersPerFailure = 20;

    /// <summary>Returns true if an interval had answers, and at most stray failures.</summary>
    public static bool IsServing(long answered, long failed) => answered > 0 && failed * AnswersPerFailure <= answered;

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
