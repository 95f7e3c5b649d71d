namespace Testbed.Reports;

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

public enum Direction
{
    /// <summary>Applies to costs such as latency, bytes and CPU time.</summary>
    LowerIsBetter = 0,

    HigherIsBetter = 1,
}

/// <summary>The statistical settings and fail rules of a comparison.</summary>
/// <param name="Level">The significance level (alpha): the probability of a false positive in any primary
/// metric.</param>
/// <param name="MinimumEffect">The smallest relevant relative change, such as 0.05 for 5 %.</param>
public sealed record ComparisonRules(double Level = 0.05, double MinimumEffect = 0.05)
{
    public IReadOnlyList<FailRule> FailOn { get; init; } = [];

    /// <summary>Sentences that describe how the rounds were run. Empty if the user chose the number of runs.</summary>
    public IReadOnlyList<string> Method { get; init; } = [];

    /// <summary>Warnings about problems during the rounds.</summary>
    public IReadOnlyList<string> Cautions { get; init; } = [];

    /// <summary>
    /// True if the rounds stopped because of time or precision, never because of the observed effect.
    /// </summary>
    public bool IsJudgedOnce { get; init; }

    internal bool HasBudget => Method.Count > 0;
}

/// <summary>
/// The paired samples of one metric. Values at the same index come from the same repetition and seed.
/// </summary>
/// <param name="Key">The stable identifier, such as <c>read_latency_p99_us</c>.</param>
/// <param name="Baseline">The baseline values, with null for a run that has none.</param>
/// <param name="NoiseRatio">The A/A noise floor as a ratio of at least 1, or null if unknown.</param>
public sealed record PairedMetric(
    string Key, string Label, Direction Direction, IReadOnlyList<double?> Baseline,
        IReadOnlyList<double?> Candidate,
    double? NoiseRatio)
{
    /// <summary>
    /// True for an exact count, as opposed to a timing. Counts have no noise, so any number of pairs gives a verdict if
    /// they all agree.
    /// </summary>
    public bool IsCounted { get; init; }

    /// <summary>
    /// True if a busy machine can distort individual runs. Winsorised values may then establish a change when the raw
    /// values are inconclusive, but never equivalence.
    /// </summary>
    public bool HasOutliers { get; init; }

    /// <summary>
    /// True if the runs of each pair alternated in time slices. Machine drift then affects both equally, so only the
    /// variation of their ratio counts as noise.
    /// </summary>
    public bool IsSliced { get; init; }

    /// <summary>True for a low-noise metric that can be measured precisely in minutes, unlike a tail latency.</summary>
    public bool IsSteady { get; init; }

    /// <summary>True if the metric determines the comparison's result. Other metrics are informational.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>
    /// The metric's weight when alpha is divided among metrics. Primary and secondary metrics form separate families.
    /// </summary>
    public double AlphaWeight { get; init; } = 1;

    /// <summary>
    /// The pooled percentile to use instead of per-run percentiles, or null to use the per-run values.
    /// </summary>
    public PooledTail? Pooled { get; init; }

    /// <summary>See <see cref="PairedChange.IsJudgedOnce"/>.</summary>
    public bool IsJudgedOnce { get; init; }

    /// <summary>The seed of each pair. If empty, all pairs are assumed to have different seeds.</summary>
    public IReadOnlyList<ulong> Seeds { get; init; } = [];
}

