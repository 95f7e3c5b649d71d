namespace Testbed.Judging;

/// <summary>The verdict for one metric. Insufficient data is inconclusive, never a silent pass.</summary>
public enum MetricVerdict
{
    /// <summary>There are too few pairs, or the interval is too wide.</summary>
    Inconclusive = 0,

    /// <summary>The candidate is better by more than the minimum effect.</summary>
    Better = 1,

    /// <summary>The candidate is worse by more than the minimum effect.</summary>
    Worse = 2,

    /// <summary>Any difference is smaller than the minimum effect.</summary>
    Equivalent = 3,
}

/// <summary>The outcome for one metric.</summary>
/// <param name="Pairs">Pairs in which both runs have a value.</param>
/// <param name="BaselineMedian">The baseline's median, or null if it has no values.</param>
/// <param name="CandidateMedian">The candidate's median, or null if it has no values.</param>
/// <param name="Ratio">Geometric mean of candidate / baseline; null when a value is not above zero.</param>
/// <param name="RatioInterval">The 95 % interval of the ratio, or the range of ratios if there are only two
/// pairs.</param>
/// <param name="Lower">The number of pairs in which the candidate is lower.</param>
/// <param name="Higher">The number of pairs in which the candidate is higher.</param>
public sealed record MetricOutcome(
    PairedMetric Metric, int Pairs, double? BaselineMedian, double? CandidateMedian, double? Ratio,
    Interval? RatioInterval, int Lower, int Higher, MetricVerdict Verdict)
{
    /// <summary>The estimated change. It is on a log scale if <c>Ratio</c> is not null.</summary>
    public PairedChange Change { get; init; }

    /// <summary>The baseline's value by the estimator of <see cref="Change"/>, or else its median.</summary>
    public double? BaselineValue => Mean(pair => pair.Baseline) ?? BaselineMedian;

    public double? CandidateValue => Mean(pair => pair.Candidate) ?? CandidateMedian;

    /// <summary>The smallest relevant change, as a fraction of the baseline.</summary>
    public double Margin { get; init; }

    /// <summary>
    /// True if a run's latency is infinite because too many operations failed. There is then no ratio, and the verdict
    /// counts such runs, or rests on a bound of the pooled tail.
    /// </summary>
    public bool HasNoAnswer => Metric.Baseline.Concat(Metric.Candidate).Contains(double.PositiveInfinity);

    /// <summary>The evidence required for a change to be significant.</summary>
    public double Needed { get; init; } = 1;

    /// <summary>The p-value, adjusted for multiple comparisons.</summary>
    public double AdjustedPValue { get; init; } = 1;

    /// <summary>
    /// The minimum relative change detectable with 90 % power. Null for exact counts, or if no change is detectable.
    /// </summary>
    public double? Detectable { get; init; }

    /// <summary>
    /// The number of pairs needed for a verdict, assuming the same variance. Null unless the metric is inconclusive and
    /// appears to have changed.
    /// </summary>
    public int? PairsNeeded { get; init; }

    /// <summary>True if the unadjusted interval excludes a ratio of 1.</summary>
    public bool ExcludesOne => RatioInterval is { Low: > 1 } or { High: < 1 };

    /// <summary>True if the change is statistically significant, regardless of its size.</summary>
    public bool IsCertain => Pairs >= PairedComparison.MinPairs && Change.Evidence >= Needed;

    /// <summary>True if the candidate is worse on average, whether or not the change is significant.</summary>
    public bool LooksWorse => Metric.Direction == Direction.LowerIsBetter ? Change.Mean > 0 : Change.Mean < 0;

    /// <summary>The factor by which the candidate is worse on average. It is below 1 for an improvement.</summary>
    public double? Worsening => Metric.Direction == Direction.LowerIsBetter ? Ratio : 1 / Ratio;

    /// <summary>True if the 95 % interval rules out a regression beyond the margin.</summary>
    public bool RulesOutRegression => Metric.Direction == Direction.LowerIsBetter
        ? StaysWithin(1 + Margin, isRise: true) : StaysWithin(1 / (1 + Margin), isRise: false);

    /// <summary>
    /// The confidence interval that determines a gate's verdict, or null if there are too few pairs. The pessimistic
    /// bound comes from the 95 % interval and is used to rule out a regression. The optimistic bound is used to prove a
    /// regression, so it is corrected for multiple comparisons and may be unbounded.
    /// </summary>
    public Interval? DecidingInterval
    {
        get
        {
            if (Ratio is not double ratio || Pairs < PairedComparison.MinPairs)
            {
                return null;
            }

            double worse = PlatformMath.Exp(HalfWidth);
            double better = PlatformMath.Exp(Change.Reach(Needed));
            return Metric.Direction == Direction.LowerIsBetter
                ? new Interval(ratio / better, ratio * worse) : new Interval(ratio / worse, ratio * better);
        }
    }

    /// <summary>
    /// The interval that determines a comparison's verdict, or null if there are too few pairs. For an exact count it
    /// is the range of the pairs. Otherwise it is the 95 % interval. If the ratio is beyond the margin, the end that
    /// faces 1 must prove a change, so it also allows for multiple comparisons and the noise floor.
    /// </summary>
    public Interval? VerdictInterval
    {
        get
        {
            if (Ratio is not double ratio || RatioInterval is not Interval plain)
            {
                return null;
            }

            if (Metric.IsCounted)
            {
                double[] ratios = [.. PairedComparison.Paired(Metric).Select(pair => pair.Candidate / pair.Baseline)];
                return new Interval(ratios.Min(), ratios.Max());
            }

            if (Pairs < PairedComparison.MinPairs)
            {
                return null;
            }

            if (Math.Abs(Change.Mean) < PlatformMath.Log(1 + Margin))
            {
                return plain;
            }

            double reach = PlatformMath.Exp(Math.Max(Change.Reach(Needed), NoiseFloor(Pairs)));
            return ratio > 1 ? plain with { Low = ratio / reach } : plain with { High = ratio * reach };
        }
    }

    /// <summary>
    /// Student's 95 % interval of the ratio, as papers quote it. It allows neither for other metrics nor for stopping
    /// early. Null if there are too few pairs.
    /// </summary>
    public Interval? PlainInterval
    {
        get
        {
            PairedChange once = Change with { IsJudgedOnce = true };
            double reach = PlatformMath.Exp(once.Reach(PairedComparison.IntervalEvidence));
            return Ratio is double ratio && Pairs >= PairedComparison.MinPairs && double.IsFinite(reach)
                ? new Interval(ratio / reach, ratio * reach) : null;
        }
    }

    /// <summary>The half-width of the 95 % interval on a log scale, or infinity if there is no interval.</summary>
    public double HalfWidth =>
        Ratio is null ? double.PositiveInfinity : Change.Reach(PairedComparison.IntervalEvidence);

    /// <summary>Returns true if the 95 % interval does not extend past the given ratio.</summary>
    /// <param name="isRise">True if the ratio is an upper limit, false if it is a lower limit.</param>
    public bool StaysWithin(double ratio, bool isRise)
    {
        double room = PlatformMath.Log(ratio) - Change.Mean;
        return Ratio is not null && Pairs >= PairedComparison.MinPairs
            && Change.Reach(PairedComparison.IntervalEvidence) <= (isRise ? room : -room);
    }

    /// <summary>
    /// Estimates how many more pairs are needed to reach the given relative precision, assuming the same variance.
    /// Returns null if it is already reached or there is no interval.
    /// </summary>
    public int? PairsLacking(double precision)
    {
        double wanted = PlatformMath.Log(1 + precision);
        if (Pairs < PairedComparison.MinPairs || !double.IsFinite(HalfWidth) || HalfWidth <= wanted)
        {
            return null;
        }

        int pairs = Pairs + 1;
        while (Change.Over(pairs).Reach(PairedComparison.IntervalEvidence) > wanted)
        {
            pairs += 1 + (pairs / 50);
        }

        return pairs - Pairs;
    }

    /// <summary>Returns the log change that run-to-run noise alone can cause in the mean of this many pairs.</summary>
    internal double NoiseFloor(int pairs) => PlatformMath.Log(Metric.NoiseRatio ?? 1) / Math.Sqrt(pairs);

    private double? Mean(Func<PairedValue, double> side)
    {
        if (Metric.Pooled is not null || HasNoAnswer)
        {
            return null;
        }

        // Without a ratio, some run had 0. A median would then hide what happened in a minority of the runs.
        IEnumerable<double> values = PairedComparison.Paired(Metric).Select(side);
        return Ratio is null ? values.Average() : GeometricMean.Of(values);
    }
}
