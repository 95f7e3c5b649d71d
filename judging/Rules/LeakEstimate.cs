namespace Testbed.Judging;

/// <summary>
/// Bounds the leak that pairs of memory growths may hide. A heap with a garbage collector can differ between launches
/// by more than a leak adds, so a pair within its limit proves little.
/// </summary>
/// <param name="Most">The largest leak that the pairs do not rule out.</param>
/// <param name="IsSmall">True if the pairs rule out a leak of <see cref="LargeAllowances"/> allowances.</param>
/// <param name="IsShown">True if the candidate's excess stands out from the variation between launches.</param>
public readonly record struct LeakEstimate(double Most, bool IsSmall, bool IsShown)
{
    /// <summary>A leak of this many times the allowed growth must not pass.</summary>
    public const int LargeAllowances = 3;

    /// <summary>Two launches of a heap that has two usual sizes often agree, and then show no variation.</summary>
    public const int MinPairs = 3;

    /// <summary>
    /// The two-sided p-value of the upper bound. A smaller one leaves more equal builds undecided, and a larger one
    /// lets over 2 % of large leaks pass. <c>LeakErrorRateTests</c> measures both.
    /// </summary>
    private const double LevelToPass = 0.06;

    /// <summary>The two-sided p-value that shows a leak. It is small, since a gate looks after each pair.</summary>
    private const double LevelToFail = 0.02;

    /// <param name="margin">The allowed regression, as a fraction of the baseline.</param>
    public static LeakEstimate From(IReadOnlyList<FlooredPair> pairs, double margin, MagnifiedPair? magnified)
    {
        double allowance = pairs.Average(pair => Math.Max(pair.Floor - pair.Credit, margin * pair.Baseline));

        // A leak is part of the growth. One allowance is kept in reserve for a heap that shrinks meanwhile.
        double grown = pairs.Max(pair => pair.Candidate);
        double little = (LargeAllowances - 1) * allowance;
        double magnifiedMost = magnified?.MostLeaked(reserve: allowance) ?? double.PositiveInfinity;
        bool hasGrownLittle = grown < little || magnifiedMost < LargeAllowances * allowance;
        grown = Math.Min(grown, magnifiedMost);
        if (pairs.Count < MinPairs)
        {
            return new(grown, hasGrownLittle, IsShown: false);
        }

        // Launches are independent, so both sides show the variation. A credit counts only if no launch lacks it.
        int freedom = 2 * (pairs.Count - 1);
        double squares = Squares(pairs.Select(pair => pair.Baseline)) + Squares(pairs.Select(pair => pair.Candidate));
        double error = Math.Sqrt(2 * squares / freedom / pairs.Count);
        double excess = pairs.Average(pair => pair.Candidate - pair.Baseline) - pairs.Min(pair => pair.Credit);
        double most = excess + (StudentT.Critical(LevelToPass, freedom) * error);
        bool isContradicted = magnified?.Excess >= little;
        bool isSmall = hasGrownLittle || (most < LargeAllowances * allowance && !isContradicted);
        bool isShown = excess > StudentT.Critical(LevelToFail, freedom) * error;
        return new(Math.Min(grown, most), isSmall, isShown);
    }

    private static double Squares(IEnumerable<double> values)
    {
        double[] all = [.. values];
        double mean = all.Average();
        return all.Sum(value => (value - mean) * (value - mean));
    }
}