/// <summary>The outcome for one metric.</summary>
/// <param name="Pairs">Pairs in which both runs have a value.</param>
/// <param name="BaselineMedian">Median of the baseline; null without a value.</param>
/// <param name="CandidateMedian">Median of the candidate; null without a value.</param>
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

    /// <summary>The change computed from the raw values. <see cref="Change"/> may use winsorised values.</summary>
    public PairedChange RawChange { get; init; }

    /// <summary>
    /// True if a run's latency is infinite because too many operations failed. There is then no ratio, and a verdict
    /// requires all pairs to agree.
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

    /// <summary>The half-width of the 95 % interval on a log scale, or infinity if there is no interval.</summary>
    public double HalfWidth =>
        Ratio is null ? double.PositiveInfinity : Change.Reach(PairedComparison.IntervalEvidence);

    /// <summary>Returns true if the 95 % interval of the raw values does not extend past the given ratio.</summary>
    /// <param name="isRise">True if the ratio is an upper limit, false if it is a lower limit.</param>
    public bool StaysWithin(double ratio, bool isRise)
    {
        double room = Math.Log(ratio) - RawChange.Mean;
        return Ratio is not null && Pairs >= PairedComparison.MinPairs
            && RawChange.Reach(PairedComparison.IntervalEvidence) <= (isRise ? room : -room);
    }

    /// <summary>
    /// Estimates how many more pairs are needed to reach the given relative precision, assuming the same variance.
    /// Returns null if it is already reached or there is no interval.
    /// </summary>
    public int? PairsLacking(double precision)
    {
        double wanted = Math.Log(1 + precision);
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
}

/// <summary>
/// Compares paired runs metric by metric. The unit of sampling is a run on a fresh cluster, never an operation.
/// </summary>
/// <remarks>
/// For each timed metric, the mean log ratio of candidate to baseline is tested with an anytime-valid t-test, or with
/// Student's t if the sample size did not depend on the result. A weighted Bonferroni correction divides alpha among
/// the metrics. A metric is better or worse if its change is significant and at least the minimum effect, and
/// equivalent if its whole 95 % interval is within the minimum effect. Otherwise it is inconclusive. Exact counts need
/// no test and get a verdict if all pairs agree.
/// </remarks>
public static class PairedComparison
{
    /// <summary>The minimum number of pairs for a verdict. Fewer cannot distinguish an effect from chance.</summary>
    public const int MinPairs = 3;

    /// <summary>The largest number of pairs to recommend, which is the limit of <c>compare</c>.</summary>
    private const int MaxPairs = 100;

    /// <summary>The evidence threshold for a 95 % confidence interval: 1 / 0.05.</summary>
    internal const double IntervalEvidence = 20;

    /// <summary>The z-score for 90 % power.</summary>
    private const double NineOfTen = 1.3;

    /// <summary>Returns the outcomes in input order, omitting metrics that have no complete pair.</summary>
    public static IReadOnlyList<MetricOutcome> Compare(
        IReadOnlyList<PairedMetric> metrics, ComparisonRules rules)
    {
        MetricOutcome[] raw = [.. metrics.Select(metric => Measure(metric, winsorises: false)).OfType<MetricOutcome>()];
        ILookup<bool, double> weights = raw.Where(o => !o.Metric.IsCounted)
            .ToLookup(o => o.Metric.IsPrimary, o => o.Metric.AlphaWeight);
        return
        [
            .. raw.Select(o => o.Metric.IsCounted ? o with { Verdict = JudgeCounted(o, rules) }
                : o.HasNoAnswer ? o with { Verdict = JudgeUnanswered(o) }
                : JudgeTimed(o, o.Metric.AlphaWeight / weights[o.Metric.IsPrimary].Sum(), rules)),
        ];
    }

    /// <summary>Judges each pair separately. Returns their common verdict, or inconclusive if they disagree.</summary>
    private static MetricVerdict JudgeCounted(MetricOutcome outcome, ComparisonRules rules)
    {
        MetricVerdict[] each =
        [
            .. outcome.Metric.Baseline.Zip(outcome.Metric.Candidate)
                .Where(p => p is { First: > 0, Second: > 0 })
                .Select(p => Math.Log(p.Second!.Value / p.First!.Value))
                .Select(log => Math.Abs(log) < Math.Log(1 + rules.MinimumEffect) ? MetricVerdict.Equivalent
                    : log < 0 == (outcome.Metric.Direction == Direction.LowerIsBetter) ? MetricVerdict.Better
                    : MetricVerdict.Worse)
                .Distinct(),
        ];
        return each.Length == 1 ? each[0] : MetricVerdict.Inconclusive;
    }

