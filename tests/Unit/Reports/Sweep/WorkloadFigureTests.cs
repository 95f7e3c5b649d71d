using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Png;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class WorkloadFigureTests
{
    private static readonly ComparisonPlan Plan = new(["Raft", "ECC"], [new("workload", ["a", "../<b>"])]);

    [Theory]
    [InlineData(false, false, "Raft lost 2 replicas")]
    [InlineData(true, true, "Raft lost its primary and 1 replica")]
    [InlineData(true, false, "Raft lost 2 nodes (a primary in 1 of 2 runs, with workload a)")]
    public void The_text_and_the_first_chart_name_the_kills_and_whom_they_hit(bool inFirst, bool inSecond, string words)
    {
        ComparisonModel model = Model(1, (cell, side, _) => Killed(side, hitsPrimary: cell == 0 ? inFirst : inSecond));

        string text = PlainWriter.Write(ComparisonDocument.Of(model), width: 1000);

        Assert.Contains($"kills: {words}, ECC lost 2 nodes", text, StringComparison.Ordinal);
        Assert.Contains(words, Charts(model).First().Subtitle, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_charts_of_disturbed_runs_say_so()
    {
        DisturbanceMetrics busy = new(2, 1, 0, [new(8_000_000_000, 9_000_000_000, 1, 0)]);
        ComparisonModel model = Model(1, (cell, side, _) =>
        {
            RunData run = Killed(side, hitsPrimary: false);
            return cell == 0 ? run : run with { Summary = run.Summary with { Disturbance = busy } };
        });

        Assert.All(Charts(model), chart => Assert.Equal(
            !chart.Name.StartsWith("workload-a-", StringComparison.Ordinal),
            chart.Subtitle.Contains("disturbed", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_chart_counts_only_the_runs_that_have_its_metrics()
    {
        ComparisonModel model = Model(3, (cell, side, round) =>
        {
            RunData run = Killed(side, hitsPrimary: false);
            return cell + round > 0 ? run : run with { Summary = run.Summary with { Operations = [] } };
        });
        ComparisonPlan byNodes = Plan with { Axes = [new("nodes", ["5", "7"])] };

        Chart chart = SweepCharts.All(new(byNodes, [.. model.AllRuns], new ComparisonRules())).Single(each => each.Name == "sweep-cost");

        Assert.EndsWith("range of 2 to 3 runs", chart.Subtitle, StringComparison.Ordinal);
    }

    [Fact]
    public void The_sides_differ_in_shape_and_not_only_in_colour()
    {
        ComparisonModel model = Model(1, (_, side, _) => Killed(side, hitsPrimary: false));

        Assert.All(CellFigures.Of(model).Where(chart => !chart.Name.EndsWith("timeline", StringComparison.Ordinal)), chart =>
            Assert.Equal(2, chart.Panels[0].Marks.OfType<LineMark>()
                .Where(line => line.DotRadius > 0).DistinctBy(line => line.Symbol).Count()));
    }

    [Fact]
    public void A_percentile_curve_is_the_mean_of_its_runs_and_its_band_their_range()
    {
        // The server never has a queue, so each run has one latency: 2 or 8 ms.
        RunData[] runs = [.. ((int[])[2, 8]).Select(millis => VirtualRuns.OfQueue(millis, 1, "--rate=50", "--duration=4s"))];
        ComparisonModel model = Model(2, (_, _, round) => runs[round]);

        Panel reads = Charts(model).Single(chart => chart.Name == "workload-a-percentiles").Panels[0];

        BandMark band = reads.Marks.OfType<BandMark>().First();
        Assert.All(band.Lows, log => Assert.InRange(Math.Pow(10, log), 1_950, 2_100));
        Assert.All(band.Highs, log => Assert.InRange(Math.Pow(10, log), 7_900, 8_200));
        Assert.All(reads.Marks.OfType<LineMark>().SelectMany(line => line.Ys),
            log => Assert.InRange(Math.Pow(10, log), 3_900, 4_200));

        // About 190 reads say nothing about the slowest thousandth.
        Assert.InRange(band.Xs[^1], 2, 2.31);
    }

    [Fact]
    public void Costs_show_each_run_and_the_value_of_the_table()
    {
        ComparisonModel model = Model(3, (_, side, round) =>
        {
            RunData run = Killed(side, hitsPrimary: false);
            ByteMetrics bytes = run.Summary.Bytes with { SentPerOperation = 1000 << round };
            return run with { Summary = run.Summary with { Bytes = bytes } };
        });

        Panel sent = Charts(model).Single(chart => chart.Name == "workload-a-costs").Panels
            .Single(panel => panel.Title == "Bytes sent per operation");

        Assert.Equal("Raft: 2.00 kB", sent.Marks.OfType<TextMark>().First().Text);
        Assert.Equal([1000, 2000, 4000], sent.Marks.OfType<LineMark>().First().Xs);
    }

    [Fact]
    public void A_sweep_writes_the_figures_of_each_workload_and_their_points_into_its_own_directory()
    {
        using ScratchDirectory directory = new();
        ComparisonModel model = Model(1, (_, side, _) => Killed(side, hitsPrimary: true));
        ComparedRun[] runs = [.. model.AllRuns.Where(run => run.Cell == 1)];

        ComparisonReport.Write(Plan, runs, directory.FullPath, new ComparisonRules(), new PngRenderer());

        Assert.Equal(
            ["workload-_.__b_-costs.csv", "workload-_.__b_-costs.png", "workload-_.__b_-timeline.csv", "workload-_.__b_-timeline.png"],
            Directory.GetFiles(directory.FullPath, "workload-*").Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    private static IEnumerable<Chart> Charts(ComparisonModel model) =>
        ComparisonDocument.Of(model).Blocks.OfType<ChartBlock>().Select(block => block.Chart);

    /// <summary>The primary of the first side is n2, and the second side has none.</summary>
    private static RunData Killed(int side, bool hitsPrimary)
    {
        RunData run = new FakeRun { Seconds = 6, Strategy = side == 0 ? "raft" : "ecc" }.Build();
        return run with
        {
            Nodes = side == 0 ? run.Nodes : [],
            Faults = [run.Faults[0], hitsPrimary ? run.Faults[1] with { Node = "n2" } : run.Faults[1]],
        };
    }

    /// <param name="run">Makes the run of a cell, a side and a round.</param>
    private static ComparisonModel Model(int repeat, Func<int, int, int, RunData> run)
    {
        ComparedRun[] runs =
        [
            .. from cell in Enumerable.Range(0, 2)
               from side in Enumerable.Range(0, 2)
               from round in Enumerable.Range(0, repeat)
               select new ComparedRun(cell, side, round, run(cell, side, round), Counts: true),
        ];
        return new ComparisonModel(Plan, runs, new ComparisonRules());
    }
}
