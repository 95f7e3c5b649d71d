using System.Text.RegularExpressions;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Comparing;
using Testbed.Judging;
using Testbed.Reports;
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
                [RoundKind.Main, RoundKind.Trial, RoundKind.Kill, RoundKind.Saturation, RoundKind.Soak],
                runs.Select(run => run.Context.Round).Distinct().Order());
            var victims = runs.Where(run => run is { Context.Round: RoundKind.Kill, System.Name: "raft" })
                .Select(run => run.CompileFaults().Faults[1].Target.Word);
            Assert.Equal(["primary", "primary", "replica", "primary", "replica"], victims.Take(5));
        });
        Assert.All(_runs.Made.Where(run => run.Context.Round == RoundKind.Saturation), run =>
            Assert.Equal((false, 256), (run.Load.Shape.IsPaced, run.Load.Clients)));
    }

    [Fact]
    public async Task The_report_opens_with_the_wins_of_each_store_and_its_table_agrees_with_the_CSV()
    {
        await CompareAsync("--workload", "a,d");

        var answer = Regex.Replace(_runs.Output.Split("\n\n")[0], @"\s+", " ");
        Assert.StartsWith("ECC is better in stored bytes (3.0x). Raft is better in ", answer, StringComparison.Ordinal);
        Assert.Contains("median insert latency (2.0x)", answer, StringComparison.Ordinal);
        Assert.InRange(answer.Split(' ').Length, 1, OverviewAnswer.MaxWords);
        Assert.Matches(@"(?m)^updates p50 .* 2\.00x worse$", _runs.Output);
        Assert.Matches(@"(?m)^inserts p50 .* 2\.00x worse$", _runs.Output);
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
        _causes = run => run.Context.Round == RoundKind.Saturation && run.Data.WorkloadName == "d"
            ? [CauseKind.NodeEnded] : [];
        await CompareAsync("--workload", "a,d");
        var rows = Rows;
        var text = File.ReadAllText(Path.Combine(DirectoryPath, "sweep.txt"));

        var again = SweepReport.Rewrite(DirectoryPath, painter: null)!;

        Assert.Equal(rows, Rows);
        Assert.Equal(text, again.Text);
    }

    [Theory]
    [InlineData(RoundKind.Saturation, ExitCodes.Ok, "the rounds at saturation ended early")]
    [InlineData(RoundKind.Trial, ExitCodes.Void, "Workload a has no usable runs")]
    [InlineData(RoundKind.Main, ExitCodes.Void, "Workload a has no usable runs")]
    public async Task A_workload_whose_round_fails_is_named_and_the_others_go_on(RoundKind kind, int exitCode, string words)
    {
        _causes = run => run.Context.Round == kind && run.Data.WorkloadName == "a" ? [CauseKind.NodeEnded] : [];

        Assert.Equal(exitCode, await CompareAsync("--workload", "a,d"));

        Assert.Contains(words, _runs.Output, StringComparison.Ordinal);
        Assert.Matches("(?m)^inserts p50 ", _runs.Output);
    }

    [Theory]
    [InlineData(RoundKind.Main)]
    [InlineData(RoundKind.Saturation)]
    public async Task A_wrong_answer_in_any_round_ends_all_workloads(RoundKind kind)
    {
        _causes = run => run.Context.Round == kind ? [CauseKind.PromiseBroken] : [];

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

        var pair = new SweepModel(saved.Plan, saved.Runs, new ComparisonRules()).Pairs[0];

        var families = pair.Outcomes.Where(outcome => !outcome.Metric.IsCounted)
            .ToLookup(outcome => OverviewRow.Of(pair.MetricOf(outcome), pair) is not null);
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
    [InlineData("--kill=2", "a-raft-ecc")]
    [InlineData("--kill=2 --repeat=1", "a-raft-ecc")]
    [InlineData("--kill=0", "a")]
    public async Task Each_comparison_keeps_its_released_directory_also_when_it_is_redrawn(string options, string name)
    {
        await CompareAsync(["--workload", "a,d", .. options.Split(' ')]);

        SweepReport.Rewrite(DirectoryPath, painter: null);

        Assert.Equal(name, Path.GetFileName(Assert.Single(Directory.GetDirectories(DirectoryPath, "a*"))));
    }

    [Fact]
    public async Task A_running_store_is_not_saturated()
    {
        Assert.Equal(0, await _cli.Run("compare", "--side", "redis://a:1", "--side", "redis://b:1", "--workload", "a,b"));

        Assert.All(_cli.Comparison!.Rounds, plan => Assert.DoesNotContain(RoundKind.Saturation, plan.Kinds));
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
        List<RoundKind[]> kinds = [];
        foreach (var workload in (string[])["a", "mine"])
        {
            Assert.Equal(0, await _cli.Run("gate", "--system", "raft", "--baseline", "git:main", "-P", workload));
            kinds.Add([.. _cli.Gate!.RoundsOf(_cli.Gate.Run, _cli.Gate.Run).Kinds]);
        }

        Assert.Contains(RoundKind.Saturation, kinds[0]);
        Assert.Equal(kinds[0], kinds[1]);
    }

    /// <summary>ECC takes twice as long as Raft, and workload d inserts where a updates.</summary>
    private async Task<int> CompareAsync(params string[] words)
    {
        _runs.Shape = (run, number) => new FakeRun(number)
        {
            Seconds = 2, Kills = 0, Strategy = run.System.Name, Slowness = run.System.Name == "ecc" ? 2 : 1,
            WriteOperation = run.Data.WorkloadName == "d" ? "insert" : "update",
        };
        _runs.Change = summary => summary with
        {
            Slices = _runs.Made[^1].Context.Slices is null ? null : new SliceMetrics(40, 50_000_000, 0),
        };
        words = words.Contains("--systems") ? words : ["--systems", "raft,ecc", .. words];
        Assert.Equal(0, await _cli.Run(["compare", "--results", _runs.Root, .. words]));
        return await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_causes));
    }
}
