using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>A run that is made again.</summary>
public sealed class RerunTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_run_is_made_again_with_its_options_and_its_seed_whatever_variables_say()
    {
        using var cli = new CliRun { NodeProgram = "/set/node" };
        Write(cli, ["run", "--kill", "1", "-p", "zeropadding=9", "--quiet", "--rate=300", "--label", "night"]);
        cli.Variables["TESTBED_RATE"] = "7";
        var options = await RerunAsync(cli, "rerun", "latest");
        Assert.Equal((300, 1, 4711ul, true), (options.RatePerSecond, options.Faults.Request.Kill, options.Seed,
            options.SeedGiven));
        Assert.Equal(("9", "night", null, false), (options.Data.Properties["zeropadding"],
            Assert.Single(options.Output.Labels), options.Place.NodeProgram, options.Output.Quiet));
        Assert.Equal(
            ["run", "--kill", "1", "--property", "zeropadding=9", "--rate", "300", "--label", "night", "--seed",
                "4711"],
            options.Output.Arguments);
    }

    [Theory]
    [InlineData("--rate 5000", "--code 7,4 --seed 4711 --rate 5000")]
    [InlineData("--strategy raft", "--rate 300 --seed 4711 --system raft")]
    [InlineData("--nodes 5", "--rate 300 --seed 4711 --nodes 5")]
    [InlineData("--seed 3", "--code 7,4 --rate 300 --seed 3")]
    public async Task What_is_given_now_replaces_what_was_said_then(string given, string all)
    {
        using var cli = new CliRun();
        Write(cli, ["run", "--code", "7,4", "--rate", "300"]);
        var options = await RerunAsync(cli, ["rerun", "latest", .. given.Split(' ')]);
        Assert.Equal("run " + all, string.Join(' ', options.Output.Arguments));
    }

    [Theory]
    [InlineData("raft", true)]
    [InlineData("etcd", false)]
    public async Task Our_node_program_is_not_taken_for_that_of_another_store(string system, bool isKept)
    {
        using var cli = new CliRun();
        Write(cli, ["run"], manifest => manifest with
        {
            Options = new Dictionary<string, string> { ["node_program"] = Environment.ProcessPath! },
        });
        var options = await RerunAsync(cli, "rerun", "latest", "--system", system);
        Assert.Equal(isKept, options.Output.Arguments.Contains("--node-program"));
    }

    [Fact]
    public async Task Faults_can_be_left_out_and_a_file_named_now_counts_more_than_the_run()
    {
        using var cli = new CliRun();
        Write(cli, ["run", "--kill", "2", "--kill-at", "3s", "--no-restart"]);
        Assert.True((await RerunAsync(cli, "rerun", "latest", "--kill", "0")).Faults.Request.IsEmpty);
        await File.WriteAllTextAsync(Path.Combine(cli.DirectoryPath, "o"), "kill=1", Cancel);
        Assert.Equal(1, (await RerunAsync(cli, "rerun", "latest", "--options", "o")).Faults.Request.Kill);
    }

    [Fact]
    public async Task A_run_of_a_comparison_of_the_first_release_is_made_again_alone()
    {
        using var cli = new CliRun();
        Write(
            cli, ["compare", "--strategies", "raft,ecc", "--value-size", "128,1KiB", "--kill", "1", "--seed", "9"],
            manifest => manifest with
            {
                Strategy = "raft", OfferedRate = 2000, Seed = 10,
                Options = new Dictionary<string, string>
                {
                    ["workload"] = "a", ["duration_ns"] = "10000000000", ["warmup_ns"] = "3000000000",
                },
                WorkloadProperties = new Dictionary<string, string>
                {
                    ["recordcount"] = "300", ["valuesize"] = "128",
                },
            });
        var options = await RerunAsync(cli, "rerun", "latest");
        Assert.Equal(("raft", "a", 128, 300, 1, 10ul), (options.System.Name, options.Data.WorkloadName, options.Data.ValueBytes,
            options.Data.Records, options.Faults.Request.Kill, options.Seed));
        Assert.Equal(10_000_000_000, options.Load.DurationNanos);
    }

    [Fact]
    public async Task What_is_no_longer_as_it_was_is_said_in_one_line()
    {
        using var cli = new CliRun();
        var file = Path.Combine(cli.DirectoryPath, "mine");
        await File.WriteAllTextAsync(file, "recordcount=900\nfieldcount=4", Cancel);
        var run = Write(cli, ["run", "--workload", "mine"], manifest => manifest with
        {
            Options = new Dictionary<string, string>
            {
                ["workload"] = file, ["node_program"] = Path.Combine(cli.DirectoryPath, "gone"),
            },
            WorkloadProperties = new Dictionary<string, string> { ["recordcount"] = "50", ["fieldcount"] = "4" },
        });
        var options = await RerunAsync(cli, "rerun", "latest");
        Assert.Equal("50", options.Data.Properties["recordcount"]);
        var note = options.Spec.Notes[0];
        Wording.Hold(note.Split(';')[0]);
        Assert.Equal(100, (await RerunAsync(cli, "rerun", "latest", "--records", "100")).Data.Records);
        File.Delete(file);
        Assert.Equal(64, await cli.Run("rerun", "latest"));
        Assert.StartsWith(
            $"{run.RunId}: --workload: '{file}' is neither", cli.ErrorLines[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-p minfieldlength=5", "recordcount=5\nfieldlength=10", "fieldlength=20", "fieldlength=20")]
    [InlineData("-p fieldcount=2", "recordcount=5\nfieldcount=4", "fieldcount=2", null)]
    [InlineData("--records=50", "recordcount=900", "recordcount=50", null)]
    [InlineData("--records=50", "fieldcount=4", "recordcount=50", null)]
    public async Task Only_what_the_file_said_counts_as_changed_in_it(
        string said, string now, string then, string? changed)
    {
        using var cli = new CliRun();
        var file = Path.Combine(cli.DirectoryPath, "mine");
        await File.WriteAllTextAsync(file, now, Cancel);
        Write(cli, ["run", "--workload", "mine", .. said.Split(' ')], manifest => manifest with
        {
            Options = new Dictionary<string, string> { ["workload"] = file },
            WorkloadProperties = new Dictionary<string, string> { [then.Split('=')[0]] = then.Split('=')[1] },
        });
        var notes = string.Join('\n', (await RerunAsync(cli, "rerun", "latest")).Spec.Notes);
        Assert.Equal(changed is not null, notes.Contains("has changed", StringComparison.Ordinal));
        Assert.Contains(changed ?? "", notes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_stored_spec_makes_the_same_run_with_description_and_thresholds_as_they_were()
    {
        using var cli = new CliRun();
        var (store, limits) = (Path.Combine(cli.DirectoryPath, "mine.json"), Path.Combine(cli.DirectoryPath, "mine.txt"));
        await File.WriteAllTextAsync(store, """{"like": "etcd", "title": "Before"}""", Cancel);
        await File.WriteAllTextAsync(limits, "read.p99 < 5s\nfailed < 1%", Cancel);
        var first = await RerunAsync(cli, "run", "--system", "mine.json", "--limits", "mine.txt", "--limit",
            "goodput > 5", "--chaos", "mild", "--rate", "1.5k", "--timeout", "1500us", "--label=--x");
        var manifest = RunManifest.Build(first.Plan(), "r", DateTimeOffset.UnixEpoch, "");
        var run = Write(cli, [], _ => manifest with { Argv = ["words are not read"] });
        await File.WriteAllTextAsync(run.In("system.json"), first.System.File?.Text, Cancel);
        Assert.DoesNotContain(await AsItWasAsync(), note => note.StartsWith("differences from", StringComparison.Ordinal));

        await File.WriteAllTextAsync(store, """{"like": "etcd", "title": "After"}""", Cancel);
        await File.WriteAllTextAsync(limits, "read.p99 < 1us", Cancel);
        Wording.Hold((await AsItWasAsync())[0]);

        File.Delete(store);
        File.Delete(limits);
        _ = await AsItWasAsync();
        var looser = await RerunAsync(cli, "rerun", run.FullPath, "--limit", "goodput > 1");
        Assert.Equal(["read.p99 < 5s", "failed < 1%", "goodput > 1"], looser.Thresholds.All.Select(l => l.Text));
        Wording.Hold(looser.Spec.Notes[0]);

        async Task<IReadOnlyList<string>> AsItWasAsync()
        {
            var again = await RerunAsync(cli, "rerun", run.FullPath);
            Assert.Equal(("Before", store, 1500, 1_500_000, "--x", first.Seed), (again.System.Facts.Title,
                again.System.File?.Path, again.RatePerSecond, again.Load.TimeoutNanos, again.Output.Labels[0],
                again.Seed));
            Assert.Equal(first.Thresholds.All, again.Thresholds.All);
            Assert.Equal(first.Faults.Request.Faults, again.Faults.Request.Faults);
            return again.Spec.Notes;
        }
    }

    [Theory]
    [InlineData("night", 700)]
    [InlineData("empty", 300)]
    public async Task The_latest_run_is_sought_in_the_given_results_and_then_in_the_usual_ones(string results, int rate)
    {
        using var cli = new CliRun();
        Write(cli, ["run", "--rate", "700"], root: "night");
        Write(cli, ["run", "--rate", "300"]);

        var options = await RerunAsync(cli, "rerun", "latest", "--results", results);

        Assert.Equal(rate, options.RatePerSecond);
        Assert.Equal(Path.Combine(cli.DirectoryPath, results), options.Output.ResultsRoot);
    }

    [Fact]
    public async Task What_is_no_run_is_refused_in_one_line()
    {
        using var cli = new CliRun();
        Assert.Equal(64, await cli.Run("rerun", "latest"));
        Wording.Hold(Assert.Single(cli.ErrorLines));
        Write(cli, ["run", "--an-option-of-tomorrow"]);
        Assert.Equal(64, await cli.Run("rerun", "latest"));
        Wording.Hold(cli.ErrorLines[1]);
    }

    private static RunDirectory Write(
        CliRun cli, string[] argv, Func<Manifest, Manifest>? change = null, string root = "results/runs")
    {
        var directory = RunDirectory.Create(
            Path.GetFullPath(root, cli.DirectoryPath), DateTimeOffset.UnixEpoch, "ecc", "a", "healthy");
        var manifest = Sample.Manifest(directory.RunId) with
        {
            Argv = argv, Seed = 4711, Options = new Dictionary<string, string>(),
        };
        directory.Write(change?.Invoke(manifest) ?? manifest);
        return directory;
    }

    private static async Task<RunRequest> RerunAsync(CliRun cli, params string[] words)
    {
        var exitCode = await cli.Run(words);
        Assert.True(exitCode == 0, cli.Error);
        return cli.Captured!;
    }
}
