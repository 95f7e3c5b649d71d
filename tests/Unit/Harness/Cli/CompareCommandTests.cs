using Testbed.Harness.Series;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>What <c>compare</c> takes besides two runs and two strategies.</summary>
public sealed class CompareCommandTests
{
    [Fact]
    public async Task A_directory_that_holds_runs_stands_for_them_oldest_first()
    {
        using var cli = new CliRun();
        string[] made = [.. Enumerable.Range(0, 3).Select(i => Run(Path.Combine(cli.DirectoryPath, "old"), i))];
        var alone = Run(Path.Combine(cli.DirectoryPath, "new"), 7);

        Assert.Equal(0, await cli.Run("compare", "old", $"new,{alone}"));
        Assert.Equal(made, cli.Comparison!.Baseline);
        Assert.Equal([alone, alone], cli.Comparison.Candidate);
    }

    [Fact]
    public async Task Runs_are_looked_up_in_the_given_results_directory_and_a_miss_names_it()
    {
        using var cli = new CliRun();
        var mine = Path.Combine(cli.DirectoryPath, "mine");
        string[] made = [Run(mine, 0), Run(mine, 1)];

        Assert.Equal(0, await cli.Run("compare", "--results", "mine", Path.GetFileName(made[0]), "latest"));
        Assert.Equal(made, cli.Comparison!.Baseline.Concat(cli.Comparison.Candidate));
        Assert.Equal(64, await cli.Run("compare", "--results", "mine", "other", "latest", "--dry-run"));
        Assert.Contains($"no run in {mine} or ", cli.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_directory_or_three_runs_are_charted()
    {
        using var cli = new CliRun();
        string[] made = [.. Enumerable.Range(0, 3).Select(i => Run(Path.Combine(cli.DirectoryPath, "study"), i))];

        Assert.Equal(0, await cli.Run("compare", "study"));
        Assert.Equal(made, cli.Comparison!.Charted.Single().Directories);
        Assert.Equal(Path.Combine(cli.DirectoryPath, "study"), cli.Comparison.Run.Output.ResultsRoot);
        Assert.Equal(0, await cli.Run(["compare", .. made]));
        Assert.Equal(3, cli.Comparison.Charted.Count);
        Assert.Equal(64, await cli.Run("compare", "study", "--fail-on", "goodput<-5%"));
    }

    [Fact]
    public async Task Options_that_change_nothing_for_finished_runs_are_taken_as_in_the_first_release()
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(
            "compare", "a", "b", "--label", "nightly", "--fail-fast", "--no-report", "--quiet"), cli.Error));
        Assert.Equal(["a"], cli.Comparison!.Baseline);
        Assert.Equal(["b"], cli.Comparison.Candidate);
    }

    [Fact]
    public async Task Runs_of_two_builds_are_made_with_the_usual_strategy_or_those_that_are_named()
    {
        using var cli = new CliRun();
        var (old, young) = (Program(cli, "old"), Program(cli, "new"));

        Assert.Equal(0, await cli.Run(
            "compare", "--node-programs", "old/testbed-node,new/testbed-node", "--repeat", "4",
            "--fail-on", "node-cpu>+10%", "--fail-on", "goodput<-5%"));
        Assert.Equal([old, young], cli.Comparison!.Cells[0].Select(run => run.Place.NodeProgram));
        Assert.Equal(["ecc", "ecc"], cli.Comparison.Strategies);
        Assert.Equal(
            [new FailRule("node-cpu", true, 0.1), new FailRule("goodput", false, -0.05)],
            cli.Comparison.FailOn);
        Assert.Equal(0, await cli.Run(
            "compare", "--node-programs", "old/testbed-node,new/testbed-node", "--strategies", "raft,raft"));
        Assert.Equal(["raft", "raft"], cli.Comparison.Strategies);
        Assert.Equal(0, await cli.Run(
            "compare", "--node-programs", "old/testbed-node,new/testbed-node", "--systems", "raft"));
        Assert.Equal(["raft", "raft"], cli.Comparison.Strategies);
    }

    [Fact]
    public async Task Each_side_of_an_external_store_runs_its_own_program()
    {
        using var cli = new CliRun();
        var (old, young) = (Program(cli, "old"), Program(cli, "new"));
        Assert.Equal(0, await cli.Run("compare", "--systems", "etcd", "--node-programs", $"{old},{young}"));
        Assert.Equal([old, young], cli.Comparison!.Cells[0].Select(run => run.System.Launcher.Program));
        Assert.Equal(["--node-program", young], cli.Comparison.Cells[0][1].Output.Arguments.TakeLast(2));
    }

    [Theory]
    [InlineData("raft,ecc --repeat=3 --force --code 9,6 --kill 1 --reads lease",
        "--kill 1 --reads lease --nodes 9 --system raft", "--code 9,6 --kill 1 --nodes 9 --system ecc")]
    [InlineData("raft,etcd --quiet", "--durability os --system raft", "--durability os --system etcd")]
    [InlineData("raft,ecc --value-size 128,1KiB --rate 100",
        "--workload a --duration 10s --warmup 3s --records 300000 --rate 100 --value-size 128 --system raft",
        "--workload a --duration 10s --warmup 3s --records 300000 --rate 100 --value-size 128 --system ecc")]
    public async Task A_run_of_a_comparison_is_made_again_alone(string typed, params string[] sides)
    {
        using var cli = new CliRun();
        Assert.Equal((0, ""), (await cli.Run(["compare", "--strategies", .. typed.Split(' ')]), cli.Error));
        Assert.Equal(sides, cli.Comparison!.Cells[0].Select(run => string.Join(' ', run.Output.Arguments.Skip(1))));
        foreach (var run in cli.Comparison.Cells[0])
        {
            Assert.Equal((0, ""), (await cli.Run([.. run.Output.Arguments]), cli.Error));
            Assert.Equal((run.Store.Name, run.Store.Level), (cli.Captured!.Store.Name, cli.Captured.Store.Level));
        }
    }

    [Fact]
    public async Task Builds_of_two_kinds_are_refused_unless_forced()
    {
        using var cli = new CliRun();
        _ = (Program(cli, "aot"), Program(cli, "jit"));
        File.WriteAllText(Path.Combine(cli.DirectoryPath, "jit", "testbed-node.dll"), "");

        Assert.Equal(64, await cli.Run("compare", "--node-programs", "aot/testbed-node,jit/testbed-node"));
        Wording.Hold(cli.ErrorLines[0]);
        Assert.Equal(
            0, await cli.Run("compare", "--node-programs", "aot/testbed-node,jit/testbed-node", "--force"));
    }

    [Theory]
    [InlineData("compare a b --fail-on x")]
    [InlineData("compare a b --fail-on x>1%")]
    [InlineData("compare --node-programs a")]
    [InlineData("compare --strategies raft,ecc --value-size 1K,2K --fail-on goodput<-1%")]
    public async Task What_cannot_be_compared_so_is_one_line(string args)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(args.Split(' ')));
        Wording.Hold(cli.ErrorLines[0]);
    }

    [Fact]
    public void Sides_take_turns_so_that_drifts_meet_both_alike_and_two_pairs_share_a_seed()
    {
        Assert.Equal("ABBABAABABBABAAB",
            string.Concat(Enumerable.Range(0, 16).Select(run => "AB"[Turns.SideOf(run)])));
        Assert.Equal([0, 1, 2, 2, 1, 0, 0], Enumerable.Range(0, 7).Select(run => Turns.SideOf(run, 3)));
        Assert.Equal([5, 5, 6, 6, 7], Enumerable.Range(0, 5).Select(pair => Turns.SeedOfPair(5, pair)));
        for (var round = 0; round < 16; round += 4)
        {
            Assert.Equal(0, Enumerable.Range(0, 4)
                .Sum(turn => turn * (Turns.SideOf(round + turn) == 0 ? 1 : -1)));
        }
    }

    private static string Run(string root, int second)
    {
        var directory = RunDirectory.Create(root, DateTimeOffset.UnixEpoch.AddSeconds(second), "ecc", "b", "none");
        File.WriteAllText(directory.ManifestPath, "{}");
        return directory.FullPath;
    }

    private static string Program(CliRun cli, string directory)
    {
        var path = Path.Combine(cli.DirectoryPath, directory, "testbed-node");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, "");
        return path;
    }
}
