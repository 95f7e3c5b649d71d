using Testbed.Harness.Series.Searching;

namespace Testbed.Tests.Unit.Cli;

/// <summary>What <c>find-rate</c> takes, and what its runs are.</summary>
public sealed class FindRateCommandTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData("find-rate --limit read.p99<10ms --kill 1", 10, 2, true)]
    [InlineData("find-rate --limit read.p99<10ms --kill 1 --restart-at 9s", 10, 2, false)]
    [InlineData("find-rate --max-read-p99 10ms --duration 20s --warmup 1s", 20, 1, false)]
    public async Task Runs_are_short_and_killed_nodes_stay_away_unless_something_else_is_said(
        string line, long seconds, long warmup, bool noRestart)
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(line.Split(' ')), cli.Error));
        var options = cli.Captured!;
        Assert.Equal((seconds * Second, warmup * Second, noRestart, 2000),
            (options.Load.DurationNanos, options.Load.WarmupNanos, options.Faults.Request.NoRestart,
                options.RatePerSecond));
    }

    [Fact]
    public async Task Each_run_can_be_made_alone_by_its_arguments()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run(
            "find-rate", "--limit", "read.p99 < 10ms", "--kill", "1", "-p", "zeropadding=9", "--rate", "500",
            "--seed", "7", "--quiet"));
        var run = SearchedRun.At(cli.Captured!, 2830, 3, "runs");
        Assert.Equal((2830, 10ul), (run.RatePerSecond, run.Seed));

        Assert.Equal((0, ""), (await cli.Run([.. run.Output.Arguments]), cli.Error));
        var alone = cli.Captured!;
        Assert.Equal((2830, 10 * Second, 2 * Second, 1, true), (alone.RatePerSecond, alone.Load.DurationNanos,
            alone.Load.WarmupNanos, alone.Faults.Request.Kill, alone.Faults.Request.NoRestart));
        Assert.Equal("9", alone.Data.Properties["zeropadding"]);
        Assert.Equal(
            ["read.p99 < 10ms in steady", "read.p99 < 10ms in degraded"],
            alone.Thresholds.All.Select(limit => limit.Text));
    }

    [Theory]
    [InlineData("--quiet")]
    [InlineData("--limit|read.p99 < 10ms|--rate|max")]
    [InlineData("--limit|read.p99 < 10ms|-p|operationcount=500")]
    [InlineData("--min-goodput|900")]
    [InlineData("--limit|read.p99 < 10ms|--json")]
    [InlineData("--limit|read.p99 < 10ms in recovered|--kill|1")]
    public async Task What_cannot_be_searched_with_is_refused_in_one_line(string options)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(["find-rate", .. options.Split('|')]));
        Wording.Hold(cli.ErrorLines[0]);
    }
}
