using Testbed.Faults;

namespace Testbed.Tests.Unit.Faults;

/// <summary>Parts of a whole, where a share is asked for and where a percentage is.</summary>
public sealed class ShareTextTests
{
    [Theory]
    [InlineData("20%", 0.2, 20.0)]
    [InlineData("0.5%", 0.005, 0.5)]
    [InlineData("150 %", 1.5, 150.0)]
    [InlineData("20", 20.0, 20.0)]
    [InlineData("1", 1.0, 1.0)]
    [InlineData("0", 0.0, 0.0)]
    [InlineData("0.2", 0.2, null)]
    [InlineData("-0.2", null, null)]
    [InlineData("%", null, null)]
    [InlineData("much", null, null)]
    public void A_sign_means_the_same_everywhere_and_a_bare_fraction_is_no_percentage(
        string text, double? share, double? percent)
    {
        Assert.Equal(share, ShareText.Share(text));
        Assert.Equal(percent, ShareText.Percent(text));
    }

    [Theory]
    [InlineData("0.05")]
    [InlineData("-0.5")]
    [InlineData("5")]
    [InlineData("0")]
    [InlineData("much")]
    public void What_could_be_one_of_two_is_said_with_both(string text) =>
        Wording.Hold(ShareText.Doubt(text));

    [Theory]
    [InlineData("starve:1@1s to 20%", 0.2)]
    [InlineData("starve:1@1s to 0.2", 0.2)]
    [InlineData("throttle:1@1s to 50%", 0.5)]
    [InlineData("throttle:1@1s to 2", 2)]
    public void Faults_leave_a_share_of_a_CPU_however_it_is_written(string text, double share)
    {
        var limits = new FaultLimits
        {
            Strategy = "ecc", Nodes = 5, Tolerance = 2, DurationNanos = 30_000_000_000,
            ClusterName = "ecc (5,3)", HasLeader = false,
        };
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Faults = [text] }, limits, 7);
        Assert.Equal([share], Assert.Single(plan.Faults).Amounts);
        Assert.Equal(FormattableString.Invariant($"{share}"), plan.Faults[0].Kind.Arguments[0].Writes(share));
    }
}
