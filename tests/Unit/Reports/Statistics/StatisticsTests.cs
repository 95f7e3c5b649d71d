using CsCheck;
using Testbed.Evaluation;
using Testbed.Judging;

namespace Testbed.Tests.Unit.Reports;

public class StatisticsTests
{
    [Fact]
    public void Quantiles_interpolate_between_order_statistics()
    {
        Assert.Equal(2.5, Quantiles.Median([4, 1, 3, 2]));
        Assert.Equal(1.75, Quantiles.Quantile([1, 2, 3, 4], 0.25));
        Assert.Equal(4, Quantiles.Quantile([1, 2, 3, 4], 7));
        Assert.Equal(5, Quantiles.Median([5]));
        Assert.True(double.IsNaN(Quantiles.Median([])));
    }

    [Fact]
    public void Without_a_change_the_evidence_is_one_on_average()
    {
        // The t distribution with two degrees of freedom has a density without special functions.
        foreach (double weight in new[] { 0.5, 1, 1.5 })
        {
            double mean = 0;
            const int steps = 200_000;
            for (int i = 0; i < steps; i++)
            {
                double angle = Math.PI * ((i + 0.5) / steps - 0.5);
                double t = Math.Tan(angle);
                double density = 1 / (2 * Math.Sqrt(2) * Math.Pow(1 + (t * t / 2), 1.5));
                mean += Evidence.Of(t, weight, 2) * density * (1 + (t * t)) * Math.PI / steps;
            }

            Assert.Equal(1, mean, 4);
        }
    }

    [Fact]
    public void The_statistic_that_is_needed_reaches_the_evidence_asked_for()
    {
        Gen.Select(Gen.Double[1, 1000], Gen.Int[2, 30], Gen.Int[1, 60]).Sample((evidence, pairs, freedom) =>
        {
            double t = Evidence.Needed(evidence, pairs / 2.0, freedom);
            double max = Evidence.Of(double.PositiveInfinity, pairs / 2.0, freedom);
            bool isWithinRounding = Math.Abs((max / evidence) - 1) < 1e-9;
            Assert.True(isWithinRounding || double.IsInfinity(t) == (max <= evidence));
            Assert.True(double.IsInfinity(t)
                || Math.Abs((Evidence.Of(t, pairs / 2.0, freedom) / evidence) - 1) < 1e-6);
        }, iter: 500);
        Assert.Equal(1, Evidence.Of(12, 0.5, 0));
        Assert.Equal(double.PositiveInfinity, Evidence.Needed(1, 0.5, 0));
    }

    [Fact]
    public void Noise_is_what_runs_of_one_seed_differ_by_and_what_changes_differ_by()
    {
        // One pair for each seed: the classic test of paired differences, 1, 2 and 3.
        PairedChange paired = PairedChange.Of([new(10, 11, 1), new(20, 22, 2), new(30, 33, 3)]);
        Assert.Equal((2, 2), (paired.Mean, paired.Freedom));
        Assert.Equal(1 / Math.Sqrt(3), paired.Error, 12);

        // All of one seed: the classic test of two samples, 1, 2, 3 and 3, 4, 5.
        PairedChange same = PairedChange.Of([new(1, 3, 7), new(2, 4, 7), new(3, 5, 7)]);
        Assert.Equal((2, 4), (same.Mean, same.Freedom));
        Assert.Equal(Math.Sqrt(2.0 / 3), same.Error, 12);

        PairedChange one = PairedChange.Of([new(1, 3, 7)]);
        Assert.Equal((2, 0, 1), (one.Mean, one.Freedom, one.Evidence));
        Assert.Equal(double.PositiveInfinity, one.Reach(1));
    }

    [Fact]
    public void A_change_over_more_pairs_is_known_better_if_they_vary_and_share_seeds_alike()
    {
        PairedChange paired = PairedChange.Of([new(10, 11, 1), new(20, 22, 2), new(30, 33, 3)]).Over(12);
        Assert.Equal((2, 11), (paired.Mean, paired.Freedom));
        Assert.Equal(1 / Math.Sqrt(12), paired.Error, 12);

        PairedChange shared = PairedChange.Of([new(1, 3, 7), new(2, 4, 7), new(3, 5, 8)]);
        Assert.Equal((3, 5, 8), (shared.Freedom, shared.Over(4).Freedom, shared.Over(6).Freedom));
    }

    [Theory]
    [InlineData(3, 6.9, 19)]
    [InlineData(4, 4, 5.7)]
    [InlineData(6, 2.8, 3.5)]
    [InlineData(8, 2.2, 2.7)]
    public void More_pairs_detect_a_smaller_multiple_of_the_noise_of_a_run(
        int pairs, double cpu, double others)
    {
        // Half of 5 % goes to CPU time, a tenth to each other metric that decides.
        PairedChange change = new PairedChange(0, Math.Sqrt(2.0 / 3), 1.5, 3).Over(pairs);
        Assert.Equal((cpu, others), (Math.Round(change.Reach(40), 1), Math.Round(change.Reach(200), 1)));
    }

    [Fact]
    public void The_noise_floor_is_the_spread_of_runs_of_one_configuration()
    {
        Assert.Equal(1.1, NoiseFloor.Of([100, 110])!.Value, 9);
        Assert.Equal(1, NoiseFloor.Of([5, 5, 5])!.Value, 9);
        Assert.Null(NoiseFloor.Of([100]));
        Assert.Null(NoiseFloor.Of([100, 0, null]));
    }
}
