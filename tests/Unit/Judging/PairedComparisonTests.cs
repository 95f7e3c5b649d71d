using Testbed.Judging;

namespace Testbed.Tests.Unit.Judging;

public class PairedComparisonTests
{
    private static readonly double[] Noise = [1.00, 1.01, 0.99, 1.02, 0.98, 1.005, 0.995, 1.01, 0.99, 1.0];

    [Fact]
    public void A_clear_reduction_is_better_and_a_clear_rise_is_worse()
    {
        Assert.Equal(MetricVerdict.Better, One(Scaled(100), Scaled(70)).Verdict);
        Assert.Equal(MetricVerdict.Worse, One(Scaled(100), Scaled(140)).Verdict);
        Assert.Equal(MetricVerdict.Worse, One(Scaled(100), Scaled(70), Direction.HigherIsBetter).Verdict);
    }

    [Fact]
    public void The_ratio_is_the_mean_of_pairs_with_an_interval_around_it()
    {
        MetricOutcome outcome = One(Scaled(100), Scaled(70));

        Assert.Equal(0.7, outcome.Ratio!.Value, 6);
        Assert.InRange(0.7, outcome.RatioInterval!.Value.Low - 1e-9, outcome.RatioInterval.Value.High
            + 1e-9);
        Assert.Equal(10, outcome.Lower);
    }

    [Fact]
    public void Every_verdict_follows_from_the_ratio_and_the_interval_that_are_printed()
    {
        Random random = new(1);
        HashSet<MetricVerdict> seen = [];
        for (int trial = 0; trial < 100; trial++)
        {
            foreach (MetricOutcome outcome in Compare([.. Enumerable.Range(0, 10).Select(_ => Draw())]))
            {
                Assert.Equal(ReadOff(outcome.Ratio!.Value, outcome.VerdictInterval), outcome.Verdict);
                Assert.Equal(outcome.Ratio.Value, (outcome.CandidateValue / outcome.BaselineValue)!.Value, 1e-9);
                seen.Add(outcome.Verdict);
            }
        }

        Assert.Equal(4, seen.Count);

        PairedMetric Draw()
        {
            int pairs = random.Next(1, 10);
            double noise = 0.3 * Math.Pow(random.NextDouble(), 2);
            double?[] Side(double mean) =>
                [.. Enumerable.Range(0, pairs).Select(_ => mean * (1 + (noise * random.NextDouble())))];
            double? floor = random.Next(2) == 0 ? null : 1 + random.NextDouble();
            return new("m", "m", Direction.LowerIsBetter, Side(100), Side(random.Next(70, 140)), floor)
            {
                IsJudgedOnce = random.Next(2) == 0,
            };
        }

        static MetricVerdict ReadOff(double ratio, Interval? interval) => interval switch
        {
            { Low: > 1 } when ratio > 1.05 => MetricVerdict.Worse,
            { High: < 1 } when ratio < 1 / 1.05 => MetricVerdict.Better,
            { Low: > 1 / 1.05, High: < 1.05 } => MetricVerdict.Equivalent,
            _ => MetricVerdict.Inconclusive,
        };
    }

    [Fact]
    public void The_same_values_are_equivalent()
    {
        Assert.Equal(MetricVerdict.Equivalent, One(Scaled(100), Scaled(100)).Verdict);
        Assert.Equal(MetricVerdict.Equivalent, One(Repeat(0, 8), Repeat(0, 8)).Verdict);
    }

    [Fact]
    public void A_wide_interval_is_inconclusive_and_not_a_pass()
    {
        double?[] candidate = [60, 150, 80, 130, 70, 140, 90, 120];

        Assert.Equal(MetricVerdict.Inconclusive, One(Repeat(100, 8), candidate).Verdict);
    }

