using Testbed.Reports;

namespace Testbed.Tests.Unit.Reports;

public sealed class RepeatRuleTests
{
    [Theory]
    [InlineData(new[] { 100.0 }, new[] { 119.0 }, FailState.Kept)]
    [InlineData(new[] { 1.0, 1, 1 }, new[] { 9.0, 9, 9 }, FailState.Kept)]
    [InlineData(new[] { 100.0 }, new[] { 900.0 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100 }, new[] { 900.0, 100 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100, 100 }, new[] { 900.0, 100, 100 }, FailState.Kept)]
    [InlineData(new[] { 100.0, 100 }, new[] { 150.0, double.PositiveInfinity }, FailState.Failed)]
    [InlineData(new[] { 100.0, 100 }, new[] { 130.0, 130 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100, 100 }, new[] { 130.0, 130, 130 }, FailState.Failed)]
    [InlineData(new[] { 100.0, 900, 100, 100 }, new[] { 130.0, 130, 130, 130 }, FailState.Failed)]
    public void A_change_counts_beyond_margin_and_floor_once_it_is_repeated(
        double[] baseline, double[] candidate, FailState expected)
    {
        FlooredPair[] pairs = [.. baseline.Zip(candidate, (before, now) => new FlooredPair(before, now, Floor: 10))];

        Assert.Equal(expected, new RepeatRule(Direction.LowerIsBetter, Margin: 0.2).Judge(pairs));
    }

    [Theory]
    [InlineData(0, FailState.Kept)]
    [InlineData(1500, FailState.Failed)]
    public void Starts_that_wait_for_a_random_election_are_judged_right(double added, FailState right)
    {
        const int seed = 1;
        Random random = new(seed);
        RepeatRule rule = new(Direction.LowerIsBetter, Margin: 0.25);
        FlooredPair Pair(int _) => new(random.Next(200, 1200), random.Next(200, 1200) + added, Floor: 250);

        int count = Enumerable.Range(0, 1000)
            .Count(_ => rule.Judge(RepeatRule.WithNoise([.. Enumerable.Range(0, 15).Select(Pair)])) == right);

        Assert.True(count >= 970, $"seed {seed}: {count} of 1,000");
    }

    [Theory]
    [InlineData(50, FailState.Failed)]
    [InlineData(200, FailState.Kept)]
    public void Where_higher_is_better_a_fall_counts(double candidate, FailState expected) => Assert.Equal(
        expected, new RepeatRule(Direction.HigherIsBetter, 0.2).Judge([new(100, candidate, 0), new(99, candidate, 0)]));
}
