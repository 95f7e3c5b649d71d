using Testbed.Harness;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Planning;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Runs;

public sealed class ArbiterRateTests
{
    [Theory]
    [InlineData(200, false, 100, 50, false)]
    [InlineData(30, false, 100, 30, false)]
    [InlineData(200, false, null, 200, false)]
    [InlineData(200, true, 100, 200, true)]
    [InlineData(100, true, 100, 100, false)]
    [InlineData(double.PositiveInfinity, true, 100, null, true)]
    public void A_default_rate_stays_below_the_throttle_and_a_chosen_one_above_it_gets_a_warning(
        double rate, bool isChosen, int? limit, int? expected, bool warns)
    {
        var shape = LoadShape.Of(rate);
        var spec = isChosen ? new RunSpec().With(Flags.Rate, shape) : new RunSpec().Derive(Flags.Rate, shape);
        var load = new LoadSettings(spec);

        var fitted = ArbiterRate.Lowered(load, limit)?.Change!(spec) ?? spec;

        Assert.Equal(expected, fitted.Get(Flags.Rate).FixedRate);
        Assert.Equal(warns, ArbiterRate.Warning(load, limit) is not null);
    }
}
