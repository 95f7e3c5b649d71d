namespace Testbed.Reports;

/// <summary>
/// What a comparison of one metric says. There is no silent pass: too little data is inconclusive.
/// </summary>
public enum MetricVerdict
{
    /// <summary>Too few pairs, or an interval too wide to say.</summary>
    Inconclusive = 0,

    /// <summary>The candidate is better by more than the smallest effect that matters.</summary>
    Better = 1,

    /// <summary>The candidate is worse by more than the smallest effect that matters.</summary>
    Worse = 2,

    /// <summary>Any difference is smaller than the smallest effect that matters.</summary>
    Equivalent = 3,
}

public enum Direction
{
    /// <summary>Latency, bytes, CPU.</summary>
    LowerIsBetter = 0,

    HigherIsBetter = 1,
}

/// <summary>How strict a comparison is.</summary>
/// <param name="Level">Chance that any metric that decides is called changed where nothing is.</param>
/// <param name="MinimumEffect">Smallest relative change that matters: 0.05 is 5 %.</param>
public sealed record ComparisonRules(double Level = 0.05, double MinimumEffect = 0.05)
{
    public IReadOnlyList<FailRule> FailOn { get; init; } = [];

    /// <summary>How the rounds were made, in sentences; empty where the user chose the number of runs.</summary>
    public IReadOnlyList<string> Method { get; init; } = [];

    /// <summary>What went wrong with the rounds, in sentences.</summary>
    public IReadOnlyList<string> Cautions { get; init; } = [];

    /// <summary>The rounds ended by their time or their precision, and never by what they showed.</summary>
    public bool IsJudgedOnce { get; init; }

    internal bool HasBudget => Method.Count > 0;
}

/// <summary>One metric's paired samples: the same index is the same repeat under the same seed.</summary>
/// <param name="Key">Stable name, <c>read_latency_p99_us</c>.</param>
/// <param name="Baseline">Baseline values; null where the run has none.</param>
/// <param name="NoiseRatio">A/A noise floor as a ratio of at least 1; null when unknown.</param>
public sealed record PairedMetric(
    string Key, string Label, Direction Direction, IReadOnlyList<double?> Baseline,
        IReadOnlyList<double?> Candidate,
    double? NoiseRatio)
{
    /// <summary>
    /// True for what is counted and not timed: a run has no luck with it, so pairs that agree decide, however
    /// few they are.
    /// </summary>
    public bool IsCounted { get; init; }

    /// <summary>
    /// True for what a busy machine distorts in single runs. Winsorised values may then show a change that the raw
    /// ones leave open, but never that there is none.
    /// </summary>
    public bool HasOutliers { get; init; }

    /// <summary>
    /// The runs of each pair took turns in slices. They share the machine's drift, so only their ratio has noise.
    /// </summary>
    public bool IsSliced { get; init; }

    /// <summary>Minutes are enough to pin it down, unlike a tail latency.</summary>
    public bool IsSteady { get; init; }

    /// <summary>One of the few that decide a comparison; the others only tell more about it.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>
    /// Its part of the allowed false alarms, beside those of the others that decide, or of those that do not.
    /// </summary>
    public double Stake { get; init; } = 1;

    /// <summary>Takes the place of the runs' own percentiles; null: they count.</summary>
    public PooledTail? Pooled { get; init; }

    /// <summary>See <see cref="PairedChange.IsJudgedOnce"/>.</summary>
    public bool IsJudgedOnce { get; init; }

    /// <summary>Seed of each pair; empty: each has another one.</summary>
    public IReadOnlyList<ulong> Seeds { get; init; } = [];
}

