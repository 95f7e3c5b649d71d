using System.Xml.Linq;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Png;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class NodesDownFigureTests
{
    private static readonly SweepAxis Kills = new("kill", ["0", "1"]);
    private static readonly SweepAxis Workloads = new("workload", ["a", "b"]);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_point_covers_the_time_with_nodes_down_whichever_option_varies_first(int killAxis)
    {
        ComparisonPlan plan = new(["Raft"], killAxis == 0 ? [Kills, Workloads] : [Workloads, Kills]);
        ComparisonModel model = new(plan, Runs(plan, killAxis, repeat: 3), new ComparisonRules());

        FigureRow point = NodesDownFigure.Of(model)!.Rows
            .Single(row => row is { Metric: "read_latency_p50_us", Value: "a", NodesDown: "1" });

        // The runs have 570, 1,140 and 2,280 us while degraded. Student's t is 4.303 for three values.
        Assert.Equal(1140, point.Mean!.Value, 0.01);
        Assert.Equal(1140 * Math.Pow(2, 4.303 / Math.Sqrt(3)), point.High!.Value, 2.0);
    }

    [Fact]
    public void The_figure_is_written_as_png_svg_and_csv_and_labels_stay_text()
    {
        using ScratchDirectory directory = new();
        ComparisonPlan plan = new(["<a>&"], [Kills]);

        ComparisonReport.Write(
            plan, Runs(plan, 0, repeat: 1), directory.FullPath, new ComparisonRules(), new PngRenderer());

        Assert.Contains("<a>&", XElement.Load(directory.In("sweep-figure.svg")).Value, StringComparison.Ordinal);
        Assert.True(File.Exists(directory.In("sweep-figure.png")));
        Assert.Equal(8, CsvRows.Read<FigureRow>(directory.In("sweep-figure.csv")).Count(row => row.Low is null));
    }

    private static ComparedRun[] Runs(ComparisonPlan plan, int killAxis, int repeat) =>
    [
        .. from cell in Enumerable.Range(0, plan.Width * plan.Facets)
           from round in Enumerable.Range(0, repeat)
           let kills = plan.ValueOf(cell, killAxis) == "0" ? 0 : 1
           let run = new FakeRun { Seconds = 6, Kills = kills, Slowness = 1 << round }.Build()
           select new ComparedRun(cell, 0, round, run, Counts: true),
    ];
}
