using Testbed.Harness.Machine.Usage;

namespace Testbed.Tests.Unit.Cli;

public sealed class FailOnFaultsTests
{
    [Theory]
    [InlineData("--kill=2", "stall>+50%", ExitCodes.Usage)]
    [InlineData("--kill=2", "failed>+10%", ExitCodes.Usage)]
    [InlineData("--kill=2", "write_stall_us>+50%", ExitCodes.Ok)]
    [InlineData("--kill=2", "not_ok_share>+50%", ExitCodes.Ok)]
    [InlineData("--seed=1", "stall>+50%", ExitCodes.Ok)]
    public async Task A_rule_that_would_not_see_the_faults_is_refused_beside_them(string option, string rule, int code)
    {
        using var cli = new CliRun();
        Assert.Equal(code, await cli.Run("compare", "--strategies", "raft,ecc", option, "--fail-on", rule));
    }
}
