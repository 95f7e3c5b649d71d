namespace Testbed.Reports;

/// <summary>A metric's values in the two runs of a pair.</summary>
/// <param name="Floor">The absolute difference below which a change is ignored, regardless of its ratio.</param>
internal readonly record struct FlooredPair(double Baseline, double Candidate, double Floor);

/// <summary>
/// Judges a metric whose pairs are too few or too noisy for a narrow interval, by counting the pairs that exceed both a
/// relative margin and an absolute floor. The metric passes if at most a third do. It fails if at least three pairs and
/// three quarters of all pairs do, or if two or more pairs all exceed twice the allowance. Only large, repeatable
/// changes are detected.
/// </summary>
/// <param name="Margin">The allowed regression, as a fraction of the baseline.</param>
internal sealed record RepeatRule(Direction Direction, double Margin)
{
    /// <summary>
    /// Identical builds reach this e-value with probability at most 1/200, and in half of those cases the candidate
    /// looks better.
    /// </summary>
    private const double SignificantEvidence = 200;

    /// <summary>
    /// With fewer pairs, even a real change yields little evidence, so a low e-value is uninformative.
    /// </summary>
    private const int MinPairsForChance = 6;

    /// <summary>
    /// Raises each floor by twice the baseline's median absolute deviation, if there are enough pairs to estimate it.
    /// </summary>
    public static IReadOnlyList<FlooredPair> WithNoise(IReadOnlyList<FlooredPair> pairs)
    {
        if (pairs.Count < PairedComparison.MinPairs)
        {
            return pairs;
        }

        double median = Quantiles.Median([.. pairs.Select(pair => pair.Baseline)]);
        double deviation = Quantiles.Median([.. pairs.Select(pair => Math.Abs(pair.Baseline - median))]);
        return [.. pairs.Select(pair => pair with { Floor = pair.Floor + (2 * deviation) })];
    }

    /// <summary>Returns the worst acceptable candidate value for the given baseline value.</summary>
    public double Limit(double baseline, double floor, int times = 1)
    {
        double room = times * Math.Max(floor, Margin * Math.Abs(baseline));
        return Direction == Direction.LowerIsBetter ? baseline + room : baseline - room;
    }

    /// <summary>
    /// Counts the pairs whose candidate exceeds the limit for both its own baseline and the median baseline, so that
    /// one lucky baseline run has no effect.
    /// </summary>
    public int CountBeyond(IReadOnlyList<FlooredPair> pairs)
    {
        double[] baselines = [.. pairs.Select(pair => pair.Baseline).OrderBy(Badness)];
        return pairs.Count(pair => IsBeyond(pair, pair.Baseline) && IsBeyond(pair, baselines[(pairs.Count - 1) / 2]));
    }

    /// <summary>Judges the metric by how many pairs exceed the limit. Requires at least one pair.</summary>
    public FailState Judge(IReadOnlyList<FlooredPair> pairs)
    {
        int beyond = CountBeyond(pairs);
        if (3 * beyond <= pairs.Count)
        {
            return FailState.Kept;
        }

        bool isGross = pairs.Count >= 2
            && pairs.All(pair => pairs.All(other => IsBeyond(pair, other.Baseline, times: 2)));
        bool isRepeated = beyond >= 3 && 4 * beyond >= 3 * pairs.Count;
        return isGross || isRepeated ? FailState.Failed : FailState.Open;
    }

    /// <summary>
    /// Judges a metric that has many pairs but may vary by far more than its limit. For example, an election or a retry
    /// can make one startup ten times as long as the next. The metric fails only if most pairs exceed the limit and the
    /// change is significant.
    /// </summary>
    public FailState JudgeAgainstChance(IReadOnlyList<FlooredPair> pairs)
    {
        FailState byCount = Judge(pairs);
        if (byCount == FailState.Kept)
        {
            return FailState.Kept;
        }

        IEnumerable<PairedValue> logarithms = pairs.Select(
            (pair, index) => new PairedValue(Math.Log(pair.Baseline), Math.Log(pair.Candidate), (ulong)index));
        PairedChange change = PairedChange.Of([.. logarithms]);
        double evidence = Badness(change.Mean) > 0 ? change.Evidence : 0;
        if (evidence >= SignificantEvidence && 2 * CountBeyond(pairs) > pairs.Count)
        {
            return FailState.Failed;
        }

        bool mayBeChance = byCount == FailState.Open && pairs.Count >= MinPairsForChance && evidence < 1;
        return mayBeChance ? FailState.Kept : FailState.Open;
    }

    private bool IsBeyond(FlooredPair pair, double baseline, int times = 1) =>
        Badness(pair.Candidate) > Badness(Limit(baseline, pair.Floor, times));

    private double Badness(double value) => Direction == Direction.LowerIsBetter ? value : -value;
}
