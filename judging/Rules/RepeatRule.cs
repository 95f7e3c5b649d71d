namespace Testbed.Judging;

/// <summary>A metric's values in the two runs of a pair.</summary>
/// <param name="Floor">The absolute difference below which a change is ignored, regardless of its ratio.</param>
public readonly record struct FlooredPair(double Baseline, double Candidate, double Floor)
{
    /// <summary>The part of the floor that the candidate has earned by starting smaller than the baseline.</summary>
    public double Credit { get; init; }
}

/// <summary>
/// Judges a metric whose pairs are too few or too noisy for an interval, by counting the pairs that exceed both a
/// relative margin and an absolute floor. Only large, repeatable changes are detected.
/// </summary>
/// <param name="Margin">The allowed regression, as a fraction of the baseline.</param>
/// <param name="Repeats">The number of pairs that prove a regression if none contradicts it. If a store has a bad run
/// half of the time, equal builds produce such a streak with a probability of 4^-Repeats.</param>
public sealed record RepeatRule(Direction Direction, double Margin, int Repeats)
{
    /// <summary>
    /// A run is far worse if it exceeds this multiple of what the margin allows: six times the baseline, for a margin
    /// of 50 %.
    /// </summary>
    private const double FarRatio = 4;

    /// <summary>The number of pairs after which a check within its limit holds, however close to it.</summary>
    private const int PairsNearLimit = 3;

    /// <summary>True if a check that is over halfway to its limit stays open until more pairs confirm it.</summary>
    public bool RepeatsNearLimit { get; init; }

    /// <summary>
    /// The margin that pairs must exceed to prove a regression. Pairs that exceed only <see cref="Margin"/> leave the
    /// check open.
    /// </summary>
    public double MarginToFail { get; init; } = Margin;

    /// <summary>True if the values are growths of memory, whose verdict also needs a <see cref="LeakEstimate"/>.</summary>
    public bool BoundsLeak { get; init; }

    /// <summary>Returns the worst acceptable candidate value for the given baseline value.</summary>
    public double Limit(double baseline, double floor)
    {
        double allowance = Math.Max(floor, Margin * Math.Abs(baseline));
        return Direction == Direction.LowerIsBetter ? baseline + allowance : baseline - allowance;
    }

    /// <summary>
    /// Counts the pairs whose candidate exceeds the limit for both its own baseline and the median baseline, so that
    /// one lucky baseline run has no effect.
    /// </summary>
    public int CountBeyond(IReadOnlyList<FlooredPair> pairs) => CountBeyond(pairs, ignoredBaselines: pairs.Count / 2);

    /// <summary>
    /// Returns true if the candidate is repeatedly much worse and repeatedly much better than the baseline.
    /// </summary>
    public bool IsTooNoisy(IReadOnlyList<FlooredPair> pairs)
    {
        int worse = pairs.Count(IsBeyond);
        int better = pairs.Count(pair => IsBeyond(new FlooredPair(pair.Candidate, pair.Baseline, pair.Floor)));

        // Only a majority of pairs can fail a check, so a minority would keep it open until the budget is spent.
        bool isBalanced = 2 * better >= worse || 2 * worse <= pairs.Count;
        return 3 * worse > pairs.Count && better >= 2 && isBalanced;
    }

    /// <summary>
    /// Returns the candidate's values that are many times worse than every run of the baseline, worst first. The
    /// baseline shows no noise of that size, so other pairs cannot excuse them.
    /// </summary>
    public IReadOnlyList<double> FarWorse(IReadOnlyList<FlooredPair> pairs)
    {
        double worst = WorstBaseline(pairs);
        IEnumerable<FlooredPair> far = pairs.Where(pair => IsFarWorse(pair with { Baseline = worst }));
        return [.. far.Select(pair => pair.Candidate).OrderByDescending(Badness)];
    }

    public double WorstBaseline(IReadOnlyList<FlooredPair> pairs) => pairs.Select(pair => pair.Baseline).MaxBy(Badness);

    public FailState Judge(IReadOnlyList<FlooredPair> pairs, IReadOnlyList<MagnifiedPair>? magnified = null)
    {
        FailState counted = JudgeByCount(pairs);
        if (!BoundsLeak)
        {
            return counted;
        }

        LeakEstimate leak = LeakEstimate.From(pairs, Margin, magnified ?? []);
        if (leak.IsShownByLeakRounds)
        {
            return FailState.Failed;
        }

        bool isConfirmed = counted == FailState.Kept ? leak.IsSmall : leak.IsShown || FarWorse(pairs).Count >= Repeats;
        return isConfirmed ? counted : FailState.Open;
    }

    public bool IsBeyond(FlooredPair pair) => Badness(pair.Candidate) > Badness(Limit(pair.Baseline, pair.Floor));

    internal FailState JudgeByCount(IReadOnlyList<FlooredPair> pairs)
    {
        if (3 * CountBeyond(pairs) <= pairs.Count || IsTooNoisy(pairs))
        {
            return FarWorse(pairs).Count > 0 || NeedsRepeat(pairs) ? FailState.Open : FailState.Kept;
        }

        return (this with { Margin = MarginToFail }).IsProven(pairs) ? FailState.Failed : FailState.Open;
    }

    private bool IsProven(IReadOnlyList<FlooredPair> pairs)
    {
        // With up to four pairs, compare the candidate with the worst baseline run. With more pairs, the reference
        // value moves towards the baseline's median.
        int ignoredBaselines = Math.Max(0, pairs.Count - 3) / 2;
        int confirming = CountBeyond(pairs, ignoredBaselines);

        // A pair that is closer to the limit than to the baseline is no evidence either way.
        int contradicting = pairs.Count - CountOverHalfway(pairs, ignoredBaselines);
        bool isMajority = 2 * confirming > pairs.Count;
        return isMajority && confirming >= Repeats + (2 * contradicting);
    }

    private bool NeedsRepeat(IReadOnlyList<FlooredPair> pairs) => RepeatsNearLimit
        && pairs.Count < PairsNearLimit
        && 2 * CountOverHalfway(pairs, ignoredBaselines: pairs.Count / 2) > pairs.Count;

    private bool IsFarWorse(FlooredPair pair)
    {
        double larger = Math.Max(pair.Baseline, pair.Candidate);
        double smaller = Math.Min(pair.Baseline, pair.Candidate);

        // The floor keeps a value near zero from making a small difference look large.
        return IsBeyond(pair) && larger > FarRatio * (1 + Margin) * Math.Max(smaller, pair.Floor);
    }

    private int CountOverHalfway(IReadOnlyList<FlooredPair> pairs, int ignoredBaselines)
    {
        RepeatRule halfway = this with { Margin = Margin / 2 };
        FlooredPair[] halfFloors = [.. pairs.Select(pair => pair with { Floor = pair.Floor / 2 })];
        return halfway.CountBeyond(halfFloors, ignoredBaselines);
    }

    /// <param name="ignoredBaselines">The number of worst baseline runs to skip when choosing the reference
    /// value.</param>
    private int CountBeyond(IReadOnlyList<FlooredPair> pairs, int ignoredBaselines)
    {
        double[] worstFirst = [.. pairs.Select(pair => pair.Baseline).OrderByDescending(Badness)];
        return pairs.Count(pair => IsBeyond(pair) && IsBeyond(pair with { Baseline = worstFirst[ignoredBaselines] }));
    }

    private double Badness(double value) => Direction == Direction.LowerIsBetter ? value : -value;
}
