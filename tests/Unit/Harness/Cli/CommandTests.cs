using System.CommandLine;
using System.Diagnostics;
using Testbed.Harness.Cli;
using Testbed.Harness.Cli.Commands;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Tests.Unit.Cli;

public sealed class CommandTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_arguments_show_the_help()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run());
        Assert.Contains("harness <command> [options]", cli.Out, StringComparison.Ordinal);
        Assert.Equal("", cli.Error);
    }

    [Fact]
    public void Every_command_has_a_description_an_example_and_described_options()
    {
        using var cli = new CliRun();
        var commands = All(CommandTree.Create(cli.Context())).Where(c => c is not RootCommand).ToList();
        Assert.True(commands.Count >= 20);
        foreach (var command in commands)
        {
            var subcommand = Assert.IsType<CliCommand>(command);
            Assert.NotEmpty(subcommand.Examples);
            Assert.All(subcommand.Examples, e =>
                Assert.Contains(HelpText.Path(subcommand), e, StringComparison.Ordinal));
            Assert.EndsWith(".", subcommand.Description, StringComparison.Ordinal);
            Assert.All(subcommand.Options.Where(o => !o.Hidden),
                o => Assert.False(string.IsNullOrEmpty(o.Description), o.Name));
            Assert.All(subcommand.Arguments, a => Assert.False(string.IsNullOrEmpty(a.Description), a.Name));
        }
    }

    [Fact]
    public void The_overview_lists_every_command_once()
    {
        using var cli = new CliRun();
        var commands = CommandTree.Create(cli.Context()).Subcommands.Where(c => !c.Hidden).Select(c => c.Name);
        var listed = Overview.Groups.SelectMany(group => group.Commands).Select(command => command.Name);
        Assert.Equal(commands.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_short_help_of_every_command_fits_on_one_screen_and_the_long_one_describes_its_options()
    {
        using var tree = new CliRun();
        foreach (var command in All(CommandTree.Create(tree.Context())).Where(c => !c.Hidden))
        {
            var words = HelpText.Path(command).Split(' ').Skip(1).ToList();
            using var brief = new CliRun();
            Assert.Equal(0, await brief.Run([.. words, "-h"]));
            Assert.True(brief.Out.Count('\n') <= 24, brief.Out);

            using var full = new CliRun();
            Assert.Equal(0, await full.Run([.. words, command.Name == "run" ? "--help-all" : "--help"]));
            if (command is CliCommand { OptionsAsOf: null })
            {
                Assert.All(command.Options.Where(o => !o.Hidden),
                    o => Assert.Contains(HelpText.Names(o), full.Out, StringComparison.Ordinal));
            }
        }
    }

    [Fact]
    public async Task The_examples_show_a_failover_a_ramp_and_sites()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("--help"));
        Assert.All(["failover ", @"run .*--rate \d+\.\.", "run .*--sites"], task => Assert.Matches("harness " + task, cli.Out));
    }

    [Fact]
    public async Task The_help_of_run_shows_about_35_options_and_counts_the_rest()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--help"));

        var options = CommandTree.Create(cli.Context()).Subcommands.Single(each => each.Name == "run").Options;
        var shown = options.Count(each => cli.Out.Contains("\n  " + HelpText.Names(each), StringComparison.Ordinal));
        Assert.InRange(shown, 30, 40);
        Assert.Contains($"--help-all for {options.Count(each => !each.Hidden) - shown} more", cli.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_spelling_is_not_in_the_help_but_works_even_in_an_options_file()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("run", "--help"));
        Assert.DoesNotMatch("--pause|--max-read-p99", cli.Out);

        var file = Path.Combine(cli.DirectoryPath, "old.options");
        File.WriteAllText(file, "max-read-p99=73ms\n");
        Assert.Equal(0, await cli.Run("run", "--options", file, "--pause", "1", "--dry-run"));
        Assert.Contains("reads.p99 <= 73", cli.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_example_can_be_parsed()
    {
        using var cli = new CliRun();
        var root = CommandTree.Create(cli.Context());
        foreach (var example in All(root).OfType<CliCommand>().SelectMany(v => v.Examples).Concat(Overview.Examples))
        {
            var line = example.Split(" > ")[0].Replace("source <(", "", StringComparison.Ordinal)
                .TrimEnd(')');
            Assert.Empty(root.Parse(line["harness ".Length..]).Errors);
        }

        Assert.Equal(0, await cli.Run("run", "--help"));
        Assert.Contains(
            "harness run --system ecc --workload b --kill 2\n", cli.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rnu")]
    [InlineData("comapre")]
    [InlineData("xyzzy")]
    [InlineData("cluster")]
    [InlineData("cluster upp")]
    [InlineData("get")]
    [InlineData("node kill")]
    [InlineData("list --cuont 5")]
    [InlineData("check --strcit")]
    [InlineData("rerun --rte 5")]
    [InlineData("list --results --cuont")]
    [InlineData("set k --hello --state none.json")]
    [InlineData("completion bsh")]
    [InlineData("compare")]
    [InlineData("compare a b --strategies raft,ecc")]
    [InlineData("compare --strategies raft")]
    [InlineData("compare --strategies raft,ecc --value-size 1K,1KiB")]
    [InlineData("run --value-size 1K,2K")]
    [InlineData("compare a b --value-size 128,256")]
    [InlineData("compare a b --kill 2")]
    [InlineData("compare a b --repeat 2")]
    [InlineData("compare --strategies raft,ecc --kill 3")]
    [InlineData("get k --nodes 1.2.3.4:5 --strategy rfat")]
    [InlineData("get k --nodes ,")]
    [InlineData("get k --nodes here --strategy raft")]
    [InlineData("get k --strategy raft")]
    [InlineData("get k --state none.json")]
    [InlineData("node kill 1 --state none.json")]
    [InlineData("node kill leader --state none.json")]
    [InlineData("node kill all --state none.json")]
    [InlineData("cluster status --state none.json")]
    [InlineData("cluster reset --yes --state none.json")]
    [InlineData("cluster reset --nodes a:1,a:2")]
    [InlineData("cluster reset --yes --nodes here")]
    [InlineData("workload dump --count 0")]
    public async Task Wrong_usage_is_one_line_and_exit_code_64(string args)
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run(args.Split(' ')));
        Wording.Hold(cli.ErrorLines[0]);
        Assert.InRange(cli.ErrorLines.Length, 1, 2);
        Assert.Equal("", cli.Out);
    }

    [Fact]
    public async Task Compare_takes_directories_or_makes_the_runs()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("compare", "r1,r2", "e1,e2", "--force"));
        Assert.Equal(["r1", "r2"], cli.Comparison!.Baseline);
        Assert.Equal(["e1", "e2"], cli.Comparison.Candidate);
        Assert.True(cli.Comparison.Force);
        Assert.Equal(0, await cli.Run(
            "compare", "--strategies", "raft,ecc", "--workload", "c", "--kill", "2", "--repeat", "3"));
        Assert.Equal(["raft", "ecc"], cli.Comparison.Strategies);
        Assert.Equal((3, "c", 2),
            (cli.Comparison.Repeat, cli.Comparison.Run.Data.WorkloadName, cli.Comparison.Run.Faults.Request.Kill));
        var only = Assert.Single(cli.Comparison.Cells)[0];
        Assert.Equal((null, null, 30_000_000_000), (only.Data.ValueBytes, only.Data.Records, only.Load.DurationNanos));
    }

    [Fact]
    public async Task Several_sizes_of_values_make_a_sweep_whose_defaults_fit_them()
    {
        using var cli = new CliRun();
        Assert.Equal(
            0, await cli.Run("compare", "--strategies", "raft,ecc", "--value-size", "1KiB,128,256KiB"));
        var cells = cli.Comparison!.Cells.Select(cell => cell[0]).ToList();
        Assert.Equal([128, 1024, 256 * 1024], cells.Select(c => c.Data.ValueBytes!.Value));
        Assert.Equal([300_000, 262_144, 1024], cells.Select(c => c.Data.Records!.Value));
        Assert.Equal([2000, 2000, 128], cells.Select(c => c.RatePerSecond!.Value));
        Assert.All(cells, c => Assert.Equal(("a", 10_000_000_000, 3_000_000_000, 4711ul),
            (c.Data.WorkloadName, c.Load.DurationNanos, c.Load.WarmupNanos, c.Seed)));

        Assert.Equal(0, await cli.Run(
            "compare", "--strategies", "raft,ecc", "--value-size", "128,1KiB", "--records", "300",
            "--rate", "50", "--duration", "1s", "--workload", "b"));
        Assert.All(cli.Comparison.Cells.SelectMany(cell => cell), c => Assert.Equal((300, 50, 1_000_000_000, "b"),
            (c.Data.Records, c.RatePerSecond, c.Load.DurationNanos, c.Data.WorkloadName)));

        Assert.Equal(0, await cli.Run("compare", "--strategies", "raft,ecc", "--value-size", "2KiB"));
        var only = Assert.Single(cli.Comparison.Cells)[0];
        Assert.Equal((2048, null, "b"), (only.Data.ValueBytes, only.Data.Records, only.Data.WorkloadName));
        Assert.Equal(0, await cli.Run(
            "compare", "--strategies", "raft,ecc", "--value-size", "128,1KiB", "-p", "recordcount=77"));
        Assert.All(cli.Comparison.Cells.SelectMany(cell => cell), c => Assert.Null(c.Data.Records));
    }

    [Fact]
    public async Task A_failure_nobody_foresaw_is_exit_code_70_with_the_trace_in_a_file()
    {
        using var cli =
            new CliRun { Behaviour = (_, _) => throw new InvalidOperationException("broken\nsecond line") };
        Assert.Equal(70, await cli.Run("run"));
        var line = Assert.Single(cli.ErrorLines);
        Wording.Hold(line[..line.LastIndexOf(' ')]);
        var file = line[(line.LastIndexOf(' ') + 1)..];
        Assert.Contains(nameof(A_failure_nobody_foresaw_is_exit_code_70_with_the_trace_in_a_file),
            await File.ReadAllTextAsync(file, Cancel), StringComparison.Ordinal);
        File.Delete(file);
    }

    [Fact]
    public async Task An_interrupted_run_is_exit_code_130()
    {
        using var stop = new CancellationTokenSource();
        using var cli = new CliRun
        {
            Behaviour = async (_, cancel) =>
            {
                await stop.CancelAsync();
                cancel.ThrowIfCancellationRequested();
                return 0;
            },
        };
        Assert.Equal(130, await cli.Run(stop.Token, "run"));
        Assert.Equal(["interrupted"], cli.ErrorLines);
    }

    [Fact]
    public async Task A_cluster_that_does_not_start_is_exit_code_4()
    {
        using var cli = new CliRun { Behaviour = (_, _) => throw new ClusterStartException(
            "n0 did not start: exit code 3") };
        Assert.Equal(4, await cli.Run("run"));
        Assert.Equal(["the cluster did not start: n0 did not start: exit code 3"], cli.ErrorLines);
    }

    [Fact]
    public async Task The_exit_code_of_a_run_is_passed_on()
    {
        using var cli = new CliRun { Behaviour = (_, _) => Task.FromResult(2) };
        Assert.Equal(2, await cli.Run("run"));
    }

    [Fact]
    public async Task A_workload_is_dumped_with_its_hash()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("workload", "dump", "--workload", "a", "--count", "5", "--seed", "1"));
        var lines = cli.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(6, lines.Length);
        Assert.StartsWith("# 5 operations, fnv1a64 ", lines[5], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_history_is_checked_and_the_verdict_is_the_exit_code()
    {
        using var cli = new CliRun();
        var write = """{"process":0,"type":"invoke","f":"write","key":1,"value":"1.1","time":0}""" + "\n"
            + """{"process":0,"type":"ok","f":"write","key":1,"value":"1.1","time":10}""" + "\n";
        var stale = """{"process":1,"type":"invoke","f":"read","key":1,"value":null,"time":20}""" + "\n"
            + """{"process":1,"type":"ok","f":"read","key":1,"value":null,"time":30}""" + "\n";
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "good.jsonl"), write, Cancel);
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "bad.jsonl"), write + stale, Cancel);
        Assert.Equal((0, ""), (await cli.Run("check", "good.jsonl"), cli.Error));
        Wording.Hold(cli.Out.Split(", checked in ")[0]);
        Assert.Equal(64, await cli.Run("check", "bad.jsonl", "--timeline", "good.jsonl/page.html"));
        Assert.Contains("invalid: ", cli.Out, StringComparison.Ordinal);
        Assert.Equal(2, await cli.Run("check", "bad.jsonl"));
        Assert.Equal(2, await cli.Run("check", "bad.jsonl", "--json", "--timeline", "pages/bad.html"));
        Assert.Contains("<svg", File.ReadAllText(Path.Combine(cli.DirectoryPath, "pages", "bad.html")),
            StringComparison.Ordinal);
        Assert.Contains("\"result\": \"invalid\"", cli.Out, StringComparison.Ordinal);
        Assert.Equal(64, await cli.Run("check", "none.jsonl"));
    }

    [Theory]
    [InlineData("info", "fail", 3, "no operation succeeded (2 tried)")]
    [InlineData("info", "ok", 3, "no write succeeded (1 tried)")]
    [InlineData("ok", "fail", 3, "no read succeeded (1 tried)")]
    [InlineData("ok", "ok", 0, null)]
    public async Task A_history_in_which_a_kind_of_operation_never_succeeds_proves_nothing(
        string write, string read, int exitCode, string? missing)
    {
        using var cli = new CliRun();
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "history.txt"),
            $"0 :invoke :write 1\n0 :{write} :write 1\n1 :invoke :read nil\n1 :{read} :read 1\n", Cancel);
        Assert.Equal(exitCode, await cli.Run("check", "history.txt", "--json"));
        Assert.Equal(missing, (string?)System.Text.Json.Nodes.JsonNode.Parse(cli.Out)!["missing"]);
    }

    [Fact]
    public async Task An_empty_results_directory_lists_nothing_and_says_what_to_do()
    {
        using var cli = new CliRun();
        Assert.Equal(0, await cli.Run("list"));
        Wording.Hold(Assert.Single(cli.ErrorLines));
        Assert.Equal(64, await cli.Run("report", "."));
    }

    [Fact]
    public async Task Completion_scripts_are_valid_and_know_commands_options_and_values()
    {
        using var cli = new CliRun();
        foreach (var shell in new[] { "bash", "zsh", "fish", "pwsh" })
        {
            Assert.Equal(0, await cli.Run("completion", shell));
        }

        Assert.Contains("cluster", cli.Out, StringComparison.Ordinal);
        Assert.SkipUnless(File.Exists("/bin/bash"), "no bash here");
        var script = Path.Combine(cli.DirectoryPath, "completion.sh");
        using var bash = new CliRun();
        Assert.Equal(0, await bash.Run("completion", "bash"));
        await File.WriteAllTextAsync(
            script, bash.Out
            + "t() { COMP_WORDS=(\"$@\"); COMP_CWORD=$(($# - 1)); _harness; echo \"${COMPREPLY[@]}\"; }\n"
            + "mkdir -p results/runs/r1 results/runs/compare-1; touch results/runs/latest\n"
            + "t harness run --strategy ra; t harness cluster s; t harness run --system ec\n"
            + "t harness run --strategy = ec; t harness run --durability ''; t harness run --duration ''\n"
            + "t harness report ''; t harness run --results resu; t harness run --no-rep\n", Cancel);
        using var process = Process.Start(
            new ProcessStartInfo("/bin/bash", script)
            {
                RedirectStandardOutput = true,
                WorkingDirectory = cli.DirectoryPath,
            })!;
        Assert.Equal(
            "raft\nstatus\necc\necc\nmemory os fsync\n\nr1 latest results\nresults\n--no-report\n",
            await process.StandardOutput.ReadToEndAsync(Cancel));
        await process.WaitForExitAsync(Cancel);
    }

    [Theory]
    [InlineData("hello", "hello")]
    [InlineData("grüß", "grüß")]
    [InlineData("a\0b", "(3 bytes: 610062)")]
    public void Values_that_are_no_text_are_shown_as_numbers(string text, string shown) =>
        Assert.Equal(shown, KeyCommands.Shown(System.Text.Encoding.UTF8.GetBytes(text)));

    [Theory]
    [InlineData("--workload", "workloada", "recordcount=100", 64)]
    [InlineData("--workload", "WorkloadF", "recordcount=100", 64)]
    [InlineData("--workload", "b", "recordcount=100", 64)]
    [InlineData("--workload", "b", "some notes", 0)]
    [InlineData("--system", "raft", """{ "like": "etcd" }""", 64)]
    [InlineData("--system", "raft", "#!/bin/sh", 0)]
    public async Task A_shipped_name_never_hides_a_file_of_its_kind(string flag, string name, string text, int exitCode)
    {
        using var cli = new CliRun();
        var path = Path.Combine(cli.DirectoryPath, name);
        await File.WriteAllTextAsync(path, text, Cancel);
        Assert.Equal(exitCode, await cli.Run("run", flag, name, "--dry-run"));
        Assert.Equal(exitCode != 0, cli.Error.Contains($"use ./{name}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_allowed_anomaly_does_not_make_a_proof_of_a_history_that_is_none()
    {
        using var cli = new CliRun();
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "history.txt"), """
            0 :invoke :write 1
            0 :ok :write 1
            1 :invoke :read nil
            1 :ok :read nil
            0 :invoke :cas [1 2]
            0 :fail :cas [1 2]
            """, Cancel);
        Assert.Equal(3, await cli.Run("check", "history.txt", "--promises", "read-your-writes"));
    }

    [Fact]
    public void A_swap_of_letters_is_one_mistake()
    {
        Assert.Equal(1, Suggestions.Distance("rnu", "run"));
        Assert.Equal(3, Suggestions.Distance("kitten", "sitting"));
        Assert.Null(Suggestions.Nearest("zzzzzz", ["run", "check"]));
    }

    private static IEnumerable<Command> All(Command command) =>
        command.Subcommands.SelectMany(All).Prepend(command);
}
