namespace Testbed.Tests.Unit.Cli;

/// <summary>Options of a run whose nodes are restarted with another build.</summary>
public sealed class UpgradeOptionTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData("--upgrade-to next", null, 60)]
    [InlineData("--upgrade-to next --upgrade-from old", "old", 60)]
    [InlineData("--upgrade-to next --node-program old --duration 20s", "old", 20)]
    public async Task A_run_names_both_builds_and_has_time_for_all_restarts(string options, string? from, long seconds)
    {
        using var cli = WithPrograms();
        Assert.Equal((0, ""), (await cli.Run(["run", .. options.Split(' ')]), cli.Error));
        var run = cli.Captured!;
        Assert.Equal((In(cli, "next"), from is null ? null : In(cli, from), seconds * Second, seconds * Second / 6),
            (run.Faults.UpgradeTo, run.Place.NodeProgram, run.Load.DurationNanos, run.Faults.UpgradeAtNanos));
    }

    [Theory]
    [InlineData("--upgrade-from old")]
    [InlineData("--upgrade-to next --upgrade-from old --node-program next")]
    [InlineData("--upgrade-to next --kill 1")]
    [InlineData("--upgrade-to next --chaos mild")]
    [InlineData("--upgrade-to next --cluster docker")]
    [InlineData("--upgrade-to next --strategy raft --nodes 2")]
    public async Task What_does_not_go_together_is_refused_in_one_line(string options)
    {
        using var cli = WithPrograms();
        Assert.Equal(64, await cli.Run(["run", .. options.Split(' ')]));
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Fact]
    public async Task An_external_store_begins_with_the_program_that_it_is_upgraded_from()
    {
        using var cli = WithPrograms();
        Assert.Equal(0, await cli.Run("run", "--system", "etcd", "--upgrade-from", "old", "--upgrade-to", "next"));
        Assert.Equal((In(cli, "old"), In(cli, "next")), (cli.Captured!.System.Launcher.Program, cli.Captured.Faults.UpgradeTo));
    }

    [Fact]
    public async Task A_program_that_is_not_there_is_named()
    {
        using var cli = WithPrograms();
        Assert.Equal(64, await cli.Run("run", "--upgrade-to", "gone"));
        Wording.Hold(cli.ErrorLines[0]);
    }

    private static string In(CliRun cli, string name) => Path.Combine(cli.DirectoryPath, name);

    private static CliRun WithPrograms()
    {
        var cli = new CliRun();
        File.WriteAllText(In(cli, "old"), "");
        File.WriteAllText(In(cli, "next"), "");
        return cli;
    }
}