    [Fact]
    public void Two_pairs_never_get_a_verdict_and_three_only_a_clear_one()
    {
        MetricOutcome clear = One([100, 101, 99], [50, 50.2, 49.9]);
        MetricOutcome vague = One([100, 101, 99], [80, 95, 86]);
        MetricOutcome two = One([100, 100], [50, 51]);
        MetricOutcome one = One([100], [50]);

        Assert.Equal(MetricVerdict.Better, clear.Verdict);
        Assert.Equal(MetricVerdict.Inconclusive, vague.Verdict);
        Assert.Null(vague.PairsNeeded);
        Assert.Equal(MetricVerdict.Inconclusive, two.Verdict);
        Assert.Equal(new Interval(0.5, 0.51), two.RatioInterval);
        Assert.Equal(MetricVerdict.Inconclusive, one.Verdict);
        Assert.Null(one.RatioInterval);
        Assert.Equal(0.5, one.Ratio!.Value, 9);
    }

    [Fact]
    public void A_difference_inside_the_noise_floor_is_no_difference()
    {
        MetricOutcome outcome = Compare(
            [new PairedMetric("m", "m", Direction.LowerIsBetter, Scaled(100), Scaled(93), 1.3)])[0];

        Assert.Equal(MetricVerdict.Inconclusive, outcome.Verdict);
        Assert.Equal(14, outcome.PairsNeeded);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(0.8)]
    public void Ten_times_the_CPU_time_in_three_of_ten_launches_passes_nothing(double otherwise)
    {
        double?[] candidate = [.. Enumerable.Range(0, 10).Select(i => i < 3 ? 1000 : (otherwise * 100) + (i % 2))];
        PairedMetric cpu = new("m", "m", Direction.LowerIsBetter, Repeat(100, 10), candidate, null);

        MetricOutcome outcome = Compare([cpu])[0];

        Assert.Equal(MetricVerdict.Inconclusive, outcome.Verdict);
        Assert.InRange(outcome.Ratio!.Value, 1.7, 2.1);
        Assert.False(outcome.RulesOutRegression);
        Assert.Equal(FailState.Open, new FailRule("m", IsRise: true, 0.1).Judge(outcome));
    }

    [Fact]
    public void A_rule_whose_interval_reaches_beyond_it_is_not_decided_by_its_mean()
    {
        FailRule rule = new("m", IsRise: true, 0.2);

        Assert.Equal(FailState.Open, rule.Judge(One(Repeat(100, 4), [50, 200, 60, 170])));
        Assert.Equal(FailState.Kept, rule.Judge(One(Repeat(100, 4), [99, 101, 100, 102])));
        Assert.Equal(FailState.Kept, rule.Judge(One(Repeat(100, 4), Repeat(0, 4))));
    }

    [Fact]
    public void Zeros_have_no_ratio_but_their_pairs_still_decide()
    {
        MetricOutcome outcome = One(Repeat(0.8, 8), Repeat(0, 8));

        Assert.Null(outcome.Ratio);
        Assert.Equal(MetricVerdict.Better, outcome.Verdict);
    }

    [Fact]
    public void Many_metrics_make_each_single_one_harder_to_believe_and_stakes_say_whose_it_is()
    {
        PairedMetric clear = new(
            "m", "m", Direction.LowerIsBetter, Repeat(100, 4), [80, 82, 84, 81], null);
        PairedMetric flat = new(
            "f", "f", Direction.LowerIsBetter, Repeat(100, 4), [99, 101, 98, 102], null);

        Assert.Equal(MetricVerdict.Better, Compare([clear])[0].Verdict);
        Assert.Equal(
            MetricVerdict.Inconclusive, Compare([clear, .. Enumerable.Repeat(flat, 40)])[0].Verdict);
        Assert.Equal(MetricVerdict.Better,
            Compare([clear with { AlphaWeight = 1000 }, .. Enumerable.Repeat(flat, 40)])[0].Verdict);
        Assert.Equal(MetricVerdict.Better,
            Compare([clear with { IsPrimary = true }, .. Enumerable.Repeat(flat, 40)])[0].Verdict);
    }

