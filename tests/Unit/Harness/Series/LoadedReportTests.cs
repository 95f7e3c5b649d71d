using System.Text.RegularExpressions;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Comparing;
using Testbed.Reports;
using Testbed.Results;
using Testbed.Tests.Unit.Cli;
using Testbed.Tests.Unit.Reports;

namespace Testbed.Tests.Unit.Series;

/// <summary>
/// A comparison under load. Raft's peak is 20,000/s and ECC's 10,000/s, and both manage a quarter more with nodes down.
/// ECC takes twice as long, except under the lightest load.
/// </summary>
[Slow]
public sealed class LoadedReportTests : IDisposable
{
    private const long StageNanos = 400_000_000;

    private static readonly IReadOnlyList<FaultRow> Kill = new FakeRun { Seconds = 2, Kills = 1 }.Build().Faults;

    private readonly FakeRuns _runs = new() { Faults = Kill };
    private readonly CliRun _cli = new();
    private Func<RunRequest, CauseKind[]> _causes = _ => [];

    private string DirectoryPath => Assert.Single(Directory.GetDirectories(_runs.Root, "compare-*"));

    private string Output => Regex.Replace(_runs.Output, @"\s+", " ");

    public void Dispose()
    {
        _runs.Dispose();
        _cli.Dispose();
    }

