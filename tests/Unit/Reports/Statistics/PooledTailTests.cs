using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class PooledTailTests
{
    [Theory]
    [InlineData(1, 12.706)]
    [InlineData(2, 4.303)]
    [InlineData(5, 2.571)]
    [InlineData(30, 2.042)]
    public void Students_t_has_the_critical_values_of_the_tables(int freedom, double critical)
    {
        Assert.Equal(critical, StudentT.Critical(0.05, freedom), 0.001);
        Assert.Equal(0.05, StudentT.PValue(-critical, freedom), 0.0001);
    }

    [Fact]
    public void A_stall_in_one_round_of_ten_is_in_the_pooled_percentile_at_its_full_length()
    {
        var calm = Distribution([.. Enumerable.Range(1, 100).Select(i => (double)i)]);
        var stalled = Distribution([.. Enumerable.Range(1, 100).Select(i => i > 80 ? 10_000.0 + i : i)]);

        Assert.Equal(10_090, LatencyDistribution.Pooled([stalled, .. Enumerable.Repeat(calm, 9)], 990), 0.01);
    }

    [Fact]
    public void Operations_without_an_answer_count_as_infinitely_slow()
    {
        var run = Distribution([.. Enumerable.Range(1, 98).Select(i => (double)i)], failed: 2);

        Assert.Equal(90, LatencyDistribution.Pooled([run], 900), 0.01);
        Assert.Equal(double.PositiveInfinity, LatencyDistribution.Pooled([run], 990));
    }

    [Fact]
    public void The_interval_covers_the_true_ratio_although_every_launch_has_a_speed_of_its_own()
    {
        const int seed = 66;
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
        var random = new Random(seed);

        var covering = Enumerable.Range(0, 100).Count(_ =>
        {
            var change = TailPooling.Of(Side(1), Side(2), 900).Change!.Value with { IsJudgedOnce = true };
            return Math.Abs(change.Mean - Math.Log(2)) <= change.Reach(20);
        });

        Assert.InRange(covering, 89, 99);

        LatencyDistribution[] Side(double factor) =>
            [.. Enumerable.Range(0, 8).Select(_ => Launch(factor * (1 + random.NextDouble())))];

        LatencyDistribution Launch(double mean) =>
            Distribution([.. Enumerable.Range(0, 200).Select(_ => -mean * Math.Log(1 - random.NextDouble())).Order()]);
    }

    [Theory]
    [InlineData(10, 3, true)]
    [InlineData(10, 20, true)]
    [InlineData(0.1, 3, false)]
    public void A_run_with_failures_leaves_no_ratio_and_a_verdict_only_if_its_side_is_slower_anyway(
        double factor, int failed, bool isWorse)
    {
        LatencyDistribution[] baseline = [.. Enumerable.Repeat(Run(1), 6)];
        LatencyDistribution[] candidate = [Run(factor, failed), .. Enumerable.Repeat(Run(factor), 5)];
        var pooled = TailPooling.Of(baseline, candidate, 990);
        PairedMetric metric = new("p99", "p99", Direction.LowerIsBetter,
            [.. baseline.Select(P99)], [.. candidate.Select(P99)], NoiseRatio: null) { Pooled = pooled };

        var outcome = PairedComparison.Compare([metric], new ComparisonRules { IsJudgedOnce = true }).Single();

        Assert.Equal(isWorse ? MetricVerdict.Worse : MetricVerdict.Inconclusive, outcome.Verdict);
        Assert.Null(outcome.PlainInterval);
        Assert.Equal(failed == 20 ? double.PositiveInfinity : 100 * factor, outcome.CandidateValue!.Value, factor);

        static double? P99(LatencyDistribution run) => LatencyDistribution.Pooled([run], 990);

        static LatencyDistribution Run(double factor, int failed = 0) =>
            Distribution([.. Enumerable.Range(1, 100).Select(i => factor * i)], failed);
    }

    private static LatencyDistribution Distribution(double[] sorted, int failed = 0)
    {
        var rows = sorted.Select((micros, i) => new LatencyRow(PhaseNames.Measured, "read", "ok", "latency", 0, micros, i + 1));
        var counted = new OperationSummary(
            PhaseNames.Measured, "read", sorted.Length, 0, failed, 0, 0, 0, 0, null, null, null, null, null, null, null, 0);
        return LatencyDistribution.Of(rows, counted)!;
    }
}
