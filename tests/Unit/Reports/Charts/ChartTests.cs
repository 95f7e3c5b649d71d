using System.Xml.Linq;
using SkiaSharp;
using Testbed.Evaluation;
using Testbed.Harness.Runs.Measurements;
using Testbed.Operations;
using Testbed.Reports.Charts;
using Testbed.Reports.Png;
using Testbed.Reports.Rendering;
using Testbed.Reports.Runs;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

public class ChartTests
{
    public static TheoryData<string> Shapes =>
        ["two kills", "read only", "write only", "nothing", "not healed", "fault budget"];

    [Theory]
    [MemberData(nameof(Shapes))]
    public void Every_metric_of_every_shape_of_run_draws_as_svg_without_nonsense(string shape)
    {
        foreach (Chart chart in RunDocument.Charts(new RunAnalysis(Run(shape))))
        {
            string svg = SvgRenderer.Render(chart);

            XElement root = XElement.Parse(svg);
            Assert.Equal("div", root.Name.LocalName);
            Assert.DoesNotContain("NaN", svg, StringComparison.Ordinal);
            Assert.DoesNotContain("Infinity", svg, StringComparison.Ordinal);
            Assert.DoesNotContain("\u221e", svg, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("two kills")]
    [InlineData("nothing")]
    [InlineData("fault budget")]
    public void Every_panel_of_a_png_has_its_title_and_something_drawn(string shape)
    {
        foreach (Chart chart in RunDocument.Charts(new RunAnalysis(Run(shape))))
        {
            using SKBitmap bitmap = SKBitmap.Decode(PngRenderer.Render(chart));

            Assert.Equal(Chart.Width * PngRenderer.Scale, bitmap.Width);
            foreach (PlacedPanel placed in ChartLayout.Of(chart).Panels)
            {
                Assert.True(Marked(bitmap, placed.Header) > 50,
                    $"{chart.Name}: header of {placed.Panel.Title}");
                Assert.True(Marked(bitmap, placed.Data) > 200, $"{chart.Name}: {placed.Panel.Title}");
            }
        }
    }

    [Fact]
    public void An_absent_kind_of_operation_is_said_and_not_drawn()
    {
        Chart spectrum = LatencySpectrumChart.Build(new RunAnalysis(Run("read only")));

        Wording.Hold(spectrum.Panels[1].Empty);
        Wording.Hold(TimelineChart.Build(new RunAnalysis(Run("nothing"))).Title);
    }

    [Fact]
    public void The_title_of_the_timeline_is_its_finding()
    {
        Chart quiet = TimelineChart.Build(new RunAnalysis(new FakeRun().Build()));
        Chart gap = TimelineChart.Build(new RunAnalysis(new FakeRun { Gap = true }.Build()));

        Wording.Hold(quiet.Title);
        Assert.EndsWith(", writes 800 ms", gap.Title, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kill")]
    [InlineData("slow-link")]
    public void Nodes_are_called_down_only_where_a_fault_took_them_away(string kind)
    {
        RunData run = new FakeRun().Build();
        run = run with { Faults = [.. run.Faults.Select(fault => fault with { Kind = kind })] };

        Wording.Hold(TimelineChart.Build(new RunAnalysis(run)).Title);
        Assert.EndsWith(
            " in degraded", LatencySpectrumChart.Build(new RunAnalysis(run)).Title, StringComparison.Ordinal);
    }

    [Fact]
    public void Rates_are_drawn_from_rare_samples_too()
    {
        RunData run = new FakeRun().Build();
        long apart = (long)(SamplePace.Rare + SamplePace.Frequent).TotalNanoseconds;
        RunData rare = run with { Nodes = [.. run.Nodes.DistinctBy(row => (row.Node, row.TNs / apart))] };
        Assert.Equal(Drawn(run), Drawn(rare));

        static IEnumerable<string> Drawn(RunData data) => ResourcesChart.Build(new RunAnalysis(data)).Panels
            .Where(panel => panel.Empty is null).Select(panel => panel.Title);
    }

    [Fact]
    public void Every_panel_over_time_shades_the_faults_and_the_first_two_name_them()
    {
        RunAnalysis findings = new(new FakeRun { Kills = 2 }.Build());
        foreach (Chart chart in (Chart[])[TimelineChart.Build(findings), ResourcesChart.Build(findings)])
        {
            Panel[] panels = [.. chart.Panels.Where(p => p.Empty is null)];
            Assert.InRange(panels.Length, 3, 10);
            Assert.All(panels, p => Assert.Contains(p.Marks, mark => mark is BoxMark { Tone: Tone.Vermilion }));
            Assert.All(["kill n1", "kill n3"], name => Assert.Equal(panels[..2], panels.Where(
                p => p.Marks.OfType<TextMark>().Any(t => t.Text.Contains(name, StringComparison.Ordinal)))));
        }
    }

    [Fact]
    public void The_fault_budget_stands_below_the_faults_where_it_is_known()
    {
        Panel panel = TimelineChart.Build(new RunAnalysis(Run("fault budget"))).Panels[2];

        Wording.Hold(panel.Title);
        LineMark[] lines = [.. panel.Marks.OfType<LineMark>().Where(line => line.Name is not null)];
        Wording.Hold(lines.Select(line => line.Name));
        Assert.Equal([-1.0, 0.0, 1.0, 2.0], lines.SelectMany(line => line.Ys).Distinct().Order());
        Assert.All(lines.SelectMany(line => line.Ys), y => Assert.InRange(y, panel.Y.Min, panel.Y.Max));
        Assert.All(lines, line => Assert.All(
            Enumerable.Range(1, line.Xs.Count - 1),
            i => Assert.True(line.Xs[i] == line.Xs[i - 1] || line.Ys[i] == line.Ys[i - 1], "a slope")));
    }

    [Fact]
    public void Many_faults_share_names_that_do_not_run_into_each_other()
    {
        RunData run = new FakeRun { Kills = 1 }.Build();
        FaultRow[] faults = [.. Enumerable.Range(0, 60).Select(i => run.Faults[0] with
        {
            Id = i, AppliedNs = run.Faults[0].AppliedNs + (i * 200_000_000L), HealedNs = null,
        })];
        Panel panel = TimelineChart.Build(new RunAnalysis(run with { Faults = faults })).Panels[0];
        TextMark[] names = [.. panel.Marks.OfType<TextMark>().OrderBy(t => t.X)];
        Assert.InRange(names.Length, 2, 12);
        Assert.Contains(names, n => n.Text.EndsWith(" more", StringComparison.Ordinal));
        double pixels = (panel.X.Max - panel.X.Min) / 980;
        Assert.All(names.Where(n => n.Anchor == Anchor.Left).Zip(names.Skip(1)), pair =>
            Assert.True(pair.Second.X - pair.First.X > pair.First.Text.Length * 5 * pixels));
    }

    [Fact]
    public void A_node_that_did_not_answer_in_time_takes_nothing_from_the_sum_of_all()
    {
        RunData run = new FakeRun { Kills = 0 }.Build();
        long[] times = [.. run.Nodes.Where(r => r.Node == "n2").Select(r => r.TNs)];
        List<NodeRow> rows = [.. run.Nodes.Select(r => r.Node == "n2" && r.TNs == times[60]
            ? r with { StorePayloadBytes = null, NetworkTxBytes = null }
            : r)];

        Chart chart = ResourcesChart.Build(new RunAnalysis(run with { Nodes = rows }));

        LineMark all = chart.Panels.Single(
            p => p.Title == "Stored values").Marks.OfType<LineMark>().First();
        Assert.All(all.Ys, y => Assert.Equal(18, y, 6));
        all = chart.Panels.Single(p => p.Title == "Network sent").Marks.OfType<LineMark>().First();
        Assert.All(all.Ys, y => Assert.InRange(y, 5, 6));
    }

    [Fact]
    public void The_mean_of_goodput_does_not_reach_across_an_outage()
    {
        RunAnalysis findings = new(new FakeRun { Gap = true, WriteShare = 0.5 }.Build());

        double[] mean = TimelineChart.GoodputMean(findings.Writes, findings);

        int first = Array.FindIndex(findings.Writes.Seconds, s => s >= 10 - 1e-9);
        Assert.Equal(0, mean[first]);
        Assert.Equal(0, mean[first + 7]);
        Assert.InRange(mean[first - 1], 95, 100);
        Assert.InRange(mean[first + 8], 95, 100);
    }

    [Fact]
    public void Goodput_stays_at_zero_until_waiting_operations_are_answered()
    {
        const long ms = 1_000_000;
        using RecordedRun recorded = new();
        recorded.Recorder.SetPhase("steady", 0);
        var worker = recorded.Recorder.CreateWorker();
        for (long due = 5; due < 800; due += 10)
        {
            long latency = due is > 200 and < 600 ? 699 - due : 8;
            worker.Record(RecordedRun.Operation(OperationType.Read, Outcome.Ok, due * ms, latency * ms));
        }

        recorded.Recorder.Finish(800 * ms);
        recorded.DirectoryPath.Write(FakeRun.Nothing().Manifest);
        RunAnalysis run = new(RunData.Load(recorded.DirectoryPath.FullPath));

        Assert.Equal([100, 100, 0, 0, 0, 0, 500, 100], GoodputScale.For(run).Values(run.Reads));
    }

    [Fact]
    public void The_sentence_on_unavailable_nodes_names_the_fault_among_several()
    {
        RunData run = new FakeRun().Build();
        FaultRow brief = run.Faults[0] with { HealedNs = run.Faults[0].AppliedNs + 100_000_000 };
        RunAnalysis findings = new(run with { Faults = [brief, run.Faults[1] with { Kind = "partition" }] });

        Assert.StartsWith(
            "while 1 node was away (partition n3, the 10.0 s until healing began)", FaultSentences.Costs(findings).First(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_spectrum_ends_where_its_samples_end()
    {
        RunAnalysis findings = new(new FakeRun().Build());

        (double[] xs, double[] ys) = LatencySpectrumChart.Curve(
            [.. findings.Run.Latencies.Where(l =>
                l is { Phase: "fault", Operation: "update", Kind: "latency" })]);

        Assert.Equal(xs.Length, ys.Length);
        Assert.Equal(Math.Log10(150), xs[^1], 6);
        Assert.Equal(xs.Order(), xs);
    }

    [Fact]
    public void Thinning_keeps_every_extreme()
    {
        double[] xs = [.. Enumerable.Range(0, 10_000).Select(i => (double)i)];
        double[] ys = new double[10_000];
        ys[5_431] = 99;
        ys[777] = -7;
        ys[9_000] = double.NaN;

        (IReadOnlyList<double> keptXs, IReadOnlyList<double> keptYs) = Decimation.MinMax(xs, ys, 200);

        Assert.InRange(keptXs.Count, 100, 310);
        Assert.Contains(99, keptYs);
        Assert.Contains(-7, keptYs);
        Assert.Contains(double.NaN, keptYs);
        Assert.Equal(keptXs.Order(), keptXs);
    }

    [Theory]
    [InlineData(1, 1.5)]
    [InlineData(100, 1_000)]
    [InlineData(80, 900_000)]
    [InlineData(0.001, 1e9)]
    public void Log_axes_always_have_labels_a_reader_can_tell_apart(double low, double high)
    {
        Axis axis = AxisScales.Log("latency", [low, high, 0, double.NaN], Units.LatencyTick);

        Assert.InRange(axis.Ticks.Count, 2, 12);
        Assert.Equal(axis.Ticks.Count, axis.Ticks.Select(t => t.Label).Distinct().Count());
        Assert.All(axis.Ticks, t => Assert.InRange(t.Position, axis.Min - 1e-6, axis.Max + 1e-6));
    }

    private static RunData Run(string shape) => shape switch
    {
        "read only" => new FakeRun { HasWrites = false, Kills = 0 }.Build(),
        "write only" => new FakeRun { HasReads = false, WriteOperation = "insert" }.Build(),
        "nothing" => FakeRun.Nothing(),
        "not healed" => NotHealed(),
        "fault budget" => WithBudget(),
        _ => new FakeRun().Build(),
    };

    private static RunData NotHealed()
    {
        RunData run = new FakeRun().Build();
        return run with { Faults = [.. run.Faults.Select(f => f with { HealedNs = null })] };
    }

    private static RunData WithBudget()
    {
        RunData run = new FakeRun().Build();
        IEnumerable<long> times = run.Nodes.Select(row => row.TNs).Distinct();
        return run with { Budget = [.. times.Select((t, i) => new BudgetRow(t, 1 - (i % 3), 2))] };
    }

    /// <summary>Pixels that are not white.</summary>
    private static int Marked(SKBitmap bitmap, Rect area)
    {
        int count = 0;
        for (int y = (int)(area.Top * PngRenderer.Scale); y < (int)(area.Bottom * PngRenderer.Scale); y++)
        {
            for (int x = (int)(area.Left * PngRenderer.Scale); x < (int)(
                area.Right * PngRenderer.Scale); x++)
            {
                count += bitmap.GetPixel(x, y) == SKColors.White ? 0 : 1;
            }
        }

        return count;
    }
}