    [Fact]
    public async Task The_table_and_the_kills_have_half_of_the_slower_peak_and_both_stores_get_the_same_outage()
    {
        await CompareAsync("--workload a,b --kill 2 --budget 12m");

        var loaded = _runs.Made.Where(run => run.Context.Round.Name is "main" or "kill").ToList();
        Assert.All(loaded, run => Assert.Null(run.Context.Slices));
        Assert.All(loaded, run => Assert.InRange(run.Load.Shape.FixedRate!.Value, 4_900, 5_100));
        var kills = loaded.SelectMany(run => run.CompileFaults().Faults);
        Assert.Equal(2_300_000_000, kills.Select(kill => kill.HealAtNanos - kill.AtNanos).Distinct().Single());
        Assert.Matches(@"as a share of the slower store's peak, was (49|50|51) % with workload a \([45],\d00/s\) and", Output);
        Assert.Matches(@"The winner changes with the load: ECC has the lower median read latency with workload a at \d+/s", Output);
        var own = Regex.Replace(File.ReadAllText(Path.Combine(DirectoryPath, "a", "compare.txt")), @"\s+", " ");
        Assert.Matches(@"was (49|50|51) % \([45],\d00/s\)\. The winner changes with the load: ECC", own);
        Assert.Contains("With nodes down, Raft and ECC had a higher goodput, probably", Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--rate 300", 300)]
    [InlineData("--rate 20%", 2_000)]
    [InlineData("--limit read.p99<1s", 2_000)]
    public async Task A_chosen_rate_or_a_threshold_replaces_half_of_the_peak(string option, double rate)
    {
        await CompareAsync("--workload a,b --budget 5m " + option);

        Assert.All(_runs.Made.Where(run => run.Context.Round.IsMain), run =>
            Assert.Equal(rate, run.Load.Shape.FixedRate!.Value, tolerance: 0.05 * rate));
    }

    [Fact]
    public async Task Each_curve_ends_at_its_first_overloaded_rate_and_the_figure_comes_first_also_when_redrawn()
    {
        await CompareAsync("--workload a,b --kill 2 --budget 12m");
        var points = Read<LoadPointRow>("latency-goodput");

        var curves = points.GroupBy(row => (row.Label, row.Workload, row.Operation, row.NodesDown)).ToList();
        Assert.Equal(16, curves.Count);
        Assert.All(curves, curve => Assert.Same(curve.Last(), Assert.Single(curve, row => !row.KeptUp)));
        Assert.Equal(25_000, points.Max(row => row.GoodputPerS));
        var page = File.ReadAllText(Path.Combine(DirectoryPath, "index.html"));
        Assert.InRange(page.IndexOf("a: reads p50", StringComparison.Ordinal), 0, page.IndexOf("how many times better", StringComparison.Ordinal));

        ComparisonReport.Rewrite(DirectoryPath, painter: null);
        Assert.Equal(points, Read<LoadPointRow>("latency-goodput"));
    }

    [Fact]
    public async Task The_files_have_the_three_states_and_a_metric_has_the_same_values_in_all_of_them()
    {
        await CompareAsync("--workload a,b --kill 2 --budget 12m");

        var table = Read<TableCsvRow>("table").Where(row => row.Label == "Raft").DistinctBy(row => row.Metric)
            .ToDictionary(row => row.Metric, row => row.Estimate ?? double.PositiveInfinity);
        Assert.Equal(380 * 2.9, table["before_kills_read_latency_p99_us"], 3);
        Assert.Equal(380 * 2.9 * 1.5, table["nodes_down_read_latency_p99_us"], 3);
        Assert.Equal(380 * 2.9 * 1.9, table["rebuilding_read_latency_p99_us"], 3);
        Assert.Equal(0.8, table["nodes_down_stored_total_per_logical"] / table["before_kills_stored_total_per_logical"], 6);
        var ofSweep = Read<SweepCsvRow>("sweep").ToDictionary(row => (row.Metric, row.Run), row => row.Measured);
        Assert.All(Read<ComparisonRow>(Path.Combine("a", "compare")), row =>
            Assert.Equal(ofSweep[(row.Metric, row.BaselineRun)], row.Baseline));
    }

    [Fact]
    public async Task A_store_without_a_primary_has_one_stall_from_all_rounds()
    {
        await CompareAsync("--workload a,b --kill 2 --budget 12m");

        var samples = Read<SweepCsvRow>("sweep")
            .Where(row => row is { Metric: "leader_stall_us" or "follower_stall_us", Label: "ECC", FirstValue: "a" })
            .ToList();
        var shown = Read<TableCsvRow>("table")
            .Where(row => row is { Metric: "leader_stall_us" or "follower_stall_us", Label: "ECC", Workload: "a" })
            .ToList();
        var pooled = Math.Exp(samples.Average(row => Math.Log(row.Measured!.Value)));
        Assert.Distinct(samples.Select(row => row.Measured));
        Assert.Equal(2, shown.Count);
        Assert.All(shown, row => Assert.Equal(pooled, row.Estimate!.Value, 3));
    }

    [Fact]
    public async Task The_interval_in_the_table_is_symmetric_and_a_figure_can_be_drawn_from_its_file()
    {
        await CompareAsync("--workload a,b --budget 12m");

        var judged = Read<TableCsvRow>("table").Where(row => row.RatioLow is not null).ToList();
        Assert.Contains(judged, row => row.RatioLow < row.RatioHigh);
        Assert.All(judged, row => Assert.Equal(row.Ratio!.Value, Math.Sqrt(row.RatioLow * row.RatioHigh ?? 0), 6));
        var dots = Read<ChartPointRow>("workload-a-costs").Where(row => row is { Panel: "Memory of all nodes", Series: "ECC" });
        Assert.Equal(370e6, dots.Select(row => row.X).Distinct().Single());
    }

    [Theory]
    [InlineData("--workload a --budget 3m")]
    [InlineData("--workload a --vary rate=1000,9000")]
    public async Task A_store_that_cannot_keep_up_with_a_chosen_rate_is_named_and_compared(string options)
    {
        _causes = run => run is { System.Name: "ecc", Load.Shape.FixedRate: 9_000 } ? [CauseKind.LoadShed] : [];

        var exitCode = await CompareAsync(options.Contains("--vary", StringComparison.Ordinal) ? options : options + " --rate 9000");

        Assert.Equal(ExitCodes.Void, exitCode);
        Assert.Matches(@"ECC did not keep up with 9,000/s in (\d) of \1 runs?, and answered as little as 50 %\. For a load", Output);
        Assert.Contains(Read<TableCsvRow>("table"), row => row is { Label: "ECC", Metric: "not_ok_share", Estimate: 0.5 });
    }

    [Fact]
    public async Task A_comparison_without_a_usable_pair_says_which_run_failed_and_where_it_is()
    {
        _causes = run => run.System.Name == "ecc" ? [CauseKind.NodeEnded] : [];

        await CompareAsync("--workload a");

        Assert.Matches(@"^nothing to compare: the run of ECC at 2,000/s is VOID: NodeEnded .*-ecc-b-", Output);
    }

    [Fact]
    public async Task A_sweep_of_sizes_with_one_run_each_names_where_the_winner_changes()
    {
        await CompareAsync("--workload a --value-size 1K,4K,16K,128K --records 300 --rate max");

        Assert.Contains(
            "crossover in goodput: ECC, value-size 4 KiB is worse than Raft, but better at 16 KiB; --repeat 4 would confirm it.",
            Output, StringComparison.Ordinal);
    }

    private static double PeakOf(RunRequest run) =>
        run.System.Name == "raft" ? 20_000 : run.Data.Workload.MaxValueBytes > 8_000 ? 30_000 : 10_000;

    /// <summary>Places the stages so that the kill falls into the pause between the passes.</summary>
    private static IEnumerable<StageRow> StagesOf(RunRequest run)
    {
        var stages = run.Load.Shape.Stages!;
        var pause = run.Faults.Request.IsEmpty ? stages.Count : stages.Count / 2;
        foreach (var (i, stage) in stages.Index())
        {
            var start = Kill[0].AppliedNs!.Value + ((i - pause) * StageNanos) - (StageNanos / 2);
            var goodput = Math.Min(stage.Peak, PeakOf(run) * (i > pause ? 1.25 : 1));
            var micros = run.System.Name == "raft" ? 400 : i == 0 ? 200 : 800;
            yield return new StageRow(
                i + 1, 0, start, start + StageNanos, stage.Peak, stage.Peak, stage.Peak, goodput, 100, 0, 0, 0,
                micros, micros, micros, micros, goodput < stage.Peak ? StageLimits.Store : StageLimits.None,
                ReadsP50Us: micros, ReadsP99Us: 3 * micros, WritesP50Us: 2 * micros, WritesP99Us: 6 * micros);
        }
    }

    /// <summary>The kill hits n1, which leads if the round asks for the primary.</summary>
    private string RoleOf(NodeRow row)
    {
        var run = _runs.Made[^1];
        var leader = run.CompileFaults().Faults.Any(kill => kill.Target.Word == "primary") ? "n1" : "n2";
        return run.System.Name == "ecc" || row.State == NodeRow.Down ? "" : row.Node == leader ? "leader" : "replica";
    }

    private IReadOnlyList<T> Read<T>(string name) => CsvRows.Read<T>(Path.Combine(DirectoryPath, name + ".csv"));

    private async Task<int> CompareAsync(string options)
    {
        _runs.Shape = (run, number) => new FakeRun(number)
        {
            Seconds = 2, Kills = run.Faults.Request.IsEmpty ? 0 : 1, Strategy = run.System.Name,
            Slowness = run.System.Name == "ecc" ? 2 : 1, Rate = run.Load.Shape.FixedRate ?? PeakOf(run),
        };

        // The table of states counts the bytes in use, as the main table does, and not those that are allocated.
        _runs.Samples = run =>
        [
            .. run.Nodes.Select(row => row with
            {
                Role = RoleOf(row), StoreUsedBytes = row.StoreTotalBytes, StoreTotalBytes = 2 * row.StoreTotalBytes,
            }),
        ];
        _runs.Change = summary => summary with
        {
            Stages = _runs.Made[^1].Context.Round.Load.IsCurve ? [.. StagesOf(_runs.Made[^1])] : null,
            Slices = _runs.Made[^1].Context.Slices is null ? null : new SliceMetrics(40, 50_000_000, 0),
            Faults = [.. summary.Faults.Select(kill => kill with { WriteStallNs = _runs.Made.Count * 1_000_000L })],
            Operations = summary.WasOnlyOverloaded()
                ? [.. summary.Operations.Select(each => each with { Shed = each.Ok })] : summary.Operations,
        };
        Assert.Equal(0, await _cli.Run(["compare", "--results", _runs.Root, "--systems", "raft,ecc", .. options.Split(' ')]));
        return await CompareExecutor.ExecuteAsync(_cli.Comparison!, _runs.Host(_causes));
    }
}
