using System.Text.RegularExpressions;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Comparing;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Comparisons;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;
using Testbed.Tests.Unit.Reports;

namespace Testbed.Tests.Unit.Series;

/// <summary>A list of workloads, from the command line to its report. A fake round takes 20 s.</summary>
[Slow]
public sealed class WorkloadListTests : IDisposable
{
    private readonly FakeRuns _runs = new();
    private readonly CliRun _cli = new();
    private Func<RunRequest, CauseKind[]> _causes = _ => [];

    /// <summary>The factor by which slices raise ECC's peak.</summary>
    private double _slicedPeak = 1;

    private string DirectoryPath => Assert.Single(Directory.GetDirectories(_runs.Root, "compare-*"));

    private IReadOnlyList<SweepCsvRow> Rows => CsvRows.Read<SweepCsvRow>(Path.Combine(DirectoryPath, "sweep.csv"));

    public void Dispose()
    {
        _runs.Dispose();
        _cli.Dispose();
    }

    [Fact]
    public async Task Each_workload_gets_the_rounds_of_a_comparison_a_peak_and_an_equal_share_of_the_budget()
    {
        Assert.Equal(0, await CompareAsync("--workload", "a,b", "--kill", "2", "--budget", "12m"));

        Assert.All(_runs.Made.GroupBy(run => run.Data.WorkloadName), runs =>
        {
            Assert.InRange(runs.Count(), 34, 36);
            Assert.Equal(
                ["curve", "kill", "main", "saturation", "search"],
                runs.Select(run => run.Context.Round.Name).Distinct().Order());
            var victims = runs.Where(run => run is { Context.Round.Name: "kill", System.Name: "raft" })
                .Select(run => run.CompileFaults().Faults[1].Target.Word);
            Assert.Equal(["primary", "primary", "replica", "primary"], victims.Take(4));
        });
        Assert.All(_runs.Made.Where(run => run.Context.Round.Name == "saturation"), run =>
            Assert.Equal((false, 256), (run.Load.Shape.IsPaced, run.Load.Clients)));
    }

    [Fact]
    public async Task The_report_opens_with_the_wins_of_each_store_and_its_table_agrees_with_the_CSV()
    {
        await CompareAsync("--workload", "a,d");

        var answer = Regex.Replace(_runs.Output.Split("\n\n")[0], @"\s+", " ");
        Assert.StartsWith("ECC is better in stored bytes (3.0x). Raft is better in ", answer, StringComparison.Ordinal);
        Assert.Contains("median insert latency (2.0x)", answer, StringComparison.Ordinal);
        Assert.InRange(answer.Split(" The load")[0].Split(' ').Length, 1, ComparisonAnswer.MaxWords);
        Assert.Matches(@"(?m)^updates p50 .* 2\.00x .* worse$", _runs.Output);
        Assert.Matches(@"(?m)^inserts p50 .* 2\.00x .* worse$", _runs.Output);
        Assert.DoesNotMatch("(?m)^goodput", _runs.Output);
        Assert.All(Rows.Where(row => row is { Metric: "insert_latency_p50_us", Label: "ECC", FirstValue: "d" }), row =>
            Assert.Equal(("worse", 2.0), (row.Change, Math.Round(row.Ratio!.Value, 2))));
        Assert.Contains(Rows, row => row is { Metric: "saturated_goodput_per_s", Measured: > 0 });
    }

    [Fact]
    public async Task A_verdict_in_the_CSV_follows_from_its_interval_and_is_the_same_in_every_unit()
    {
        await CompareAsync("--workload", "a,d");

        var judged = Rows.Where(row => row.RatioLow is not null).ToList();
        Assert.Contains(judged, row => row.Change == "worse");
        Assert.All(judged.Where(row => row.Change is "better" or "worse"), row =>
            Assert.True(row.RatioLow > 1 || row.RatioHigh < 1));
        Assert.All(judged.Where(row => row.Metric.StartsWith("stored_total", StringComparison.Ordinal))
            .GroupBy(row => row.FirstValue), same =>
            {
                Assert.Equal(2, same.DistinctBy(row => row.Metric).Count());
                Assert.Single(same.Select(row => (row.RatioLow, row.RatioHigh, row.Change)).Distinct());
            });
    }

    [Fact]
    public async Task A_redrawn_report_has_the_same_verdicts_and_cautions()
    {
        _causes = run => run.Context.Round.Name == "saturation" && run.Data.WorkloadName == "d"
            ? [CauseKind.NodeEnded] : [];
        await CompareAsync("--workload", "a,d");
        var rows = Rows;
        var text = File.ReadAllText(Path.Combine(DirectoryPath, "sweep.txt"));

        var again = ComparisonReport.Rewrite(DirectoryPath, painter: null)!;

        Assert.Equal(rows, Rows);
        Assert.Equal(text, again.Text);
    }

