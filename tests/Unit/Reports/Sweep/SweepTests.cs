using System.Globalization;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Png;
using Testbed.Reports.Rendering;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class SweepTests : IDisposable
{
    private static readonly int[] Sizes = [128, 1024, 16 * 1024];
    private readonly string directory = Directory.CreateTempSubdirectory("testbed-reports-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void A_sweep_gives_three_pictures_its_tables_one_page_and_a_comparison_of_each_size()
    {
        ComparisonResult result =
            ComparisonReport.Write(Side("raft"), Side("ecc"), directory, false, painter: new PngRenderer());

        Assert.False(result.Refused);
        Assert.Equal(
            ["index.html", "sweep-bytes.png", "sweep-cost.png", "sweep-ratios.png", "sweep.csv", "sweep.md", "sweep.txt", "table.csv"],
            Directory.GetFiles(directory).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal));
        Assert.Equal(["128B", "16KiB", "1KiB"],
            Directory.GetDirectories(directory).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal));
        Assert.All(result.Files, f => Assert.True(new FileInfo(f).Length > 0, f));
        Assert.True(File.Exists(Path.Combine(directory, "1KiB", "compare-ratios.png")));
        string page = File.ReadAllText(Path.Combine(directory, "index.html"));
        Assert.Contains("href=\"16KiB/index.html\"", page, StringComparison.Ordinal);
        Assert.Contains("ECC is better in stored bytes", page, StringComparison.Ordinal);
        Assert.DoesNotContain("NaN", page, StringComparison.Ordinal);
        Assert.DoesNotContain("://", page, StringComparison.Ordinal);
        Assert.All(result.Text.Split('\n'), l => Assert.True(l.Length <= 100, l));
    }

    [Fact]
    public void What_the_design_lets_expect_without_metrics_is_said_where_strategies_are_compared()
    {
        string[] notes = [.. ComparisonNotes.Method(Model(Side("raft"), Side("ecc")))];
        Wording.Hold(notes.Where(note => note.Contains("expected latency", StringComparison.Ordinal)));
        Assert.DoesNotContain(notes, n => n.StartsWith("expected under faults", StringComparison.Ordinal));
        Assert.DoesNotContain(ComparisonNotes.Method(Model(Side("ecc"), Side("ecc"))), n =>
            n.StartsWith("expected", StringComparison.Ordinal));

        PairedRuns killed = new(
            [new FakeRun { Seconds = 6, Strategy = "raft" }.Build()], [new FakeRun { Seconds = 6 }.Build()],
            new ComparisonRules());
        Assert.Contains(ComparisonNotes.Method(ComparisonModel.Of(killed)),
            n => n.EndsWith("ECC has no primary, so it needs no election.", StringComparison.Ordinal));
    }

    [Fact]
    public void Measured_values_stand_beside_what_the_design_predicts_for_their_cluster_and_size()
    {
        ComparisonModel model = Model(Side("raft"), Side("ecc"));
        (ComparedPoint raft, ComparedPoint ecc) = (model[1, 0], model[1, 1]);
        SweepMetric stored = SweepMetrics.StoredTotal;
        Assert.Equal(5.5, raft.Median(stored)!.Value, 9);
        Assert.Equal(Prediction("raft").StoredTotal(1024) / 1024, raft.Predicted(stored)!.Value.Min, 9);
        Assert.Equal((5.5 / raft.Predicted(stored)!.Value.Min) - 1, raft.Deviation(stored)!.Value, 9);
        Assert.Equal(2.2 / 5.5, ecc.Outcome(stored)!.Ratio!.Value, 9);

        // Halfway between the bounds: no deviation.
        Bounds bounds = Prediction("ecc").Put(128).Total * (1 / 128.0);
        Assert.Equal((bounds.Min + bounds.Max) / 2, model[0, 1].Median(SweepMetrics.SentPerPut)!.Value, 3);
        Assert.Equal(0.0, model[0, 1].Deviation(SweepMetrics.SentPerPut)!.Value);

        // 100 MB of stores and 7 MB of log over 20 MB of values; ECC has no log.
        Assert.Equal(5.5 + 0.35, raft.Median(SweepMetrics.StoredAndLog)!.Value, 9);
        Assert.Equal(2.2, ecc.Median(SweepMetrics.StoredAndLog)!.Value, 9);
        Assert.Equal(5.75, raft.Median(SweepMetrics.Heap)!.Value, 9);
        Assert.Equal(7, raft.Median(SweepMetrics.Rss)!.Value, 9);

        // Nothing is predicted for CPU time.
        SweepMetric cpu = model.Find("cpu_us_per_op")!;
        Assert.All(model.Points, point => Assert.True(point.Median(cpu) is not null && point.Predicted(cpu) is null));
    }

    [Fact]
    public void The_mixed_prediction_follows_the_operations_that_were_made()
    {
        ComparisonModel model = Model(Side("raft"), Side("ecc"));
        BytePrediction ecc = Prediction("ecc");
        double puts = model[1, 1].Counted.First().Total.Where(o => o.Operation == "update")
            .Sum(o => o.Ok + o.Unknown);
        double gets = model[1, 1].Counted.First().Total.Where(o => o.Operation == "read")
            .Sum(o => o.Ok + o.Unknown);
        double wanted = ((puts * ecc.Put(1024).Total.Min) + (gets * ecc.Get(1024).Total.Min))
            / (puts + gets) / 1024;
        Assert.Equal(wanted, model[1, 1].Predicted(model.Find("sent_per_op")!)!.Value.Min, 9);
    }

    [Fact]
    public void The_csv_has_a_row_for_every_metric_size_and_run()
    {
        ComparisonModel model = Model([.. Side("raft"), .. Side("raft")], [.. Side("ecc"), .. Side("ecc")]);
        CsvRows.Write(Path.Combine(directory, "sweep.csv"), ComparisonFiles.Rows(model));
        string[] lines = File.ReadAllLines(Path.Combine(directory, "sweep.csv"));
        Assert.Equal(
            "metric,value_bytes,side,strategy,run,measured,predicted_least,predicted_most,deviation,"
            + "label,option_1,value_1,option_2,value_2,repeat,verdict,disturbed,median,ratio,ratio_low,ratio_high,change,client_limited",
            lines[0]);
        Assert.Equal(model.Metrics.Count * Sizes.Length * 4, lines.Length - 1);
        Assert.All(lines, l => Assert.Equal(22, l.Count(c => c == ',')));
        string[] put = lines.First(
            l => l.StartsWith("sent_per_put,1024,candidate,ecc", StringComparison.Ordinal)).Split(',');
        Assert.Equal(Prediction("ecc").Put(1024).Total.Min
            / 1024, double.Parse(put[6], CultureInfo.InvariantCulture), 9);
    }

    [Fact]
    public void Every_metric_draws_predictions_dashed_and_points_as_dots()
    {
        foreach (Chart chart in SweepCharts.All(Model(Side("raft"), Side("ecc"))))
        {
            string svg = SvgRenderer.Render(chart);
            Assert.Equal("div", XElement.Parse(svg).Name.LocalName);
            Assert.DoesNotContain("NaN", svg, StringComparison.Ordinal);
            Assert.DoesNotContain("Infinity", svg, StringComparison.Ordinal);
            Assert.Equal(chart.Name == "sweep-bytes", svg.Contains("stroke-dasharray", StringComparison.Ordinal));
            Assert.All(chart.Panels, p => Assert.True(p.Empty is null, $"{p.Title}: {p.Empty}"));
            Assert.True(chart.Panels.Sum(p => p.Marks.OfType<LineMark>().Count(m => m.DotRadius > 0)) >= 8);
            Assert.True(PngRenderer.Render(chart).Length > 10_000);
        }
    }

    [Fact]
    public void The_sizes_that_the_script_reads_are_those_that_were_measured()
    {
        foreach (Chart chart in SweepCharts.All(Model(Side("raft"), Side("ecc"))))
        {
            JsonNode data = JsonNode.Parse(ChartData.Json(chart)!)!;
            Assert.All(data["xs"]!.AsArray(), places => Assert.Equal(
                Sizes, places!.AsArray().Select(x => (int)Math.Round(Math.Pow(10, (double)x!), 2))));
        }
    }

    [Fact]
    public void What_no_run_measured_has_no_panel()
    {
        RunData[] nothing = [.. Sizes.Select(s => Sized(FakeRun.Nothing(), s))];
        ComparisonModel model = Model(nothing, nothing);
        Assert.DoesNotContain("NaN", PlainWriter.Write(ComparisonDocument.Of(model)), StringComparison.Ordinal);
        foreach (Chart chart in SweepCharts.All(model))
        {
            Assert.DoesNotContain("NaN", SvgRenderer.Render(chart), StringComparison.Ordinal);
            Assert.All(chart.Panels, p => Assert.Contains(p.Marks.OfType<LineMark>(), m => m.Ys.Any(double.IsFinite)));
        }
    }

    [Fact]
    public void Only_the_same_several_sizes_on_both_sides_are_a_sweep()
    {
        Assert.Equal(Sizes.Select(size => (long)size), Model(Side("raft"), Side("ecc")).Plan.Axes[0].Sizes);
        Assert.Null(ComparisonModel.OfSizes(Side("raft")[..1], Side("ecc")[..1]));
        Assert.Null(ComparisonModel.OfSizes(Side("raft"), Side("ecc")[..2]));
        RunData drawn = Side("ecc")[0];
        drawn = drawn with
        {
            Manifest = drawn.Manifest with
            {
                WorkloadProperties = new Dictionary<string, string>
                {
                    ["valuesize"] = "9", ["valuesizedistribution"] = "uniform",
                },
            },
        };
        Assert.Null(ComparisonModel.OfSizes([drawn, Side("raft")[1]], [drawn, Side("ecc")[1]]));
    }

    [Fact]
    public void A_sweep_across_durability_levels_is_refused()
    {
        RunData[] fsync =
            [.. Side("ecc").Select(r => r with { Manifest = r.Manifest with { Durability = "fsync" } })];
        ComparisonResult refused = ComparisonReport.Write(
            Side("raft"), fsync, Path.Combine(directory, "r"), force: false);
        Assert.True(refused.Refused);
        Assert.Contains("durability level", refused.Text, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(directory, "r")));
        Assert.False(ComparisonReport.Write(Side("raft"), fsync, Path.Combine(directory, "f"), force: true).Refused);
    }

    [Theory]
    [InlineData(128, "128 B")]
    [InlineData(1024, "1 KiB")]
    [InlineData(1536, "1.5 KiB")]
    [InlineData(256 * 1024, "256 KiB")]
    [InlineData(1 << 20, "1 MiB")]
    public void Sizes_are_named_as_people_choose_them(long bytes, string text) =>
    Assert.Equal(text, Units.Size(bytes));

    internal static RunData[] Side(string strategy) =>
        [.. Sizes.Select((s, i) => Sized(
            new FakeRun(i + 1) { Seconds = 4, Kills = 0, Strategy = strategy }.Build(), s))];

    /// <summary>
    /// 20 MB of values; what is stored and sent is near the predictions, with round numbers where tests look.
    /// </summary>
    private static RunData Sized(RunData run, int valueBytes)
    {
        bool ecc = run.Manifest.Strategy == "ecc";
        BytePrediction prediction = Prediction(run.Manifest.Strategy);
        long store = ecc ? 44_000_000 : 110_000_000;
        long log = ecc ? 0 : 7_000_000;
        bool measured = run.Summary.Operations.Count > 0;
        return run with
        {
            Manifest = run.Manifest with
            {
                WorkloadProperties = new Dictionary<string, string>
                {
                    ["valuesize"] = valueBytes.ToString(CultureInfo.InvariantCulture),
                },
            },
            Summary = run.Summary with
            {
                Bytes = run.Summary.Bytes
                    with { LogicalBytes = measured ? 20_000_000 : 0, StoredTotalBytes = store },
                Memory = measured
                    ? new MemoryMetrics(
                        store, ecc ? null : log, store + 10_000_000, 5_000_000,
                        store + 60_000_000, 30_000_000)
                    : null,
                Traffic = measured
                    ? [
                        Traffic("load", "put", prediction.Put(valueBytes)),
                        Traffic("final-read", "get", prediction.Get(valueBytes)),
                    ]
                    : null,
            },
        };
    }

    private static TrafficMetrics Traffic(string phase, string operation, SentBounds sent) => new(
        phase, operation, 1000, (long)(500 * (sent.ByClients.Min + sent.ByClients.Max)),
        (long)(500 * (sent.ByNodes.Min + sent.ByNodes.Max)));

    private static BytePrediction Prediction(string strategy) =>
        new() { Redundancy = strategy == "ecc" ? Redundancy.ErasureCoding : Redundancy.Replication, Nodes = 5,
            DataElements = strategy == "ecc" ? 3 : 1 };

    internal static ComparisonModel Model(IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate) =>
        ComparisonModel.OfSizes(baseline, candidate)!;

    /// <summary>Sides alone, each with its runs.</summary>
    internal static string Several(string directory, params RunData[][] sides) => ComparisonReport.Write(
        new ComparisonPlan([.. sides.Select(side => side[0].Manifest.SystemFacts.Title)], []),
        [.. sides.SelectMany((runs, side) => runs.Select((run, round) => new ComparedRun(0, side, round, run, true)))],
        directory, new ComparisonRules())!.Text;
}
