using CsCheck;
using Testbed.Judging;

namespace Testbed.Tests.Unit.Judging;

public sealed class RepeatRuleTests
{
    [Theory]
    [InlineData(new[] { 100.0 }, new[] { 119.0 }, FailState.Kept)]
    [InlineData(new[] { 1.0, 1, 1 }, new[] { 9.0, 9, 9 }, FailState.Kept)]
    [InlineData(new[] { 100.0 }, new[] { 900.0 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100 }, new[] { 900.0, 100 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100, 100 }, new[] { 400.0, 100, 100 }, FailState.Kept)]
    [InlineData(new[] { 100.0, 100, 100 }, new[] { 900.0, 100, 100 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100, 500 }, new[] { 900.0, 100, 100 }, FailState.Kept)]
    [InlineData(new[] { 0.1, 0.1, 0.1 }, new[] { 40.0, 0.1, 0.1 }, FailState.Kept)]
    [InlineData(new[] { 100.0, 100 }, new[] { 150.0, double.PositiveInfinity }, FailState.Open)]
    [InlineData(new[] { 100.0, 100 }, new[] { 130.0, 130 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100, 100 }, new[] { 130.0, 130, 130 }, FailState.Failed)]
    [InlineData(new[] { 100.0, 900, 100, 100 }, new[] { 130.0, 130, 130, 130 }, FailState.Open)]
    [InlineData(new[] { 100.0, 900, 100, 100, 100, 100 }, new[] { 130.0, 130, 130, 130, 130, 130 }, FailState.Failed)]
    [InlineData(new[] { 100.0, 900, 100, 900 }, new[] { 900.0, 100, 900, 100 }, FailState.Kept)]
    [InlineData(new[] { 100.0, 100, 100, 100 }, new[] { 130.0, 115, 130, 130 }, FailState.Failed)]
    [InlineData(new[] { 100.0, 100, 100, 100 }, new[] { 130.0, 105, 130, 130 }, FailState.Open)]
    [InlineData(new[] { 100.0, 100, 100, 100, 100, 100 }, new[] { 130.0, 115, 115, 130, 115, 130 }, FailState.Open)]
    public void A_change_counts_beyond_margin_and_floor_once_it_is_repeated(
        double[] baseline, double[] candidate, FailState expected)
    {
        FlooredPair[] pairs = [.. baseline.Zip(candidate, (before, now) => new FlooredPair(before, now, Floor: 10))];

        Assert.Equal(expected, new RepeatRule(Direction.LowerIsBetter, Margin: 0.2, Repeats: 3).Judge(pairs));
    }

    [Theory]
    [InlineData(9, 2, FailState.Kept)]
    [InlineData(9, 1, FailState.Open)]
    [InlineData(11, 2, FailState.Open)]
    public void A_minority_of_bad_pairs_is_noise_if_the_baseline_has_some_too(int worse, int better, FailState expected)
    {
        FlooredPair[] pairs =
        [
            .. Enumerable.Repeat(new FlooredPair(100, 900, 0), worse),
            .. Enumerable.Repeat(new FlooredPair(900, 100, 0), better),
            .. Enumerable.Repeat(new FlooredPair(100, 100, 0), 20 - worse - better),
        ];

        Assert.Equal(expected, new RepeatRule(Direction.LowerIsBetter, Margin: 0.25, Repeats: 6).Judge(pairs));
    }

    /// <summary>The other pairs may be equal, lucky or unlucky, by up to a factor of four.</summary>
    [Fact]
    public void No_other_pairs_excuse_a_pair_that_is_many_times_worse()
    {
        Gen<double> usual = Gen.Int[600, 2400].Select(millis => (double)millis);
        Gen.Select(Gen.Select(usual, usual, Gen.Bool).Array[1, 30], Gen.Int[15, 600], Gen.Bool).Sample(
            (rounds, seconds, isRate) =>
            {
                Direction direction = isRate ? Direction.HigherIsBetter : Direction.LowerIsBetter;
                RepeatRule rule = new(direction, Margin: 0.5, Repeats: 5);
                List<FlooredPair> pairs = [];
                foreach ((double baseline, double candidate, bool isBad) in rounds)
                {
                    double millis = isBad || pairs.Count == 0 ? seconds * 1000 : candidate;
                    pairs.Add(isRate ? new(1e6 / baseline, 1e6 / millis, 10) : new(baseline, millis, 100));

                    Assert.NotEqual(FailState.Kept, rule.Judge(pairs));
                }
            },
            iter: 500);
    }

    [Fact]
    public void A_check_over_halfway_to_its_limit_holds_only_after_three_pairs_or_one_that_contradicts() =>
        Gen.Select(Gen.Int[1, 1000], Gen.Int[1, 200], Gen.Int[51, 99], Gen.Bool).Sample(
            (baseline, floor, percent, isRate) =>
            {
                Direction direction = isRate ? Direction.HigherIsBetter : Direction.LowerIsBetter;
                RepeatRule rule = new(direction, Margin: 0.35, Repeats: 4) { RepeatsNearLimit = true };
                FlooredPair near = At(percent);
                FlooredPair far = At(percent - 51);

                Assert.Equal((FailState.Open, FailState.Open), (rule.Judge([near]), rule.Judge([near, near])));
                Assert.All(
                    [rule.Judge([far]), rule.Judge([near, far]), rule.Judge([near, near, near])],
                    state => Assert.Equal(FailState.Kept, state));
                Assert.Equal(FailState.Kept, (rule with { RepeatsNearLimit = false }).Judge([near]));

                FlooredPair At(int way) =>
                    new(baseline, baseline + ((rule.Limit(baseline, floor) - baseline) * way / 100), floor);
            });

    /// <summary>Members of etcd that start at once wait for each other in half of all starts, a second each.</summary>
    [Theory]
    [InlineData(0, 0, FailState.Kept)]
    [InlineData(0, 1500, FailState.Failed)]
    [InlineData(0.5, 0, FailState.Kept)]
    [InlineData(0.5, 3000, FailState.Failed)]
    public void Starts_that_wait_for_random_elections_and_retries_are_judged_right(
        double shareWithRetries, double addedMillis, FailState right)
    {
        const int seed = 1;
        Random random = new(seed);
        RepeatRule rule = new(Direction.LowerIsBetter, Margin: 0.25, Repeats: 6);

        int count = Enumerable.Range(0, 1000).Count(_ => Gate() == right);

        Assert.True(count >= 980, $"seed {seed}: {count} of 1,000");

        // A gate looks after every round. It ends at a failure, and with default options seldom passes before 15.
        FailState Gate()
        {
            List<FlooredPair> pairs = [];
            while (pairs.Count < 50)
            {
                pairs.Add(new FlooredPair(StartMillis(), StartMillis() + addedMillis, Floor: 250));
                FailState state = rule.Judge(pairs);
                if (state == FailState.Failed || (state == FailState.Kept && pairs.Count >= 15))
                {
                    return state;
                }
            }

            return FailState.Open;
        }

        double StartMillis()
        {
            int retries = random.NextDouble() < shareWithRetries ? random.Next(1, 5) : 0;
            return random.Next(250, 750) + (retries * 1000);
        }
    }

    [Theory]
    [InlineData(50, FailState.Failed)]
    [InlineData(200, FailState.Kept)]
    public void Where_higher_is_better_a_fall_counts(double candidate, FailState expected) => Assert.Equal(
        expected,
        new RepeatRule(Direction.HigherIsBetter, 0.2, Repeats: 2)
            .Judge([new(100, candidate, 0), new(99, candidate, 0)]));
}
