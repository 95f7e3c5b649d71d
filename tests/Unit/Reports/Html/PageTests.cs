using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Charts;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Png;
using Testbed.Reports.Rendering;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class PageTests : IDisposable
{
    private const string Attack = "<script>alert('x')</script>";
    private readonly string directory = Directory.CreateTempSubdirectory("testbed-reports-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void A_run_gives_four_pictures_and_one_page()
    {
        IReadOnlyList<string> files =
            RunReport.Write(new FakeRun { Seconds = 12 }.Build(), directory, new PngRenderer());

        Assert.Equal(
            ["bytes.png", "index.html", "latency-spectrum.png", "resources.png", "timeline.png"],
            files.Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal));
        Assert.All(files, f => Assert.True(new FileInfo(f).Length > 1000));
    }

    [Fact]
    public void The_page_needs_nothing_from_outside_and_shows_the_verdict_first()
    {
        string page = Page(new FakeRun().Build());

        Assert.DoesNotContain("://", page, StringComparison.Ordinal);
        Assert.DoesNotContain("src=", page, StringComparison.Ordinal);
        Assert.Contains("prefers-color-scheme:dark", page, StringComparison.Ordinal);
        Assert.True(page.IndexOf("<b>VALID</b>", StringComparison.Ordinal) < page.IndexOf(
            "<svg", StringComparison.Ordinal));
        Wording.HoldLine(page, "page cache");
    }

    [Theory]
    [InlineData(5, "good\"><b>VALID</b>")]
    [InlineData(547, "open\"><b>VALID</b>")]
    public void The_banner_is_green_only_if_nearly_all_operations_succeeded(int failed, string banner)
    {
        RunData run = new FakeRun { Seconds = 3, Kills = 0 }.Build();
        OperationSummary[] counts =
            [.. run.Summary.Operations.Select(o => o with { Ok = 1000 - failed, Failed = failed })];

        string page = Page(run with { Summary = run.Summary with { Operations = counts } });

        Assert.Contains("class=\"verdict " + banner, page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_run_with_many_nodes_faults_and_failures_stays_small()
    {
        RunData run = new FakeRun { Seconds = 1200, Gap = true, Rate = 200 }.Build();
        List<WindowRow> failing = [.. run.Windows.Select(w => w with { Outcome = "failed" })];
        FaultRow[] faults = [.. Enumerable.Range(1, 500).Select(i => run.Faults[0] with { Id = i })];
        run = run with { Windows = [.. run.Windows, .. failing], Faults = faults };

        Assert.InRange(Encoding.UTF8.GetByteCount(Page(run)), 50_000, 300_000);
    }

    [Fact]
    public void The_page_of_an_hour_is_small_and_keeps_a_spike_of_one_window()
    {
        RunData run = new FakeRun { Seconds = 3600, Gap = true, Rate = 200 }.Build();
        WindowRow slow = run.Windows.First(w => w is { TNs: > 2_345_600_000_000, Operation: "read", Outcome: "ok" });

        string page = Page(run with { Windows = [.. run.Windows, slow with { LatencyP99Us = 876_543 }] });

        Assert.InRange(Encoding.UTF8.GetByteCount(page), 50_000, 5_000_000);
        Assert.Contains(",876543,", page, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_from_outside_becomes_markup()
    {
        RunData run = new FakeRun { Kills = 1 }.Build();
        run = run with
        {
            Manifest = run.Manifest with
            {
                Workload = Attack, Argv = [Attack], Commit = Attack,
                Machine = new Dictionary<string, string> { [Attack] = Attack },
                Options = new Dictionary<string, string> { [Attack] = Attack }, FaultPlan = Attack,
            },
            Summary = run.Summary with
            {
                VerdictReason = Attack, Notes = [Attack],
                    Check = run.Summary.Check with { Counterexample = Attack },
                Nodes = [run.Summary.Nodes[0] with { Node = Attack, State = Attack }],
            },
            Faults = [run.Faults[0] with { Node = Attack, Evidence = Attack, HealEvidence = Attack }],
            Nodes = [.. run.Nodes.Select(n => n with { Node = Attack })],
        };

        string page = Page(run);
        string comparison = HtmlWriter.Write(PairReport.Whole(Model([run], [run])));

        Assert.DoesNotContain("<script>alert", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<script>alert", comparison, StringComparison.Ordinal);
        Assert.DoesNotContain("alert('x')", page, StringComparison.Ordinal);
        Assert.Contains("&lt;script&gt;", page, StringComparison.Ordinal);
    }

    [Fact]
    public void No_script_may_run_but_the_one_that_the_page_names()
    {
        string page = Page(new FakeRun { Seconds = 3 }.Build());
        string script = page[(page.LastIndexOf("<script>", StringComparison.Ordinal) + "<script>".Length)..
            page.LastIndexOf("</script>", StringComparison.Ordinal)];
        string hash = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(script)));
        Assert.Contains($"default-src 'none';style-src 'unsafe-inline';script-src 'sha256-{hash}';", page,
            StringComparison.Ordinal);
    }

    [Fact]
    public void What_the_script_reads_are_the_numbers_that_are_drawn()
    {
        RunAnalysis findings = new(new FakeRun { Seconds = 20, Gap = true }.Build());
        JsonNode data = JsonNode.Parse(ChartData.Json(TimelineChart.Build(findings))!)!;
        JsonNode goodput = data["panels"]![3]!;
        JsonNode windows = goodput["series"]![0]!;
        Assert.Equal(
            findings.Writes.Good.Zip(findings.Writes.All, (good, all) => Math.Round(100.0 * good / all)),
            windows["v"]!.AsArray().Select(v => Math.Round((double?)v ?? double.NaN)));
        JsonNode places = data["xs"]![(int)windows["x"]!]!;
        Assert.Equal((-4.9, 0.1, 250), ((double)places["from"]!, (double)places["by"]!, (int)places["count"]!));
        JsonArray failed = data["panels"]![4]!["series"]![0]!["v"]!.AsArray();
        Assert.Equal(findings.Writes.Failed.Sum(), failed.Sum(v => (long)v!));
    }

    [Fact]
    public void Only_charts_over_time_sizes_or_percentiles_can_be_looked_into()
    {
        RunData run = WithWholeSpectra(new FakeRun { Seconds = 3 }.Build());
        PairedRuns model = Model([run], [run]);
        Assert.Equal(["compare-timeline", "compare-latency"],
            PairReport.Charts(model).Where(f => ChartData.Json(f) is not null).Select(f => f.Name));
    }

    [Fact]
    public void The_page_of_an_interrupted_run_does_not_say_that_nothing_is_stored()
    {
        RunData run = FakeRun.Nothing();
        Assert.Contains("nothing is stored", Page(run), StringComparison.Ordinal);
        run = run with { Summary = run.Summary with { Complete = false } };
        Wording.HoldLine(Page(run), "not measured:");
        Assert.Contains("stored    not measured", SummaryForms.Render(run), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("b", "workload b")]
    [InlineData("workloadb", "workload b")]
    [InlineData("workload-x", "workload-x")]
    public void A_title_says_a_thing_once(string name, string title)
    {
        RunData run = new FakeRun { Seconds = 3 }.Build();
        string page = Page(run with { Manifest = run.Manifest with { Workload = name } });
        Assert.Contains($"<h1>ECC (5,3), {title}</h1>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("</b><p class=\"muted\">ECC", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("windows.csv")]
    [InlineData("latency.csv")]
    [InlineData("nodes.csv")]
    public void The_dry_run_of_a_comparison_finds_a_damaged_table(string file)
    {
        RunData data = new FakeRun { Seconds = 6 }.Build();
        RunDirectory run = RunDirectory.Create(directory, DateTimeOffset.UnixEpoch, "ecc", "b", "none");
        run.Write(data.Manifest);
        run.Write(data.Summary);
        File.WriteAllText(Path.Combine(run.FullPath, file), "other,columns\n1,2\n");

        ResultsException damage = Assert.Throws<ResultsException>(
            () => ComparisonReport.Refusal([run.FullPath], [run.FullPath], force: false));

        Assert.Contains(file, damage.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Runs_of_different_durability_or_build_are_refused_unless_forced()
    {
        RunData os = new FakeRun { Seconds = 6 }.Build();
        RunData fsync = new FakeRun { Seconds = 6, Durability = "fsync" }.Build();
        RunData aot = os with { Manifest = os.Manifest with { NodeBuild = "aot" } };

        ComparisonResult refused =
            ComparisonReport.Write([os], [fsync], Path.Combine(directory, "a"), force: false);
        ComparisonResult build =
            ComparisonReport.Write([os], [aot], Path.Combine(directory, "b"), force: false);
        ComparisonResult forced =
            ComparisonReport.Write([os], [fsync], Path.Combine(directory, "c"), force: true);

        Assert.True(refused.Refused);
        Wording.Hold(refused.Text);
        Assert.False(Directory.Exists(Path.Combine(directory, "a")));
        Wording.HoldLine(build.Text, "build differs");
        Assert.False(forced.Refused);
        Wording.HoldLine(forced.Text, "FORCED although");
    }

    [Fact]
    public void Runs_whose_code_had_another_kernel_are_compared_with_a_caution()
    {
        RunData fast = WithKernel("ecc", "gfni512");
        RunData slow = WithKernel("ecc", "portable");
        const string caution = "the codec kernel differs: gfni512 / portable";

        Assert.Contains(caution, PlainWriter.Write(PairReport.Whole(Model([fast], [slow]))),
        StringComparison.Ordinal);
        Assert.DoesNotContain(
            "kernel", PlainWriter.Write(PairReport.Whole(Model([WithKernel("raft", null)], [slow]))),
            StringComparison.Ordinal);
        Assert.Contains("<td>portable</td>", Page(slow), StringComparison.Ordinal);

        static RunData WithKernel(string strategy, string? kernel)
        {
            RunData run = new FakeRun { Seconds = 6, Strategy = strategy }.Build();
            return run with { Manifest = run.Manifest with { CodecKernel = kernel } };
        }
    }

    [Fact]
    public void A_comparison_gives_five_pictures_their_points_its_tables_and_one_page()
    {
        RunData raft = WithWholeSpectra(new FakeRun(5) { Seconds = 6, Strategy = "raft" }.Build());
        RunData ecc = WithWholeSpectra(new FakeRun(6) { Seconds = 6, Slowness = 1.2 }.Build());

        ComparisonResult result =
            ComparisonReport.Write([raft], [ecc], directory, false, painter: new PngRenderer());

        Assert.Equal(
            ["compare-bytes.png", "compare-costs.csv", "compare-costs.png", "compare-latency.csv", "compare-latency.png",
                "compare-ratios.png", "compare-timeline.csv", "compare-timeline.png", "compare.csv", "compare.md",
                "compare.txt", "index.html", "table.csv"],
            result.Files.Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal));
        Wording.HoldLine(result.Text, "too few runs");
        Wording.HoldLine(result.Text, "a verdict on timings needs");
        Assert.All(result.Text.Split('\n'), l => Assert.True(l.Length <= 100, l));
        Assert.InRange(new FileInfo(Path.Combine(directory, "index.html")).Length, 20_000, 300_000);
    }

    [Fact]
    public void Enough_pairs_get_verdicts_and_intervals()
    {
        RunData[] raft = [.. Enumerable.Range(0, 12)
            .Select(i => new FakeRun(i) { Seconds = 6, Strategy = "raft", Slowness = 1 + (i * 0.002) }.Build(
                ))];
        RunData[] ecc = [.. Enumerable.Range(0, 12)
            .Select(i => new FakeRun(50 + i) { Seconds = 6, Slowness = 1.2 + (i * 0.003) }.Build())];

        PairedRuns model = Model(raft, ecc);

        Assert.Equal(MetricVerdict.Better, Outcome(model, "stored_payload_per_logical").Verdict);
        Assert.Equal(MetricVerdict.Worse, Outcome(model, "read_latency_p99_us").Verdict);
        Assert.Equal(MetricVerdict.Equivalent, Outcome(model, "sent_bytes_per_op").Verdict);
        Assert.Contains(
            "0.33x to 0.33x", PlainWriter.Write(PairReport.Whole(model)), StringComparison.Ordinal);
    }

    [Fact]
    public void Comparing_with_a_run_that_measured_nothing_does_not_divide_by_zero()
    {
        PairedRuns model = Model([FakeRun.Nothing()], [new FakeRun { Seconds = 6 }.Build()]);

        string page = HtmlWriter.Write(PairReport.Whole(model));

        Assert.DoesNotContain("NaN", page, StringComparison.Ordinal);
        Assert.DoesNotContain(
            "NaN", PlainWriter.Write(PairReport.Whole(model)), StringComparison.Ordinal);
    }

    [Fact]
    public void The_font_ships_with_its_licence()
    {
        using Stream licence = typeof(PngRenderer).Assembly.GetManifestResourceStream(
            "Testbed.Reports.Fonts.OFL.txt")!;
        using StreamReader reader = new(licence);

        Assert.Contains("SIL Open Font License", reader.ReadToEnd(), StringComparison.Ordinal);
        Assert.Equal("Inter", ReportFont.FaceFor("read p99").FamilyName);
    }

    private static string Page(RunData run)
    {
        RunAnalysis findings = new(run);
        return HtmlWriter.Write(RunDocument.Of(findings.Run));
    }

    /// <summary>A curve of percentiles is drawn only if its histogram holds every answer.</summary>
    private static RunData WithWholeSpectra(RunData run) => run with
    {
        Latencies =
        [
            .. from row in run.Latencies
               join total in run.Summary.Operations on (row.Phase, row.Operation) equals (total.Phase, total.Operation)
               select row with { Count = total.Answered },
        ],
    };

    private static PairedRuns Model(
        IReadOnlyList<RunData> baseline, IReadOnlyList<RunData> candidate) =>
        new(baseline, candidate, new ComparisonRules());

    private static MetricOutcome Outcome(PairedRuns model, string key) =>
        model.Outcomes.Single(o => o.Metric.Key == key);
}