/// <summary>The outcome for one metric.</summary>
/// <param name="Pairs">Pairs in which both runs have a value.</param>
/// <param name="BaselineMedian">Median of the baseline; null without a value.</param>
/// <param name="CandidateMedian">Median of the candidate; null without a value.</param>
/// <param name="Ratio">Geometric mean of candidate / baseline; null when a value is not above zero.</param>
/// <param name="RatioInterval">Its 95 % interval, or with two pairs the range of the ratios.</param>
/// <param name="Lower">Pairs in which the candidate is lower.</param>
/// <param name="Higher">Pairs in which the candidate is higher.</param>
public sealed record MetricOutcome(
    PairedMetric Metric, int Pairs, double? BaselineMedian, double? CandidateMedian, double? Ratio,
    Interval? RatioInterval, int Lower, int Higher, MetricVerdict Verdict)
{
    /// <summary>The change, of logarithms where there is a ratio.</summary>
    public PairedChange Change { get; init; }

    /// <summary>The change of the values as they were measured, where <see cref="Change"/> may be winsorised.</summary>
    public PairedChange RawChange { get; init; }

    /// <summary>
    /// A run has no such latency, for too many of its operations failed. There is no ratio then: only pairs
    /// that all agree decide.
    /// </summary>
    public bool HasNoAnswer => Metric.Baseline.Concat(Metric.Candidate).Contains(double.PositiveInfinity);

    /// <summary>Evidence at which a change counts as certain.</summary>
    public double Needed { get; init; } = 1;

    /// <summary>
    /// Chance of as much evidence for a change where there is none, the other metrics considered.
    /// </summary>
    public double AdjustedPValue { get; init; } = 1;

    /// <summary>
    /// Relative change that nine of ten such comparisons would have called one; null where none would, or for
    /// what is counted.
    /// </summary>
    public double? Detectable { get; init; }

    /// <summary>
    /// Fewest pairs that would decide a metric that looks changed and is inconclusive, if further ones vary
    /// alike; null for all others.
    /// </summary>
    public int? PairsNeeded { get; init; }

    /// <summary>True where the interval by itself leaves no room for an unchanged metric.</summary>
    public bool ExcludesOne => RatioInterval is { Low: > 1 } or { High: < 1 };

    /// <summary>True where it is certain that something changed, however little.</summary>
    public bool IsCertain => Pairs >= PairedComparison.MinPairs && Change.Evidence >= Needed;

    /// <summary>True where the candidate looks worse, certain or not.</summary>
    public bool LooksWorse => Metric.Direction == Direction.LowerIsBetter ? Change.Mean > 0 : Change.Mean < 0;

    /// <summary>Half the width of the 95 % interval, as a logarithm; infinite where there is none.</summary>
    public double HalfWidth =>
        Ratio is null ? double.PositiveInfinity : Change.Reach(PairedComparison.IntervalEvidence);

    /// <summary>True where the 95 % interval of the raw values ends at or before a ratio.</summary>
    /// <param name="isRise">True: the interval must lie below the ratio; false: above it.</param>
    public bool StaysWithin(double ratio, bool isRise)
    {
        double room = Math.Log(ratio) - RawChange.Mean;
        return Ratio is not null && Pairs >= PairedComparison.MinPairs
            && RawChange.Reach(PairedComparison.IntervalEvidence) <= (isRise ? room : -room);
    }

    /// <summary>
    /// Further pairs, if they vary alike, after which the interval lies within a share of the ratio. Null: it does
    /// already, or there is no interval.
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
/// Compares paired runs metric by metric. The run on a fresh cluster is the sample, never the operation.
/// </summary>
public static class PairedComparison
{
    /// <summary>Fewer pairs cannot tell chance from effect: they are shown, never judged.</summary>
    public const int MinPairs = 3;

    /// <summary>As many as <c>compare</c> makes at most: nobody is advised to take more.</summary>
    private const int MaxPairs = 100;

    /// <summary>So much evidence is against what an interval excludes: 95 % hold the truth.</summary>
    internal const double IntervalEvidence = 20;

    /// <summary>So many standard errors above the limit, nine of ten estimates are above it.</summary>
    private const double NineOfTen = 1.3;

    /// <summary>Outcomes in the order given; metrics without a single pair are left out.</summary>
    public static IReadOnlyList<MetricOutcome> Compare(
        IReadOnlyList<PairedMetric> metrics, ComparisonRules rules)
    {
        MetricOutcome[] raw = [.. metrics.Select(metric => Measure(metric, winsorises: false)).OfType<MetricOutcome>()];
        ILookup<bool, double> stakes = raw.Where(o => !o.Metric.IsCounted)
            .ToLookup(o => o.Metric.IsPrimary, o => o.Metric.Stake);
        return
        [
            .. raw.Select(o => o.Metric.IsCounted ? o with { Verdict = JudgeCounted(o, rules) }
                : o.HasNoAnswer ? o with { Verdict = JudgeUnanswered(o) }
                : JudgeTimed(o, o.Metric.Stake / stakes[o.Metric.IsPrimary].Sum(), rules)),
        ];
    }

    /// <summary>What every pair says by itself; inconclusive where they differ.</summary>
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

    /// <summary>The raw values decide. Winsorising can only make certain a change that their mean shows too.</summary>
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

    /// <summary>Removes what both runs share. Its seed becomes its own, so that the pair is one sample.</summary>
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

    /// <summary>The least change, as a logarithm, that so many pairs may call one.</summary>
    private static double MinChange(PairedMetric metric, int pairs, ComparisonRules rules)
    {
        // The floor is made of single runs, outliers and all, and would let them in again.
        double floor = metric.HasOutliers ? 0 : Math.Log(metric.NoiseRatio ?? 1) / Math.Sqrt(pairs);
        return Math.Max(Math.Log(1 + rules.MinimumEffect), floor);
    }

    /// <summary>
    /// The fewest pairs with which nine of ten comparisons would call a change what looks like one in these.
    /// </summary>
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

        // Equivalence is a claim of its own: the whole interval must lie inside the smallest effect that
        // matters, not merely fail to differ.
        double margin = Math.Log(1 + rules.MinimumEffect);
        return outcome is { Ratio: null, Lower: 0, Higher: 0 }
            || (outcome.RatioInterval is Interval i && Math.Log(i.Low) > -margin && Math.Log(i.High) < margin)
            ? MetricVerdict.Equivalent : MetricVerdict.Inconclusive;
    }
}
