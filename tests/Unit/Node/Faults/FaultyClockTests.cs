using CsCheck;
using Testbed.Node.Faults;

namespace Testbed.Tests.Unit.Node;

public sealed class FaultyClockTests
{
    private const long Second = 1_000_000_000;
    private static readonly DateTimeOffset s_start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_wall_clock_jumps_and_is_right_again_when_told_and_the_monotonic_one_does_not_care()
    {
        var system = new SetTime();
        var clock = new FaultyClock(system);
        clock.Set(TimeSpan.FromSeconds(-10), null);
        system.Nanos = Second;
        Assert.Equal(s_start.AddSeconds(-9), clock.GetUtcNow());
        Assert.Equal(Second, clock.GetTimestamp());
        clock.Set(TimeSpan.Zero, null);
        Assert.Equal(s_start.AddSeconds(1), clock.GetUtcNow());
        Assert.Equal(Second, clock.GetTimestamp());
    }

    [Fact]
    public void Both_clocks_run_faster_or_slower_until_they_are_told_not_to()
    {
        var system = new SetTime();
        var clock = new FaultyClock(system);
        clock.Set(null, 200_000);
        system.Nanos = 10 * Second;
        Assert.Equal((12 * Second, s_start.AddSeconds(12)), (clock.GetTimestamp(), clock.GetUtcNow()));
        clock.Set(null, -500_000);
        system.Nanos = 20 * Second;
        Assert.Equal(17 * Second, clock.GetTimestamp());
        clock.Set(null, 0);
        system.Nanos = 30 * Second;
        Assert.Equal((27 * Second, s_start.AddSeconds(30)), (clock.GetTimestamp(), clock.GetUtcNow()));
    }

    [Fact]
    public void Who_only_asks_or_has_it_jump_leaves_the_wall_clock_what_it_has_gained()
    {
        var system = new SetTime();
        var clock = new FaultyClock(system);
        clock.Set(null, 200_000);
        system.Nanos = 10 * Second;
        clock.Set(null, null);
        Assert.Equal((12 * Second, s_start.AddSeconds(12)), (clock.GetTimestamp(), clock.GetUtcNow()));
        clock.Set(TimeSpan.FromSeconds(60), null);
        system.Nanos = 20 * Second;
        Assert.Equal((24 * Second, s_start.AddSeconds(84)), (clock.GetTimestamp(), clock.GetUtcNow()));
    }

    [Fact]
    public void Monotonic_time_never_decreases_whatever_the_clock_is_told()
    {
        var step = Gen.Select(Gen.Long[0, 100_000 * Second], Gen.Int[-500_000, 500_000], Gen.Bool);
        step.Array[1, 50].Sample(steps =>
        {
            var system = new SetTime();
            var clock = new FaultyClock(system);
            var last = clock.GetTimestamp();
            foreach (var (passes, ppm, isTold) in steps)
            {
                system.Nanos += passes;
                if (isTold)
                {
                    clock.Set(TimeSpan.FromSeconds(-ppm), ppm);
                }

                var now = clock.GetTimestamp();
                Assert.True(now >= last, $"{last} and then {now}");
                last = now;
            }
        }, iter: 500);
    }

    private sealed class SetTime : TimeProvider
    {
        public long Nanos { get; set; }

        public override long TimestampFrequency => Second;

        public override long GetTimestamp() => Nanos;

        public override DateTimeOffset GetUtcNow() => s_start.AddTicks(Nanos / 100);
    }
}
