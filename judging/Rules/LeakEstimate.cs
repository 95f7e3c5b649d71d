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

    /// <summary>A heap may double in some launches only, so leak rounds must show more than that.</summary>
    private const double BeyondDoubling = 2.5;

    /// <summary>True if the heap grew enough to hide a leak, and the leak rounds so far do not settle that.</summary>
    public bool NeedsLeakRound { get; init; }

    /// <summary>True if the candidate grew much more than the baseline in the leak rounds.</summary>
    public bool IsSuspected { get; init; }

    /// <summary>True if it did so in <see cref="MinPairs"/> leak rounds, by more than the launches vary.</summary>
    public bool IsShownByLeakRounds { get; init; }

    /// <param name="margin">The allowed regression, as a fraction of the baseline.</param>
    public static LeakEstimate From(
        IReadOnlyList<FlooredPair> pairs, double margin, IReadOnlyList<MagnifiedPair> magnified)
    {
        double allowance = pairs.Average(pair => Math.Max(pair.Floor - pair.Credit, margin * pair.Baseline));

        // A leak is part of the growth. One allowance is kept in reserve for a heap that shrinks meanwhile.
        double grown = pairs.Max(pair => pair.Candidate);
        double little = (LargeAllowances - 1) * allowance;
        double magnifiedMost = magnified.Min(pair => (double?)pair.MostLeaked(allowance)) ?? double.PositiveInfinity;
        double magnifiedExcess = magnified.Average(pair => (double?)pair.Excess) ?? double.NegativeInfinity;
        bool hasGrownLittle = grown < little || magnifiedMost < LargeAllowances * allowance;

        // A heap's free space can absorb the leak of a soak round, so agreeing soak rounds do not overrule these.
        bool isSuspected = magnifiedExcess >= little && magnifiedMost >= LargeAllowances * allowance;
        LeakEstimate estimate = new(Math.Min(grown, magnifiedMost), hasGrownLittle && !isSuspected, IsShown: false)
        {
            NeedsLeakRound = magnified.Count == 0 ? !hasGrownLittle : isSuspected && magnified.Count < MinPairs,
            IsSuspected = isSuspected,
            IsShownByLeakRounds = isSuspected && magnified.Count >= MinPairs && StandsOut(magnified),
        };
        if (pairs.Count < MinPairs)
        {
            return estimate with { Most = Math.Max(estimate.Most, magnifiedExcess) };
        }

        // A credit counts only if no launch lacks it.
        double excess = pairs.Average(pair => pair.Candidate - pair.Baseline) - pairs.Min(pair => pair.Credit);
        double most = excess + HalfWidth(pairs, LevelToPass);
        return estimate with
        {
            Most = Math.Max(Math.Min(estimate.Most, most), magnifiedExcess),
            IsSmall = estimate.IsSmall || (most < LargeAllowances * allowance && !isSuspected),
            IsShown = excess > HalfWidth(pairs, LevelToFail),
        };
    }

    private static bool StandsOut(IReadOnlyList<MagnifiedPair> magnified)
    {
        FlooredPair[] pairs =
            [.. magnified.Select(pair => new FlooredPair(pair.Baseline.PerSoak, pair.Candidate.PerSoak, Floor: 0))];
        return magnified.Average(pair => pair.Excess) > HalfWidth(pairs, LevelToFail)
            && pairs.Min(pair => pair.Candidate) > BeyondDoubling * pairs.Max(pair => pair.Baseline);
    }

    /// <summary>Launches are independent, so both sides show the variation of the mean difference.</summary>
    private static double HalfWidth(IReadOnlyList<FlooredPair> pairs, double level)
    {
        int freedom = 2 * (pairs.Count - 1);
        double squares = Squares(pairs.Select(pair => pair.Baseline)) + Squares(pairs.Select(pair => pair.Candidate));
        return StudentT.Critical(level, freedom) * Math.Sqrt(2 * squares / freedom / pairs.Count);
    }

    private static double Squares(IEnumerable<double> values)
    {
        double[] all = [.. values];
        double mean = all.Average();
        return all.Sum(value => (value - mean) * (value - mean));
    }
}
