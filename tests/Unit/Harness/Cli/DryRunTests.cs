using System.Net;
using System.Net.Sockets;

namespace Testbed.Tests.Unit.Cli;

/// <summary>Commands that only say what they would do.</summary>
public sealed class DryRunTests
{
    [Fact]
    public async Task A_dry_run_says_phases_faults_and_directory_and_leaves_nothing_behind()
    {
        using var cli = new CliRun { NodeProgram = Environment.ProcessPath };
        cli.Variables["TESTBED_RATE"] = "300";
        Assert.Equal((0, ""), (await cli.Run(
            "run", "--strategy", "raft", "--seed", "1", "--fault", "kill:n2@10s for 10s", "--max-read-p99", "5ms",
            "--dry-run"), cli.Error));
        Assert.Null(cli.Captured);
        Assert.Empty(Directory.EnumerateFileSystemEntries(cli.DirectoryPath));
        string[] expected =
        [
            "cluster   raft (5 nodes), tolerates 2; durability memory; ",
            "workload  workloadb: 95 % read, 5 % update; 10,000 records of 1,024 bytes\n",
            "load      300 operations/s, poisson; 64 clients; timeout 1s; seed 1\n",
            "phases    warm-up from -5 s, steady from 0 s, fault from 10 s, degraded from 11.5 s, "
                + "recovered from 20 s, end at 30 s\n",
            "faults    kill n2 at 10 s, undone at 20 s\n",
            "limits    reads.p99 <= 5ms, schedule lag p99 at most 50ms\n",
            "options   --rate from TESTBED_RATE\n",
            $"directory {Path.Combine(cli.DirectoryPath, "results", "runs", "TIME-raft-workloadb-faults1-ID")}\n",
        ];
        Assert.All(expected, line => Assert.Contains(line, cli.Out, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--rate 300 --generators 3", "300 operations/s, poisson, from 3 generators; 64 clients;")]
    [InlineData("--rate max --generators 1", "as fast as possible, from 1 generator; 64 clients;")]
    public async Task A_dry_run_says_from_how_many_generators_the_load_comes(string words, string load)
    {
        using var cli = new CliRun { NodeProgram = Environment.ProcessPath };
        Assert.Equal((0, ""), (await cli.Run(["run", .. words.Split(' '), "--dry-run"]), cli.Error));
        Assert.Contains("load      " + load, cli.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_property_file_is_named_as_in_YCSB_and_p_in_an_options_file_still_sets_a_property()
    {
        using var cli = new CliRun { NodeProgram = Environment.ProcessPath };
        var file = Path.Combine(cli.DirectoryPath, "mine");
        File.WriteAllText(file, "recordcount=77\nreadproportion=0.25");
        File.WriteAllText(Path.Combine(cli.DirectoryPath, "options"), "p: updateproportion=0.75");

        Assert.Equal((0, ""), (await cli.Run("run", "-P", file, "--options", "options", "--dry-run"), cli.Error));
        Assert.Contains("25 % read, 75 % update; 77 records", cli.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_would_be_refused_has_the_line_and_the_exit_code_of_the_real_run()
    {
        using var cli = new CliRun { NodeProgram = Environment.ProcessPath };
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        await RefusesAsync(cli, $"port {port} is in use; ", "--base-port", $"{port}");
        await RefusesAsync(
            cli, $"the node program {Path.Combine(cli.DirectoryPath, "none")} does not exist", "--node-program", "none");
        await RefusesAsync(cli, "1,000,000,000 records take at least ", "--records", "1000000000");
        Assert.Equal(64, await cli.Run("run", "--kill", "6", "--dry-run"));
        Wording.Hold(cli.ErrorLines[^1]);
        Assert.Empty(Directory.EnumerateFileSystemEntries(cli.DirectoryPath));
    }

    [Fact]
    public async Task A_search_for_a_rate_says_what_its_runs_are_held_against_and_how_long_all_of_them_take()
    {
        using var cli = new CliRun { NodeProgram = Environment.ProcessPath };
        Assert.Equal((0, ""), (await cli.Run(
            "find-rate", "--limit", "read.p99 < 10ms", "--kill", "1", "--dry-run"), cli.Error));
        Assert.Null(cli.Captured);
        Wording.HoldLine(cli.Out, "limits ");
        Assert.Contains("runs      about 20; ", cli.Out, StringComparison.Ordinal);
        Assert.Contains("takes     about 7 minutes\n", cli.Out, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(cli.DirectoryPath));
    }

    [Fact]
    public async Task A_comparison_says_which_runs_it_would_make_and_that_one_of_other_runs_would_fail()
    {
        using var cli = new CliRun { NodeProgram = Environment.ProcessPath };
        Assert.Equal(0, await cli.Run(
            "compare", "--strategies", "raft,ecc", "--repeat", "3", "--duration", "10s", "--dry-run"));
        Assert.Contains("cluster   raft (5 nodes)", cli.Out, StringComparison.Ordinal);
        Assert.Contains("cluster   ecc (5,3)", cli.Out, StringComparison.Ordinal);
        Assert.Contains("runs      6, alternating", cli.Out, StringComparison.Ordinal);
        Assert.Equal(0, await cli.Run("compare", "--systems", "raft,ecc,raft", "--repeat", "3", "--dry-run"));
        Wording.HoldLine(cli.Out, "runs      9");
        Assert.Equal(64, await cli.Run("compare", "a", "b", "--dry-run"));
        Assert.Null(cli.Comparison);
        Assert.Empty(Directory.EnumerateFileSystemEntries(cli.DirectoryPath));
    }

    [Fact]
    public async Task A_comparison_of_two_builds_names_both()
    {
        using var cli = new CliRun();
        var there = Environment.ProcessPath!;
        var copy = Path.Combine(cli.DirectoryPath, "testbed-node");
        File.Copy(there, copy);
        Assert.Equal(0, await cli.Run(
            "compare", "--node-programs", $"{there},{copy}", "--force", "--dry-run"));
        Assert.Contains($"processes of {there}\n", cli.Out, StringComparison.Ordinal);
        Assert.Contains($"processes of {copy}\n", cli.Out, StringComparison.Ordinal);
    }

    private static async Task RefusesAsync(CliRun cli, string why, params string[] words)
    {
        Assert.Equal(4, await cli.Run(["run", .. words, "--dry-run"]));
        Assert.Contains(
            "\nVOID  The cluster did not start: " + why, cli.Out, StringComparison.Ordinal);
    }
}