    [Fact]
    public void A_comparison_that_is_judged_once_passes_the_share_of_a_proven_change_on()
    {
        PairedMetric slight = new("m", "m", Direction.LowerIsBetter, Repeat(100, 4), [74, 82, 86, 80], null);
        PairedMetric huge = slight with { Candidate = [10, 10.1, 9.9, 10] };
        PairedMetric flat = slight with { Candidate = [99, 101, 98, 102] };

        Assert.Equal(MetricVerdict.Better, Beside(huge));
        Assert.Equal(MetricVerdict.Inconclusive, Beside(flat));

        MetricVerdict Beside(PairedMetric other) => JudgeOnce([slight, .. Enumerable.Repeat(other, 15)])[0].Verdict;
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(30, 0)]
    [InlineData(6, 8)]
    public void Equal_metrics_raise_a_false_alarm_in_at_most_one_comparison_of_twenty(int pairs, int changed)
    {
        Random random = new(152);

        int alarms = Enumerable.Range(0, 300).Count(_ =>
            JudgeOnce([.. Enumerable.Range(0, 16).Select(i => Noisy(i < changed ? 10 : 1))]).Skip(changed)
                .Any(outcome => outcome.Verdict is MetricVerdict.Better or MetricVerdict.Worse));

        // At a true rate of 5 %, one seed in a hundred would give more than 24.
        Assert.InRange(alarms, 1, 24);

        PairedMetric Noisy(double factor) => new("m", "m", Direction.LowerIsBetter, Runs(1), Runs(factor), null);

        double?[] Runs(double factor) =>
            [.. Enumerable.Range(0, pairs).Select(_ => (double?)(factor * Math.Exp(random.NextDouble())))];
    }

    [Fact]
    public void A_row_without_a_ratio_shows_what_happened_in_a_minority_of_the_runs() =>
        Assert.Equal(0.02, One(Repeat(0, 5), [0, 0, 0.1, 0, 0]).CandidateValue!.Value, 9);

    [Fact]
    public void What_looks_changed_among_many_and_is_inconclusive_says_how_many_pairs_would_decide()
    {
        PairedMetric flat = new(
            "f", "f", Direction.LowerIsBetter, Repeat(100, 4), [99, 101, 98, 102], null);
        MetricOutcome Among(params double?[] candidate) => Compare(
        [
            new PairedMetric(
                "m", "m", Direction.LowerIsBetter, Repeat(100, candidate.Length), candidate, null),
            .. Enumerable.Repeat(flat, 40),
        ])[0];

        MetricOutcome four = Among(80, 82, 84, 81);
        Assert.Equal(MetricVerdict.Inconclusive, four.Verdict);
        Assert.True(four.ExcludesOne);
        Assert.Equal(5, four.PairsNeeded);

        MetricOutcome five = Among(80, 82, 84, 81, 82);
        Assert.Equal(MetricVerdict.Better, five.Verdict);
        Assert.Null(five.PairsNeeded);
    }

    [Fact]
    public void A_change_that_does_not_matter_is_never_said_to_have_been_seen() =>
        Assert.Equal(0.05, One(Scaled(100), Scaled(100)).Detectable!.Value, 9);

    [Fact]
    public void Missing_values_leave_their_pair_out_and_a_metric_without_pairs_is_left_out()
    {
        Assert.Equal(1, One([100, null, 100], [50, 50, null]).Pairs);
        Assert.Empty(Compare([new PairedMetric("m", "m", Direction.LowerIsBetter, [null], [1], null)]));
    }

    private static MetricOutcome One(
        IReadOnlyList<double?> baseline, IReadOnlyList<double?> candidate,
            Direction direction = Direction.LowerIsBetter) =>
        Compare([new PairedMetric("m", "m", direction, baseline, candidate, null)])[0];

    private static IReadOnlyList<MetricOutcome> Compare(IReadOnlyList<PairedMetric> metrics) =>
        PairedComparison.Compare(metrics, new ComparisonRules());

    private static IReadOnlyList<MetricOutcome> JudgeOnce(IEnumerable<PairedMetric> metrics) =>
        PairedComparison.Compare(
            [.. metrics.Select(metric => metric with { IsJudgedOnce = true })],
            new ComparisonRules { IsJudgedOnce = true });

    private static double?[] Scaled(double scale) => [.. Noise.Select(n => (double?)(n * scale))];

    private static double?[] Repeat(double value, int count) =>
        [.. Enumerable.Repeat((double?)value, count)];
}
