namespace Testbed.Reports;

/// <summary>One metric of both runs of a pair.</summary>
/// <param name="Floor">A smaller difference does not matter, whatever its ratio.</param>
internal readonly record struct FlooredPair(double Baseline, double Candidate, double Floor);

/// <summary>
/// Judges a metric whose pairs are too few or too noisy for a narrow interval. It finds only large changes: those
/// beyond a margin and a floor, which show again when the pair is repeated.
/// </summary>
/// <param name="Margin">A share of the baseline.</param>
internal sealed record RepeatRule(Direction Direction, double Margin)
{
    /// <summary>Equal builds ever reach it with a chance of 1 in 200 at most, and half of those look better.</summary>
    private const double SignificantEvidence = 200;

    /// <summary>Fewer pairs give little evidence for any change, so its absence says nothing.</summary>
    private const int MinPairsForChance = 6;

    /// <summary>Raises the floors by what the baseline's own runs vary, once there are enough to tell.</summary>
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

    /// <summary>The worst value that the candidate may have beside this one of the baseline.</summary>
    public double Limit(double baseline, double floor, int times = 1)
    {
        double room = times * Math.Max(floor, Margin * Math.Abs(baseline));
        return Direction == Direction.LowerIsBetter ? baseline + room : baseline - room;
    }

    /// <summary>The pairs whose candidate is beyond the limit, and not just because its baseline was lucky.</summary>
    public int CountBeyond(IReadOnlyList<FlooredPair> pairs)
    {
        double[] baselines = [.. pairs.Select(pair => pair.Baseline).OrderBy(Badness)];
        return pairs.Count(pair => IsBeyond(pair, pair.Baseline) && IsBeyond(pair, baselines[(pairs.Count - 1) / 2]));
    }

    /// <summary>Takes at least one pair.</summary>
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
    /// Judges a metric that has many pairs, and may vary by far more than its limit: an election or a retry makes one
    /// start ten times as long as the next. So a failure takes most pairs beyond the limit, and a significant change.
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