    [Theory]
    [InlineData("saturation", ExitCodes.Ok, "the rounds at saturation ended early")]
    [InlineData("search", ExitCodes.Ok, "no peak was found")]
    [InlineData("curve", ExitCodes.Ok, "the rounds through rising rates ended early")]
    [InlineData("main", ExitCodes.Void, "no usable run for Raft, workload a; ECC, workload a")]
    public async Task A_workload_whose_round_fails_is_named_and_the_others_go_on(string kind, int exitCode, string words)
    {
        _causes = run => run.Context.Round.Name == kind && run.Data.WorkloadName == "a" ? [CauseKind.NodeEnded] : [];

        Assert.Equal(exitCode, await CompareAsync("--workload", "a,d"));

        Assert.Contains(words, _runs.Output, StringComparison.Ordinal);
        Assert.Matches("(?m)^inserts p50 ", _runs.Output);
    }

    [Theory]
    [InlineData("main")]
    [InlineData("saturation")]
    public async Task A_wrong_answer_in_any_round_ends_all_workloads(string kind)
    {
        _causes = run => run.Context.Round.Name == kind ? [CauseKind.PromiseBroken] : [];

        Assert.Equal(ExitCodes.Invalid, await CompareAsync("--workload", "a,d"));
        Assert.All(_runs.Made, run => Assert.Equal("a", run.Data.WorkloadName));
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("raft,ecc")]
    public async Task Whole_runs_also_show_the_operations_of_each_workload(string systems)
    {
        await CompareAsync("--systems", systems, "--workload", "a,d", "--repeat", "1");

        Assert.Equal(2 * systems.Split(',').Length, _runs.Made.Count);
        Assert.Matches("(?m)^updates p99 ", _runs.Output);
        Assert.Matches("(?m)^inserts p99 ", _runs.Output);
    }

    [Fact]
    public async Task The_rows_of_the_table_and_all_others_each_share_five_percent_of_false_alarms()
    {
        await CompareAsync("--workload", "a,d");
        var saved = SavedSweep.Read(DirectoryPath)!.Value;

        var pair = new ComparisonModel(saved.Plan, saved.Runs, new ComparisonRules()).Pairs[0];

        // A proven change has passed its share on.
        var families = pair.Outcomes.Where(outcome => !outcome.Metric.IsCounted && !outcome.IsCertain)
            .ToLookup(outcome => RoundMetrics.ChoosesStore(pair.MetricOf(outcome), pair.Baseline[0]));
        Assert.Equal(0.05, families[true].Sum(outcome => 1 / outcome.Needed), 6);
        Assert.Equal(0.05, families[false].Sum(outcome => 1 / outcome.Needed), 6);
    }