    private static MetricVerdict JudgeUnanswered(MetricOutcome outcome)
    {
        PairedValue[] pairs = [.. Paired(outcome.Metric)];
        return pairs.Length < MinPairs ? MetricVerdict.Inconclusive
            : outcome.Higher == pairs.Length && pairs.All(p => double.IsInfinity(p.Candidate))
                ? MetricVerdict.Worse
            : outcome.Lower == pairs.Length && pairs.All(p => double.IsInfinity(p.Baseline))
                ? MetricVerdict.Better
            : MetricVerdict.Inconclusive;
    }

    /// <summary>
    /// Judges the raw values first. If they are inconclusive, winsorised values may confirm a change in the same
    /// direction.
    /// </summary>
    private static MetricOutcome JudgeTimed(MetricOutcome measured, double share, ComparisonRules rules)
    {
        MetricOutcome raw = Judge(measured, share, rules);
        if (!raw.Metric.HasOutliers || raw.Verdict != MetricVerdict.Inconclusive)
        {
            return raw;
        }

        MetricOutcome winsorised = Judge(Measure(raw.Metric, winsorises: true)!, share, rules);
        bool isChange = winsorised.Verdict is MetricVerdict.Worse or MetricVerdict.Better;
        return isChange && winsorised.LooksWorse == raw.LooksWorse ? winsorised with { RawChange = raw.Change } : raw;
    }

    private static MetricOutcome? Measure(PairedMetric metric, bool winsorises)
    {
        PairedValue[] pairs = [.. Paired(metric)];
        if (pairs.Length == 0)
        {
            return null;
        }

        bool areFinite = pairs.All(p => double.IsFinite(p.Baseline + p.Candidate));
        bool ratios = areFinite && pairs.All(p => p is { Baseline: > 0, Candidate: > 0 });
        PairedValue[] values = ratios
            ? [.. pairs.Select(p => new PairedValue(Math.Log(p.Baseline), Math.Log(p.Candidate), p.Seed))]
            : pairs;
        if (metric.IsSliced)
        {
            values = [.. values.Select(AroundOwnMean)];
        }

        PairedChange change = default;
        if (areFinite)
        {
            change = PairedChange.Of(winsorises ? Outliers.Winsorised(values) : values);
        }

        change = (metric.Pooled?.Change ?? change) with { IsJudgedOnce = metric.IsJudgedOnce };
        double baseline = metric.Pooled?.Baseline ?? Quantiles.Median([.. pairs.Select(p => p.Baseline)]);
        double candidate = metric.Pooled?.Candidate ?? Quantiles.Median([.. pairs.Select(p => p.Candidate)]);
        return new MetricOutcome(
            metric, pairs.Length, baseline, candidate, ratios ? Math.Exp(change.Mean) : null,
            ratios ? IntervalOf(pairs, change) : null, pairs.Count(p => p.Candidate < p.Baseline),
            pairs.Count(p => p.Candidate > p.Baseline), MetricVerdict.Inconclusive)
        {
            Change = change, RawChange = change,
        };
    }

    /// <summary>
    /// Centres a pair on its mean to remove shared drift, and gives it a unique seed so that it counts as one sample.
    /// </summary>
    private static PairedValue AroundOwnMean(PairedValue pair, int index)
    {
        double half = (pair.Candidate - pair.Baseline) / 2;
        return new PairedValue(-half, half, (ulong)index);
    }

