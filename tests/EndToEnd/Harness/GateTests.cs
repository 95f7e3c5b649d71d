using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Gates of real node programs.</summary>
public sealed class GateTests
{
    private static readonly string[] Short =
    [
        "--strategy", "raft", "--rate", "200", "--records", "50", "--duration", "1s", "--warmup", "200ms",
        "--nodes", "3", "--kill", "0", "--max-lag", "10s",
    ];

    [Fact]
    public async Task A_build_that_sends_one_message_more_for_each_put_is_named_without_any_run()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await GateAsync(results, "--test-chatter");

        Assert.True(exitCode == 1, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith("REGRESSION: put of 128 B, Raft: 11 messages instead of 10", output,
            StringComparison.Ordinal);
        Assert.Equal(0, (int)Result(results)["pairs"]!);
    }

    [Fact]
    public async Task Runs_in_turns_that_are_too_few_for_the_budget_leave_the_gate_undecided()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await GateAsync(results, [.. Short, "--budget", "1s"]);

        Assert.True(exitCode == 3, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith("UNDECIDED: time ran out after 1 pair of runs", output, StringComparison.Ordinal);
        var result = Result(results);
        Assert.Equal(("undecided", 1, 0), (
            (string)result["verdict"]!, (int)result["pairs"]!, result["counters"]!.AsArray().Count(
                c => (bool)c!["is_worse"]!)));
        Assert.Contains("counters: the same for all", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commits_with_the_same_nodes_need_neither_build_nor_run()
    {
        using var results = new ResultsDirectory();
        Assert.SkipUnless(Path.Exists(Repository.Of(".git")), "this is no clone");
        var (exitCode, output, error) = await HarnessProcess.RunInAsync(
            Repository.Root, "gate", "--baseline", "git:HEAD", "--candidate", "git:HEAD",
            "--results", results.Root);

        Assert.SkipWhen(error.Contains("git does not trust", StringComparison.Ordinal), error);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith("no regression: the nodes' source files are unchanged", output,
            StringComparison.Ordinal);
        Assert.Equal(("passed", 0), ((string)Result(results)["verdict"]!, (int)Result(results)["pairs"]!));
    }

    [Fact]
    public async Task A_soak_round_measures_the_memory_files_and_recovery_of_real_nodes()
    {
        using var results = new ResultsDirectory();
        Assert.SkipUnless(OperatingSystem.IsLinux(), "resources are read from /proc");

        // The candidate stores 500 times as much, and its node takes two seconds longer to start.
        var slowNode = Path.Combine(results.Root, "testbed-node");
        File.WriteAllText(slowNode, $"""
            #!/bin/sh
            case " $* " in *" --id "*) sleep 2 ;; esac
            exec '{HarnessProcess.NodeProgram}' "$@"
            """);
        await Tool.MustAsync("chmod", ["+x", slowNode]);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "compare", "--side", "raft value-size=128", "--side", $"raft value-size=64KiB node-program={slowNode}",
            "--nodes", "1", "--durability", "os", "--rate", "100", "--records", "600", "--precondition", "100",
            "--duration", "300ms", "--warmup", "0s", "--max-lag", "10s", "--soak", "3s", "--budget", "1s",
            "--fail-on", "disk-kept>+25%", "--fail-on", "memory>+10%", "--fail-on", "recovery>+25%",
            "--fail-on", "descriptors>+50%", "--results", results.Root);

        // One pair of runs is too few to fail a rule.
        TestContext.Current.TestOutputHelper?.WriteLine(output + error);
        Assert.Equal(3, exitCode);
        var text = Regex.Replace(output, @"\s+", " ");
        Assert.All(["bytes kept on disk", "memory after loading", "time to catch up after the soak"], label =>
            Assert.Matches($@"is not decided: {label} [^(]*\((beyond its limit|many times worse) in 1 of 1", text));
        Assert.Contains("descriptors>+50% holds", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Equal_builds_pass_after_kills_saturation_and_a_soak()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await GateOfClusterAsync(
            results, "none", "--duration", "1s", "--soak", "3s", "--allow", "leader-stall=off");

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Superset(new HashSet<string> { "descriptors", "threads", "recovery" }, Checks(results, "within"));
    }

    [Fact]
    public async Task A_build_that_blocks_when_a_follower_dies_is_a_regression()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await GateOfClusterAsync(
            results, "blocks", "--soak", "0s", "--allow", "follower-stall=50%");

        Assert.True(exitCode == 1, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(["follower-stall"], Checks(results, "worse"));
    }

    /// <summary>Gates a small replicated store, with margins that the noise of a busy machine does not reach.</summary>
    private static async Task<(int ExitCode, string Out, string Error)> GateOfClusterAsync(
        ResultsDirectory results, string flaw, params string[] more)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the store is written for Linux");
        Installed.Program("cc");
        var source = Repository.Of("tests/Benchmarks/regressions/cluster");
        return await HarnessProcess.RunAsync(
        [
            "gate", "--system", source + ".json", "--baseline", await CompileAsync("none"),
            "--candidate", await CompileAsync(flaw), "--rate", "200", "--records", "100", "--warmup", "100ms",
            "--max-lag", "10s", "--allow", "runs=2000%", "--budget", "150s", "--results", results.Root, .. more,
        ]);

        async Task<string> CompileAsync(string name)
        {
            var program = Path.Combine(Directory.CreateDirectory(results.Root).FullName, name);
            using var compiler = Process.Start("cc", ["-pthread", $"-DFLAW=\"{name}\"", "-o", program, source + ".c"]);
            await compiler.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, compiler.ExitCode);
            return program;
        }
    }

    private static HashSet<string> Checks(ResultsDirectory results, string verdict) =>
    [
        .. from check in Result(results)["checks"]!.AsArray()
           where (string?)check!["verdict"] == verdict
           select (string)check!["name"]!,
    ];

    /// <summary>The nodes next to the harness against themselves.</summary>
    private static Task<(int ExitCode, string Out, string Error)> GateAsync(
        ResultsDirectory results, params string[] more) => HarnessProcess.RunAsync(
        [
            "gate", "--baseline", HarnessProcess.NodeProgram, "--candidate", HarnessProcess.NodeProgram,
            "--results", results.Root, .. more,
        ]);

    private static JsonNode Result(ResultsDirectory results) => JsonNode.Parse(File.ReadAllText(
        Directory.GetFiles(results.Root, "gate.json", SearchOption.AllDirectories).Single()))!;
}
