namespace Testbed.Tests.Unit.Cli;

public sealed class YcsbFlagTests
{
    [Theory]
    [InlineData("run redis")]
    [InlineData("find-rate")]
    [InlineData("compare --systems raft,ecc")]
    public async Task Each_option_of_ycsb_is_answered_with_ours(string command)
    {
        using var cli = new CliRun();

        Assert.Equal(64, await cli.Run($"{command} -s -P a -threads 8 -target 100".Split(' ')));
        Assert.Matches("--quiet.*\n.*--clients N --rate max.*\n.*--rate N", cli.Error);
    }

    [Fact]
    public async Task A_value_that_looks_like_an_option_of_ycsb_stays_a_value()
    {
        using var cli = new CliRun();

        Assert.Equal(0, await cli.Run("run", "--label", "-s"));
    }
}
