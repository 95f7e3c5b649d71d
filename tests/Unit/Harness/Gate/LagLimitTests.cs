using Testbed.Harness.Gate;

namespace Testbed.Tests.Unit.Gates;

/// <summary>How late the load of a gate's runs may be.</summary>
public sealed class LagLimitTests
{
    [Fact]
    public void Runs_that_are_late_over_and_over_may_be_later_up_to_a_tenth_of_a_second()
    {
        LagLimit limit = new(GateOptions.TypicalRun.MaxLagNanos);
        List<long> limits = [];
        foreach (long? lag in new long?[] { 30, null, 10, 30, 60, 40, 60, 400, 400, 400 })
        {
            limit.Add(lag * 1_000_000);
            limits.Add(limit.Nanos / 1_000_000);
        }

        Assert.Equal([25, 25, 25, 50, 50, 50, 100, 100, 100, 100], limits);
    }

    [Fact]
    public void A_limit_that_was_asked_for_stays()
    {
        LagLimit limit = new(10_000_000);
        for (var run = 0; run < 10; run++)
        {
            limit.Add(1_000_000_000);
        }

        Assert.Equal(10_000_000, limit.Nanos);
    }
}