    private static IEnumerable<PairedValue> Paired(PairedMetric metric)
    {
        for (int i = 0; i < Math.Min(metric.Baseline.Count, metric.Candidate.Count); i++)
        {
            if (metric.Baseline[i] is double b && metric.Candidate[i] is double c && !double.IsNaN(b + c))
            {
                yield return new PairedValue(b, c, i < metric.Seeds.Count ? metric.Seeds[i] : (ulong)i);
            }
        }
    }

    private static Interval? IntervalOf(PairedValue[] pairs, in PairedChange change)
    {
        double reach = change.Reach(IntervalEvidence);
        return pairs.Length < 2 ? null
            : pairs.Length < MinPairs || double.IsInfinity(reach)
                ? new Interval(
                    pairs.Min(p => p.Candidate / p.Baseline), pairs.Max(p => p.Candidate / p.Baseline))
            : new Interval(Math.Exp(change.Mean - reach), Math.Exp(change.Mean + reach));
    }

    private static MetricOutcome Judge(MetricOutcome outcome, double share, ComparisonRules rules)
    {
        PairedChange change = outcome.Change;
        double needed = 1 / (rules.Level * share);
        double reach = Math.Max(change.Reach(needed), MinChange(outcome.Metric, outcome.Pairs, rules));
        MetricOutcome judged = outcome with
        {
            Needed = needed, AdjustedPValue = Math.Min(1, 1 / (change.Evidence * share)),
            Detectable = outcome.Ratio is null || outcome.Pairs < MinPairs || double.IsInfinity(reach)
                ? null : Math.Exp(reach + (NineOfTen * change.Error)) - 1,
        };
        judged = judged with { Verdict = VerdictOf(judged, rules) };
        return judged with { PairsNeeded = PairsFor(judged, rules) };
    }

    /// <summary>Returns the smallest log change that may be reported as a change with this number of pairs.</summary>
    private static double MinChange(PairedMetric metric, int pairs, ComparisonRules rules)
    {
        // The noise floor is computed from raw runs, so applying it would reintroduce the outliers.
        double floor = metric.HasOutliers ? 0 : Math.Log(metric.NoiseRatio ?? 1) / Math.Sqrt(pairs);
        return Math.Max(Math.Log(1 + rules.MinimumEffect), floor);
    }

    /// <summary>Returns the smallest number of pairs that would detect the observed change with 90 % power.</summary>
    private static int? PairsFor(MetricOutcome outcome, ComparisonRules rules)
    {
        if (outcome.Verdict != MetricVerdict.Inconclusive || !outcome.ExcludesOne
            || outcome.Pairs < MinPairs)
        {
            return null;
        }

        double size = Math.Abs(outcome.Change.Mean);
        for (int pairs = outcome.Pairs + 1; pairs <= MaxPairs; pairs++)
        {
            PairedChange change = outcome.Change.Over(pairs);
            if (size >= MinChange(outcome.Metric, pairs, rules)
                && size >= change.Reach(outcome.Needed) + (NineOfTen * change.Error))
            {
                return pairs;
            }
        }

        return null;
    }

    private static MetricVerdict VerdictOf(MetricOutcome outcome, ComparisonRules rules)
    {
        if (outcome.Pairs < MinPairs)
        {
            return MetricVerdict.Inconclusive;
        }

        bool isLarge = outcome.Ratio is null
            || Math.Abs(outcome.Change.Mean) >= MinChange(outcome.Metric, outcome.Pairs, rules);
        if (outcome.IsCertain && isLarge)
        {
            return outcome.LooksWorse ? MetricVerdict.Worse : MetricVerdict.Better;
        }

        // A non-significant difference does not prove equivalence: the whole interval must be within the minimum
        // effect.
        double margin = Math.Log(1 + rules.MinimumEffect);
        return outcome is { Ratio: null, Lower: 0, Higher: 0 }
            || (outcome.RatioInterval is Interval i && Math.Log(i.Low) > -margin && Math.Log(i.High) < margin)
            ? MetricVerdict.Equivalent : MetricVerdict.Inconclusive;
    }
}
