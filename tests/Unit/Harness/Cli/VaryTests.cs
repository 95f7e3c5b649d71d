using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Harness.Series;
using Testbed.Harness.Series.Comparing;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Reports;

namespace Testbed.Tests.Unit.Cli;

/// <summary><c>compare --vary</c> and <c>--side</c>, from the command line to the report, with runs made up.</summary>
public sealed class VaryTests : IDisposable
{
    private static readonly string[] Grid = ["--strategies", "raft,ecc", "--vary", "rate=100,200", "--repeat", "3"];

    private readonly CliRun _cli = new();
    private readonly List<RunRequest> _made = [];
    private readonly View _view = new();

    private string Results => Path.Combine(_cli.DirectoryPath, "results", "runs");

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData("--systems mongodb --vary client.write_concern=1,majority")]
    [InlineData("--systems mongodb --vary write_concern=1,majority")]
    [InlineData("--nodes mongodb://a/db?w=2 --vary write-concern=1,majority")]
    [InlineData("--cluster attach -p mongodb.url=mongodb://a/db --vary write_concern=1,majority")]
    public async Task A_client_setting_varies_on_started_and_on_running_stores(string typed)
    {
        var options = await OptionsAsync(typed.Split(' '));

        Assert.Equal(["1", "majority"], options.Cells.Select(cell => cell.Single().Store.ClientSettings["write_concern"]));
        Assert.Equal("write_concern majority", options.Plan!.NameOf(1, 0));
    }

    [Theory]
    [InlineData("--side", "redis://:hunter2@a:1", "--side", "postgres://me:hunter2@b/db")]
    [InlineData("--side", "redis nodes=redis://:hunter2@a:1", "--side", "redis://b:1 password=hunter2")]
    [InlineData("--side", "redis://a:1 p.redis.password=hunter2", "--side", "redis://b:1 client-setting=password=hunter2")]
    [InlineData("--vary", "nodes=redis://:hunter2@a:1;postgres://me@b/db?password=hunter2")]
    public async Task A_password_reaches_the_client_but_no_label(params string[] words)
    {
        var options = await OptionsAsync(words);

        Assert.All(options.Cells.SelectMany(cell => cell), run => Assert.Equal("hunter2", run.Store.ClientSettings["password"]));
        string[] labels = [.. options.Plan!.Sides, .. options.Plan.Axes.SelectMany(axis => axis.Values)];
        Assert.DoesNotContain("hunter2", string.Concat(labels), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("password=hunter2,hunter3", "cannot vary")]
    [InlineData("durability=os,fsync", "cannot change the durability")]
    [InlineData("write_concern=1,majority", "has no setting")]
    public async Task A_variation_that_cannot_apply_to_a_running_store_is_refused(string variation, string reason)
    {
        Assert.Equal(ExitCodes.Usage, await _cli.Run("compare", "--nodes", "redis://a:1", "--vary", variation));
        Assert.Contains(reason, _cli.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", _cli.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_side_runs_in_every_cell_with_the_options_that_are_its_own()
    {
        var options = await OptionsAsync(
            "--side", "raft kill-role=leader", "--side", "ecc code=5,1", "--side", "ecc as=coded",
            "--vary", "kill=0,2", "--vary", "durability=memory,fsync", "--rate", "50");

        Assert.Equal(["Raft kill-role=leader", "ECC (5,1)", "coded"], options.Plan!.Sides);
        Assert.Equal(
            [
                "--rate 50 --kill 0 --durability memory --system raft",
                "--rate 50 --kill-role leader --kill 2 --durability memory --system raft",
                "--rate 50 --kill 0 --durability fsync --system raft",
                "--rate 50 --kill-role leader --kill 2 --durability fsync --system raft",
            ],
            options.Cells.Select(cell => cell[0].Spec.OfRun.ToString()));
        Assert.All(options.Cells, cell => Assert.Equal([1, 3], cell.Skip(1).Select(run => run.Store.DataElements)));
    }

    [Fact]
    public async Task Values_may_hold_commas_several_faults_properties_or_nothing()
    {
        var codes = await OptionsAsync("--strategies", "raft,ecc", "--vary", "code=5,1;7,4");
        Assert.Equal(["raft (5 nodes)", "ecc (5,1)", "raft (7 nodes)", "ecc (7,4)"],
            codes.Cells.SelectMany(cell => cell).Select(run => run.Store.Name));

        var faults = await OptionsAsync(
            "--vary", "fault=none;partition:n0,n1@1s for 2s;kill:n1@1s fault=pause:n2@2s as=both");
        Assert.Equal(["", "partition:n0,n1@1s for 2s", "kill:n1@1s + pause:n2@2s"],
            faults.Cells.Select(cell => string.Join(" + ", cell[0].Faults.Request.Faults)));
        Assert.Equal(["none", "partition:n0,n1@1s for 2s", "both"], faults.Plan!.Axes[0].Values);

        var properties = await OptionsAsync(
            "--vary", "p.requestdistribution=uniform,latest", "-p", "zeropadding=9",
            "-p", "requestdistribution=zipfian");
        Assert.Equal([("uniform", "9"), ("latest", "9")], properties.Cells.Select(
            cell => (cell[0].Data.Properties["requestdistribution"], cell[0].Data.Properties["zeropadding"])));
    }

    [Fact]
    public async Task Sizes_get_the_defaults_of_a_sweep_unless_a_value_says_otherwise()
    {
        var options = await OptionsAsync("--strategies", "raft,ecc", "--vary", "value-size=256KiB rate=7,128");

        Assert.Equal([128L, 256L << 10], options.Plan!.Axes[0].Sizes);
        Assert.Equal([(300_000L, 2000.0), (1024L, 7.0)],
            options.Cells.Select(c => (c[0].Data.Records!.Value, c[0].RatePerSecond!.Value)));
    }

    [Theory]
    [InlineData("--systems raft,ecc --workload a,b --kill 2", 2, null, 12)]
    [InlineData("--systems raft,ecc,raft --workload a,b --budget 1m", 3, null, 12)]
    [InlineData("--systems raft,ecc --vary workload=a,b --kill 2", 2, 1, 30)]
    [InlineData("--systems raft,ecc --workload a,b --kill 1 --repeat 5 --duration 6s", 2, 5, 6)]
    [InlineData("--systems raft --workload a,b --kill 1", 1, 3, 12)]
    [InlineData("--systems raft,ecc --workload a,b --vary kill=0,1", 2, 3, 12)]
    public async Task A_list_of_workloads_runs_in_rounds_unless_whole_runs_are_asked_for_or_needed(
        string typed, int sides, int? repeat, int seconds)
    {
        var options = await OptionsAsync(typed.Split(' '));

        Assert.Equal((sides, repeat), (options.Plan!.Sides.Count, options.Rounds.Count > 0 ? null : options.Repeat));
        Assert.Equal(seconds * 1_000_000_000L, options.Run.Load.DurationNanos);
    }

    [Fact]
    public async Task A_workload_file_may_have_a_comma_in_its_name()
    {
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "a,b"), "recordcount=5\n");

        Assert.Empty((await OptionsAsync("--systems", "raft,ecc", "--workload", "a,b")).Plan!.Axes);
    }

    [Fact]
    public async Task A_rule_with_a_list_of_workloads_is_refused_by_the_options_that_were_typed()
    {
        var exitCode = await _cli.Run("compare", "--systems=raft,ecc", "--workload=a,b", "--fail-on=goodput<-5%");

        Assert.Equal(ExitCodes.Usage, exitCode);
        Assert.Equal("--fail-on needs a single --workload", Assert.Single(_cli.ErrorLines));
    }

    [Theory]
    [InlineData("a,a", "distinct")]
    [InlineData("a,", "distinct")]
    [InlineData("a,z", "'z' is neither")]
    public async Task A_wrong_list_of_workloads_is_one_line(string list, string reason)
    {
        Assert.Equal(ExitCodes.Usage, await _cli.Run("compare", "--systems", "raft,ecc", "--workload", list));
        Assert.Contains(reason, Assert.Single(_cli.ErrorLines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--systems raft,ecc --vary rate=100,200 --vary workload=a,b --repeat 2")]
    [InlineData("--vary system=raft,ecc")]
    public async Task A_finished_sweep_is_reported_again_from_its_files(string typed)
    {
        await CompareAsync(typed.Split(' '), number => number == 3 ? ExitCodes.Void : ExitCodes.Ok);
        var directory = Assert.Single(Directory.GetDirectories(Results, "compare-*"));
        var rows = Rows();

        var again = ComparisonReport.Rewrite(directory, painter: null)!;

        Assert.Equal(rows, Rows());
        Assert.Equal(_view.Text.Split(' ')[..8], again.Text.Split(' ')[..8]);
    }

    [Fact]
    public async Task Random_faults_follow_the_seed_of_their_round()
    {
        var run = (await OptionsAsync("--vary", "chaos=none,rough")).RunOf(1, 0, 99);
        Assert.Equal(0, await _cli.Run("run", "--chaos", "rough", "--seed", "99"));
        Assert.Equal(_cli.Captured!.CompileFaults().ToJson(), run.CompileFaults().ToJson());
    }

    [Fact]
    public async Task What_cannot_vary_so_is_one_line()
    {
        string[][] mistakes =
        [
            ["--vary", "rate"], ["--vary", "rat=1,2"], ["--vary", "zeropadding=1,2"], ["--vary", "rate=1"],
            ["--vary", "rate=1000,1k"], ["--vary", "rate=1;"], ["--vary", "code=5,3"], ["--vary", "quiet=on,off"],
            ["--vary", "rate=1 rate=2;3"], ["--vary", "rate=1,2", "--rate", "3"],
            ["--vary", "rate=1,2", "--vary", "rate=3,4"], ["--vary", "rate=1,2", "--side", "raft rate=3"],
            ["--vary", "rate=1,2", "--vary", "kill=0,1", "--value-size", "1,2"], ["--vary", "kill=1,3"],
            ["--vary", "code=5,1;5,3", "--strategies", "raft"], ["--vary", "nodes=3,5", "--side", "ecc code=5,1"],
            ["--vary", "cluster=process,attach"], ["--vary", "rate=1,2", "--fail-on", "goodput<-5%"],
            ["--side", "raft"], ["--side", "raft code=5,1", "--side", "ecc"], ["a", "b", "--vary", "rate=1,2"],
        ];
        foreach (var words in mistakes)
        {
            Assert.Equal(ExitCodes.Usage, await _cli.Run(["compare", .. words]));
        }

        await Verify(string.Join('\n', mistakes.Zip(_cli.ErrorLines, (w, line) => $"{string.Join(' ', w)}\n  {line}")));
        Assert.Equal(mistakes.Length, _cli.ErrorLines.Length);
    }

    [Fact]
    public async Task A_void_run_is_told_and_left_out_and_the_others_go_on()
    {
        Assert.Equal(ExitCodes.Void, await CompareAsync(Grid, number => number == 2 ? ExitCodes.Void : ExitCodes.Ok));

        Assert.Equal(12, _made.Count);
        var rows = Rows().FindAll(row => row is { Metric: "read_latency_p50_us", Label: "ECC", FirstValue: "100" });
        Assert.Equal([("VOID", false), ("VALID", true), ("VALID", true)],
            rows.Select(r => (r.Verdict, r.Measured > 0)));
        Assert.All(rows, row => Assert.Equal(0.5, row.Ratio!.Value, 0.01));
        Assert.StartsWith("NOT ALL RUNS ARE GOOD", _view.Text, StringComparison.Ordinal);
        Assert.Matches(@"(?m)^12 runs; [\s\S]*^100 +3 VALID +1 VOID, 2 VALID$", _view.Text);
    }

    [Fact]
    public async Task Where_the_better_side_changes_is_said()
    {
        Assert.Equal(ExitCodes.Ok, await CompareAsync([.. Grid[..^1], "4"]));
        Wording.HoldLine(_view.Text, "crossover in reads p50");
    }

    [Fact]
    public async Task Wrong_answers_end_all_runs()
    {
        Assert.Equal(ExitCodes.Invalid, await CompareAsync(Grid, n => n == 3 ? ExitCodes.Invalid : ExitCodes.Ok));
        Assert.Equal(3, _made.Count);
        Assert.StartsWith("A RUN IS INVALID", _view.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_interrupted_comparison_goes_on_with_its_seeds_and_a_finished_one_begins_anew()
    {
        Assert.Equal(ExitCodes.Interrupted, await InterruptedAsync(Grid));
        Assert.Equal(ExitCodes.Ok, await CompareAsync(Grid, seed: 5));

        Assert.Equal(13, _made.Count);
        Assert.Equal(_made[4].Output.Arguments, _made[5].Output.Arguments);
        Assert.Equal([.. Enumerable.Repeat(4711ul, 9), .. Enumerable.Repeat(4712ul, 4)], _made.Select(run => run.Seed));
        Assert.Equal(12, Rows().Where(row => row.Verdict == "VALID").DistinctBy(row => row.Run).Count());

        Assert.Equal(ExitCodes.Ok, await CompareAsync(Grid));
        Assert.Equal(25, _made.Count);
        Assert.Empty(Directory.GetFiles(Results, CompareProgress.FileName, SearchOption.AllDirectories));
    }

    [Slow]
    [Theory]
    [InlineData("option")]
    [InlineData("node")]
    [InlineData("node.dll")]
    [InlineData("workload")]
    public async Task Runs_of_other_options_or_builds_are_not_taken_up(string changed)
    {
        string In(string name) => Path.Combine(_cli.DirectoryPath, name);
        Array.ForEach(["node", "node.dll", "workload"], name => File.WriteAllText(In(name), "recordcount=5\n"));
        string[] words = [.. Grid, "--node-program", In("node"), "--workload", In("workload"), "--duration", "1s"];
        await InterruptedAsync(words);

        File.WriteAllText(In(changed), "recordcount=6\n");
        File.SetLastWriteTimeUtc(In(changed), DateTime.UnixEpoch);
        await CompareAsync(changed == "option" ? [.. words, "--clients", "3"] : words);

        Assert.Equal(5 + 12, _made.Count);
        var reason = changed switch
        {
            "option" => "the default --clients, and this command has --clients=3",
            "workload" => "recordcount=5, and this command has recordcount=6",
            _ => "its builds",
        };
        Assert.Single(_view.Notes, note => note.Contains(reason, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(2, "no usable run for Raft, rate 200; ECC, rate 200")]
    [InlineData(6, "only 1 of 2 runs for Raft, rate 100; ECC, rate 100")]
    public async Task The_cells_that_a_sweep_did_not_fill_are_named(int finished, string caution)
    {
        await CompareAsync(Grid, number => number > finished ? ExitCodes.Interrupted : ExitCodes.Ok);

        Assert.Contains(caution, _view.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_option_that_cannot_shape_a_result_does_not_prevent_resuming()
    {
        await InterruptedAsync(Grid);
        await CompareAsync([.. Grid, "--label", "again", "--clients", "64"]);

        Assert.Equal(13, _made.Count);
    }

    [Theory]
    [InlineData("p.zipfianconstant=0.5,1.2", "requestdistribution=zipf-exact")]
    [InlineData("p.table=a,b", "no effect")]
    [InlineData("p.threadcount=1,8", "--clients")]
    [InlineData("p.target=100,200", "--rate")]
    [InlineData("p.hotspotdatafraction=0.1,0.3", "requestdistribution=hotspot")]
    [InlineData("p.maxscanlength=10,20", "no scans")]
    [InlineData("p.dataintegrity=true,false", "true and false")]
    [InlineData("clients=8,64,none", "64 and none")]
    [InlineData("workload=a,workloada", "a and workloada")]
    [InlineData("label=x,y", "x and y")]
    public async Task Values_that_give_the_same_setup_are_refused_before_any_run(string variation, string why)
    {
        Assert.Equal(ExitCodes.Usage, await _cli.Run("compare", "--vary", "rate=1,2", "--vary", variation));

        Assert.Contains("give the same setup", Assert.Single(_cli.ErrorLines), StringComparison.Ordinal);
        Assert.Contains(why, _cli.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--vary seed=1,2")]
    [InlineData("-p requestdistribution=zipf-exact --vary p.zipfianconstant=0.5,1.2")]
    [InlineData("--systems raft,ecc --vary reads=index,lease")]
    [InlineData("--systems raft --vary node-program=old,new --force")]
    [InlineData("--vary nodes=redis://a:1,redis://b:1")]
    [InlineData("--vary p.requestdistribution=zipfian,hotspot --vary p.hotspotdatafraction=0.1,0.3")]
    public async Task Values_may_differ_only_in_their_subject_or_for_some_of_the_runs(string typed)
    {
        Array.ForEach(["old", "new"], name => File.WriteAllText(Path.Combine(_cli.DirectoryPath, name), ""));

        Assert.NotEmpty((await OptionsAsync(typed.Split(' '))).Cells);
    }

    [Theory]
    [InlineData("nothing", 2)]
    [InlineData("variable", 6)]
    [InlineData("file", 6)]
    public async Task Runs_are_not_taken_up_once_a_variable_of_the_description_or_the_file_it_names_has_changed(
        string changed, int furtherRuns)
    {
        const string variable = "VARY_TESTS_POLICY";
        var settings = Path.Combine(_cli.DirectoryPath, "always.conf");
        File.WriteAllText(settings, "");
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "mine.json"), """
            { "promises": "nothing", "client": "resp",
              "start": { "program": "dotnet", "arguments": ["{here}/{env:VARY_TESTS_POLICY}.conf"] } }
            """);
        string[] words = ["--systems", "mine.json", "--vary", "rate=100,200", "--repeat", "3"];
        Environment.SetEnvironmentVariable(variable, "always");
        Assert.Equal(ExitCodes.Interrupted, await InterruptedAsync(words));

        Environment.SetEnvironmentVariable(variable, changed == "variable" ? "never" : "always");
        if (changed == "file")
        {
            File.SetLastWriteTimeUtc(settings, DateTime.UnixEpoch);
        }

        await CompareAsync(words);

        Assert.Equal(5 + furtherRuns, _made.Count);
    }

    private Task<int> InterruptedAsync(string[] words) =>
        CompareAsync(words, number => number == 5 ? ExitCodes.Interrupted : ExitCodes.Ok);

    private List<SweepCsvRow> Rows() => [.. CsvRows.Read<SweepCsvRow>(
        Path.Combine(Assert.Single(Directory.GetDirectories(Results, "compare-*")), "sweep.csv"))];

    private async Task<CompareOptions> OptionsAsync(params string[] words)
    {
        Assert.Equal((0, ""), (await _cli.Run(["compare", .. words]), _cli.Error));
        return _cli.Comparison!;
    }

    /// <param name="exitCode">Of the run with a number, from 1.</param>
    /// <param name="seed">What is drawn where none is given.</param>
    private Task<int> CompareAsync(string[] words, Func<int, int>? exitCode = null, ulong seed = 4711) =>
        Testbed.Harness.Cli.CliHost.RunAsync(_cli.Context(["compare", .. words]) with
        {
            DrawSeed = () => seed,
            Compare = (options, _, cancel) => CompareExecutor.ExecuteAsync(options, new SeriesHost(_view, cancel)
            {
                MakeRun = (run, _, _) =>
                {
                    _made.Add(run);
                    return Task.FromResult(Finished(run, exitCode?.Invoke(_made.Count) ?? ExitCodes.Ok));
                },
            }),
        }, TestContext.Current.CancellationToken);

    /// <summary>ECC takes half of Raft's time at 100 operations a second, and twice at others.</summary>
    private FinishedRun Finished(RunRequest options, int exitCode)
    {
        var run = new FakeRun(_made.Count)
        {
            Seconds = 2, Kills = 0, Strategy = options.System.Name,
            Slowness = options.System.Name == "raft" ? 1 : options.RatePerSecond == 100 ? 0.5 : 2,
            Verdict = exitCode switch
            {
                ExitCodes.Ok => VerdictKind.Valid, ExitCodes.Invalid => VerdictKind.Invalid, _ => VerdictKind.Void,
            },
        }.Build();
        var directory = RunDirectory.Create(
            Results, DateTimeOffset.UnixEpoch, options.System.Name, "b", "none");
        directory.Write(run.Manifest with
        {
            RunId = directory.RunId, Seed = options.Seed, Setup = ResolvedSetup.Of(options),
        });
        directory.Write(run.Summary with { ExitCode = exitCode });
        run = RunData.Load(directory.FullPath);
        return new FinishedRun(directory.FullPath, run.Summary, "", "", run);
    }

    private sealed class View : IRunView
    {
        public string Text { get; private set; } = "";

        public List<string> Notes { get; } = [];

        public void Done(string summary, string? path, string? line = null) => Text = summary;

        public void Phase(string name)
        {
        }

        public void Status(LiveStatus status)
        {
        }

        public void FaultEvent(double seconds, string text)
        {
        }

        public void Note(string text) => Notes.Add(text);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
