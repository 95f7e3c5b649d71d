namespace Testbed.Judging;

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
    public const double IntervalEvidence = 20;

    /// <summary>The z-score for 90 % power.</summary>
    private const double NineOfTen = 1.3;

    /// <summary>Returns the outcomes in input order, omitting metrics that have no complete pair.</summary>
    public static IReadOnlyList<MetricOutcome> Compare(
        IReadOnlyList<PairedMetric> metrics, ComparisonRules rules)
    {
        MetricOutcome[] raw = [.. metrics.Select(metric => Measure(metric, rules)).OfType<MetricOutcome>()];
        MetricOutcome[] judged = JudgeOpen(raw, rules);

        // Holm's procedure passes the alpha of each proven change on to the other metrics, at the same overall level.
        int proven = 0;
        while (rules.IsJudgedOnce && judged.Count(IsProven) > proven)
        {
            proven = judged.Count(IsProven);
            judged = JudgeOpen(judged, rules);
        }

        return judged;
    }

    /// <summary>An outcome that has not been tested needs no evidence, and proves nothing.</summary>
    private static bool IsProven(MetricOutcome outcome) => outcome is { Needed: > 1, IsCertain: true };

    /// <summary>Divides alpha among the metrics whose change is not yet proven, and judges them.</summary>
    private static MetricOutcome[] JudgeOpen(MetricOutcome[] outcomes, ComparisonRules rules)
    {
        ILookup<bool, double> weights = outcomes.Where(o => !o.Metric.IsCounted && !IsProven(o))
            .ToLookup(o => o.Metric.IsPrimary, o => o.Metric.AlphaWeight);
        return Array.ConvertAll(outcomes, o => o switch
        {
            { Metric.IsCounted: true } => o with { Verdict = JudgeCounted(o) },
            _ when IsProven(o) => o,
            { HasNoAnswer: true, Metric.Pooled.Change: not null }
                when Tested(o) is { IsCertain: true } byBound
                    && Math.Abs(o.Change.Mean) >= MinChange(o, o.Pairs) => byBound,
            { HasNoAnswer: true } => o with { Verdict = JudgeUnanswered(o, rules) },
            _ => Tested(o),
        });

        MetricOutcome Tested(MetricOutcome open)
        {
            MetricOutcome judged = Judge(open, open.Metric.AlphaWeight / weights[open.Metric.IsPrimary].Sum(), rules);

            // A verdict that rests on the share of other metrics is no more certain than they are.
            IEnumerable<double> before =
                from other in outcomes
                where IsProven(other) && other.Metric.IsPrimary == open.Metric.IsPrimary
                select other.AdjustedPValue;
            return judged with { AdjustedPValue = before.Append(judged.AdjustedPValue).Max() };
        }
    }

    /// <summary>Judges each pair separately. Returns their common verdict, or inconclusive if they disagree.</summary>
    private static MetricVerdict JudgeCounted(MetricOutcome outcome)
    {
        MetricVerdict[] each =
        [
            .. outcome.Metric.Baseline.Zip(outcome.Metric.Candidate)
                .Where(p => p is { First: > 0, Second: > 0 })
                .Select(p => PlatformMath.Log(p.Second!.Value / p.First!.Value))
                .Select(log => Math.Abs(log) < PlatformMath.Log(1 + outcome.Margin) ? MetricVerdict.Equivalent
                    : log < 0 == (outcome.Metric.Direction == Direction.LowerIsBetter) ? MetricVerdict.Better
                    : MetricVerdict.Worse)
                .Distinct(),
        ];
        return each.Length == 1 ? each[0] : MetricVerdict.Inconclusive;
    }

    private static MetricVerdict JudgeUnanswered(MetricOutcome outcome, ComparisonRules rules)
    {
        EventCount unanswered = EventCount.Unanswered(outcome.Metric);
        if (outcome.Pairs < MinPairs)
        {
            return MetricVerdict.Inconclusive;
        }

        bool hasEnoughPairs = outcome.Pairs >= rules.MinUnansweredPairs;
        if ((hasEnoughPairs && unanswered.CandidateOnly == outcome.Pairs) || unanswered.State == FailState.Failed)
        {
            return MetricVerdict.Worse;
        }

        bool isOnlyBaseline = unanswered.Baseline == outcome.Pairs && outcome.Lower == outcome.Pairs;
        return isOnlyBaseline ? MetricVerdict.Better : MetricVerdict.Inconclusive;
    }

    private static MetricOutcome? Measure(PairedMetric metric, ComparisonRules rules)
    {
        PairedValue[] pairs = [.. Paired(metric)];
        if (pairs.Length == 0)
        {
            return null;
        }

        bool areFinite = pairs.All(p => double.IsFinite(p.Baseline + p.Candidate));
        bool ratios = areFinite && pairs.All(p => p is { Baseline: > 0, Candidate: > 0 });
        PairedValue[] values = ratios
            ? [.. pairs.Select(p =>
                new PairedValue(PlatformMath.Log(p.Baseline), PlatformMath.Log(p.Candidate), p.Seed))]
            : pairs;
        if (metric.IsSliced)
        {
            values = [.. values.Select(AroundOwnMean)];
        }

        PairedChange change = areFinite ? PairedChange.Of(values) : default;
        change = (metric.Pooled?.Change ?? change) with { IsJudgedOnce = metric.IsJudgedOnce };
        double baseline = metric.Pooled?.Baseline ?? Quantiles.Median([.. pairs.Select(p => p.Baseline)]);
        double candidate = metric.Pooled?.Candidate ?? Quantiles.Median([.. pairs.Select(p => p.Candidate)]);
        return new MetricOutcome(
            metric, pairs.Length, baseline, candidate, ratios ? PlatformMath.Exp(change.Mean) : null,
            ratios ? IntervalOf(pairs, change) : null, pairs.Count(p => p.Candidate < p.Baseline),
            pairs.Count(p => p.Candidate > p.Baseline), MetricVerdict.Inconclusive)
        {
            Change = change, Margin = metric.Margin ?? rules.MinimumEffect,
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

    /// <summary>Returns the pairs in which both runs have a value.</summary>
    public static IEnumerable<PairedValue> Paired(PairedMetric metric)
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
            : new Interval(PlatformMath.Exp(change.Mean - reach), PlatformMath.Exp(change.Mean + reach));
    }

    private static MetricOutcome Judge(MetricOutcome outcome, double share, ComparisonRules rules)
    {
        PairedChange change = outcome.Change;
        double needed = 1 / (rules.Level * share);
        double reach = Math.Max(change.Reach(needed), MinChange(outcome, outcome.Pairs));
        MetricOutcome judged = outcome with
        {
            Needed = needed, AdjustedPValue = Math.Min(1, 1 / (change.Evidence * share)),
            Detectable = outcome.Ratio is null || outcome.Pairs < MinPairs || double.IsInfinity(reach)
                ? null : PlatformMath.Exp(reach + (NineOfTen * change.Error)) - 1,
        };
        judged = judged with { Verdict = VerdictOf(judged) };
        return judged with { PairsNeeded = PairsFor(judged) };
    }

    /// <summary>Returns the smallest log change that may be reported as a change with this number of pairs.</summary>
    private static double MinChange(MetricOutcome outcome, int pairs) =>
        Math.Max(PlatformMath.Log(1 + outcome.Margin), outcome.NoiseFloor(pairs));

    /// <summary>Returns the smallest number of pairs that would detect the observed change with 90 % power.</summary>
    private static int? PairsFor(MetricOutcome outcome)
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
            if (size >= MinChange(outcome, pairs)
                && size >= change.Reach(outcome.Needed) + (NineOfTen * change.Error))
            {
                return pairs;
            }
        }

        return null;
    }

    private static MetricVerdict VerdictOf(MetricOutcome outcome)
    {
        if (outcome.Pairs < MinPairs)
        {
            return MetricVerdict.Inconclusive;
        }

        bool isLarge = outcome.Ratio is null
            || Math.Abs(outcome.Change.Mean) >= MinChange(outcome, outcome.Pairs);
        if (outcome.IsCertain && isLarge)
        {
            return outcome.LooksWorse ? MetricVerdict.Worse : MetricVerdict.Better;
        }

        // A non-significant difference does not prove equivalence: the whole interval must be within the minimum
        // effect.
        double margin = PlatformMath.Log(1 + outcome.Margin);
        return outcome is { Ratio: null, Lower: 0, Higher: 0 }
            || (outcome.RatioInterval is Interval i
                && PlatformMath.Log(i.Low) > -margin && PlatformMath.Log(i.High) < margin)
            ? MetricVerdict.Equivalent : MetricVerdict.Inconclusive;
    }
}