    [Theory]
    [InlineData("--repeat=2")]
    [InlineData("--budget=100s")]
    public async Task An_answer_from_too_few_runs_says_so_instead_of_denying_an_advantage(string option)
    {
        await CompareAsync("--workload", "a,d", option);

        Assert.Contains("There were too few runs", _runs.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("No advantage", _runs.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--kill=2")]
    [InlineData("--kill=2 --repeat=1")]
    [InlineData("--kill=0")]
    public async Task Each_workload_has_one_directory_also_when_it_is_redrawn(string options)
    {
        await CompareAsync(["--workload", "a,d", .. options.Split(' ')]);

        ComparisonReport.Rewrite(DirectoryPath, painter: null);

        Assert.Equal("a", Path.GetFileName(Assert.Single(Directory.GetDirectories(DirectoryPath, "a*"))));
    }

    [Fact]
    public async Task A_peak_that_only_slices_reach_is_measured_again_in_whole_runs_and_the_other_rows_keep_theirs()
    {
        _slicedPeak = 2;

        await CompareAsync("--workload", "a,d", "--budget", "20m", "--rate", "2000");

        Assert.Contains("caution: ECC has a goodput of", _runs.Output, StringComparison.Ordinal);
        Assert.All(Rows.Where(row => row is { Metric: "saturated_goodput_per_s", Label: "ECC" }), row =>
            Assert.Equal(1, row.Ratio!.Value, tolerance: 0.05));
        Assert.All(_runs.Made.Where(run => run.Context.Round.IsMain), run => Assert.NotNull(run.Context.Slices));
    }

    [Fact]
    public async Task The_method_gives_the_peak_in_real_time_and_an_unchecked_peak_gets_a_caution()
    {
        await CompareAsync("--workload", "a,d", "--rate", "2000", "--verbose");
        Assert.Matches(@"peak: Raft reached [\d,]+/s in real time and [\d,]+/s in slices; ECC", _runs.Output);
        Assert.DoesNotContain("can hide a backlog", _runs.Output, StringComparison.Ordinal);

        await CompareAsync("--workload", "a,d", "--soak", "0s");
        Assert.Contains("time slices at saturation can hide a backlog", _runs.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_duration_does_not_lengthen_any_round_at_the_peak()
    {
        _slicedPeak = 2;

        await CompareAsync("--workload", "a,d", "--rate", "2000", "--duration", "10m", "--budget", "20m");

        var peaks = _runs.Made.Where(run => run.Context.Round.Load.IsAtPeak).Select(run => run.Load.DurationNanos);
        Assert.Equal([700_000_000, 1_000_000_000, 3_000_000_000], peaks.Distinct().Order());
    }

    [Theory]
    [InlineData("--budget=10m", "rows that name no kill or state come from runs without faults.")]
    [InlineData("--duration=20s", "The other rows include the faults, except peak throughput.")]
    [InlineData("--repeat=1", "The other rows include the faults. ")]
    public async Task The_note_on_the_stall_says_which_rows_had_faults(string option, string words)
    {
        await CompareAsync("--workload", "a,d", "--kill", "2", option);

        Assert.Contains(words, Regex.Replace(_runs.Output, @"\s+", " "), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_running_store_is_not_saturated()
    {
        Assert.Equal(0, await _cli.Run("compare", "--side", "redis://a:1", "--side", "redis://b:1", "--workload", "a,b"));

        Assert.All(_cli.Comparison!.Rounds, plan => Assert.DoesNotContain(
            (plan with { Peaks = [] }).Kinds, kind => kind.Load.IsAtPeak || kind.Load.IsCurve));
    }

    [Theory]
    [InlineData("--workload mine", false)]
    [InlineData("--workload mine,a", false)]
    [InlineData("--workload mine,a --repeat 1", false)]
    [InlineData("--workload mine --repeat 1", true)]
    [InlineData("--workload mine,a -p operationcount=1000", true)]
    public async Task The_count_in_a_file_does_not_shorten_a_series_that_has_lengths_of_its_own(string typed, bool counts)
    {
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "mine"), "recordcount=1000\noperationcount=1000\n");

        Assert.Equal(0, await _cli.Run(["compare", "--systems", "raft,ecc", .. typed.Split(' ')]));

        var run = _cli.Comparison!.Run;
        Assert.Equal(counts ? 1000 : null, run.Load.OperationCount);
        Assert.Equal(!counts, run.Spec.Notes.Any(note => note.Contains("has no effect", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_count_in_a_file_removes_no_round_of_a_gate()
    {
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "mine"), "recordcount=1000\noperationcount=1000\n");
        List<string[]> kinds = [];
        foreach (var workload in (string[])["a", "mine"])
        {
            Assert.Equal(0, await _cli.Run("gate", "--system", "raft", "--baseline", "git:main", "-P", workload));
            kinds.Add([.. _cli.Gate!.RoundsOf(_cli.Gate.Run, _cli.Gate.Run).Kinds.Select(kind => kind.Name)]);
        }

        Assert.Contains("saturation", kinds[0]);
        Assert.Equal(kinds[0], kinds[1]);
    }

    /// <summary>ECC takes twice as long as Raft, and workload d inserts where a updates.</summary>
    private async Task<int> CompareAsync(params string[] words)
    {
        _runs.Shape = (run, number) => new FakeRun(number)
        {
            Seconds = 2, Kills = run.Faults.Request.IsEmpty ? 0 : 1,
            Strategy = run.System.Name, Slowness = run.System.Name == "ecc" ? 2 : 1,
            WriteOperation = run.Data.WorkloadName == "d" ? "insert" : "update",
        };
        _runs.Faults = new FakeRun { Seconds = 2, Kills = 1 }.Build().Faults;
        _runs.Change = summary => summary with
        {
            Operations = _runs.Made[^1] is { System.Name: "ecc", Context: { Round.Load.IsAtPeak: true, Slices: not null } }
                ? [.. summary.Operations
                    .Select(each => each with { GoodputPerSecond = _slicedPeak * each.GoodputPerSecond })]
                : summary.Operations,
            Faults = [.. summary.Faults.Select(kill => kill with { WriteStallNs = 50_000_000 })],
            Slices = _runs.Made[^1].Context.Slices is null ? null : new SliceMetrics(40, 50_000_000, 0),
        };
        words = words.Contains("--systems") ? words : ["--systems", "raft,ecc", .. words];
        Assert.Equal(0, await _cli.Run(["compare", "--results", _runs.Root, .. words]));
        return await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_causes));
    }
}
