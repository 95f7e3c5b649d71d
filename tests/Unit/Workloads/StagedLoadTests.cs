using Testbed.Workloads;

namespace Testbed.Tests.Unit.Workloads;

public sealed class StagedLoadTests
{
    private const long Second = 1_000_000_000;

    private static readonly LoadShape.Staged Shape = new LoadShape.Staged(
    [
        new LoadStage(1000, 1000, 20 * Second), new LoadStage(8000, 8000, 10 * Second),
        new LoadStage(9000, 1000, 10 * Second), new LoadStage(1000, 3000, 0),
    ]).Within(warmupNanos: 5 * Second, durationNanos: 60 * Second);

    [Theory]
    [InlineData(ArrivalKind.Constant, 0.001)]
    [InlineData(ArrivalKind.Poisson, 0.05)]
    public void Each_interval_gets_the_operations_of_its_rate(ArrivalKind arrival, double tolerance)
    {
        var schedule = Shape.CreateSchedule(arrival, seed: 3);
        var counts = new int[14];
        var previous = 0L;
        for (var nanos = schedule.NextNanos(); nanos < 70 * Second; nanos = schedule.NextNanos())
        {
            Assert.True(nanos >= previous);
            counts[nanos / (5 * Second)]++;
            previous = nanos;
        }

        // The first interval is the warm-up, and the last comes after the stages.
        int[] rates = [1000, 1000, 1000, 1000, 1000, 8000, 8000, 7000, 3000, 1250, 1750, 2250, 2750, 3000];
        Assert.All(rates.Zip(counts), each => Assert.Equal(1, each.Second / 5.0 / each.First, tolerance));
    }

    [Theory]
    [InlineData(ArrivalKind.Constant, 0.001)]
    [InlineData(ArrivalKind.Poisson, 0.1)]
    public void No_operation_is_due_while_the_rate_is_zero(ArrivalKind arrival, double tolerance)
    {
        LoadStage[] stages = [new(0, 4000, Second), new(0, 0, Second), new(4000, 0, Second)];
        var schedule = new LoadShape.Staged(stages, WarmupNanos: Second).CreateSchedule(arrival, seed: 3);

        long[] times = [.. Enumerable.Range(0, 5000).Select(_ => schedule.NextNanos())];

        var counts = times.CountBy(nanos => nanos / Second).ToArray();
        Assert.Equal(times.Order(), times);
        Assert.Equal([1, 3], counts[..^1].Select(count => count.Key));
        Assert.All(counts[..^1], count => Assert.Equal(1, count.Value / 2000.0, tolerance));

        // The rest never come, and a run's start can still be added to their time.
        Assert.InRange(times[^1], 1_000_000 * Second, long.MaxValue - (1_000_000 * Second));
    }

    [Fact]
    public void Times_counts_and_rates_agree()
    {
        Assert.Equal((9000, 1000, 3167), (Shape.Peak, Shape.Lowest, Math.Round(Shape.Mean!.Value)));
        Assert.Equal((1000, 5000, 3000), (Shape.RateAt(0), Shape.RateAt(40 * Second), Shape.RateAt(99 * Second)));
        for (var nanos = 0L; nanos < 80 * Second; nanos += Second / 3)
        {
            Assert.Equal(nanos, Shape.NanosFor(Shape.OperationsIn(nanos)), 10.0);
        }
    }

    [Fact]
    public void A_load_has_a_spike_if_its_rate_comes_down()
    {
        LoadShape.Staged Of(params double[] rates) => new([.. rates.Select(rate => new LoadStage(rate, rate, 1))]);

        Assert.True(Of(5, 9, 7).HasSpike);
        Assert.True(new LoadShape.Staged([new LoadStage(9, 5, 1)]).HasSpike);
        Assert.False(Of(5, 9, 9).HasSpike);
    }
}
