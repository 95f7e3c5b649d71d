using System.Globalization;
using System.Text.Json.Nodes;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports.Comparisons;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Reports;

/// <summary>The pages in a real browser, which is started once for all of these tests.</summary>
[Slow]
public sealed class BrowserTests
{
    private static readonly Lazy<Visit> Once = new(Look);

    private static JsonNode Seen => Once.Value.Seen;

    [Fact]
    public void The_values_under_the_pointer_are_those_of_the_csv()
    {
        NeedBrowser();
        JsonObject goodput = Seen["goodput"]!.AsObject();
        string[][] window = Window(goodput.First().Key, isEnd: true);
        long ok = window.Where(w => w[3] == "ok").Sum(w => long.Parse(w[4], CultureInfo.InvariantCulture));
        Assert.Equal(Units.Count(ok * 10), (string?)goodput["100 ms windows"]);

        JsonObject latency = Seen["latency"]!.AsObject();
        string p50 = Window(latency.First().Key).Single(w => w[3] == "ok")[5];
        Assert.Equal(Units.LatencyTick(double.Parse(p50, CultureInfo.InvariantCulture)),
            (string?)latency["reads p50"]);
        Assert.Contains("kill n1", latency.First().Key, StringComparison.Ordinal);
        Assert.InRange((int)Seen["cursors"]!, 8, 20);
    }

    [Fact]
    public void A_part_of_the_time_is_shown_in_all_panels_at_once_and_a_double_click_leads_back()
    {
        NeedBrowser();
        string[] part = Texts("part");
        Assert.Equal("0 10000", Assert.Single(Texts("whole").Distinct()));
        Assert.InRange(part.Length, 8, 20);
        int[] shown = [.. Assert.Single(part.Distinct()).Split(' ').Select(int.Parse)];
        Assert.InRange(shown[0], 2900, 3100);
        Assert.InRange(shown[1], 2900, 3100);
        Assert.Equal(Texts("whole"), Texts("again"));
    }

    [Fact]
    public void A_click_on_the_legend_switches_a_series_off_and_a_key_on_again()
    {
        NeedBrowser();
        Assert.Equal([2, 0, 2], Seen["lines"]!.AsArray().Select(n => (int)n!));
    }

    [Fact]
    public void Keys_step_from_window_to_window_and_say_its_values()
    {
        NeedBrowser();
        string[] steps = Texts("steps");
        Assert.StartsWith("-4.9 s", steps[0], StringComparison.Ordinal);
        Assert.StartsWith("-4.8 s", steps[1], StringComparison.Ordinal);
        Assert.Contains("1 s mean", steps[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_loaded_nothing_complains_and_nothing_is_wider_than_a_telephone()
    {
        NeedBrowser();
        Assert.Empty(Texts("loaded"));
        Assert.Empty(Texts("complaints"));
        Assert.Equal([400, 400, 400, 400], Seen["widths"]!.AsArray().Select(n => (int)n!));
        Assert.True((bool)Seen["tapped"]!);
    }

    [Fact]
    public void Without_scripts_and_on_paper_nothing_is_missing()
    {
        NeedBrowser();
        Assert.Equal(0, (int)Seen["foldedOnPaper"]!);
        string plain = (string)Seen["plain"]!;
        Assert.All(["Goodput of reads", "kill n1", "harness run --strategy ecc", "How to read this page"],
            text => Assert.Contains(text, plain, StringComparison.Ordinal));
    }

    private static void NeedBrowser()
    {
        Installed.Program("chromium");
        Programs.NeedNodePackage("playwright-core");
    }

    private static string[] Texts(string name) => [.. Seen[name]!.AsArray().Select(n => (string)n!)];

    /// <summary>Rows of reads in windows.csv, by a time such as "12.3 s" since the measured time began.</summary>
    private static string[][] Window(string at, bool isEnd = false)
    {
        double seconds = double.Parse(at.Split(' ')[0], CultureInfo.InvariantCulture) - (isEnd ? 0.1 : 0);
        string start = Once.Value.Clock.Nanos(seconds).ToString(CultureInfo.InvariantCulture);
        return [.. Once.Value.Windows.Select(line => line.Split(',')).Where(w => w[0] == start && w[2] == "read")];
    }

    private static Visit Look()
    {
        using ScratchDirectory temporary = new();
        RunData run = new FakeRun().Build();

        // In a closed loop, goodput is drawn as a rate, which differs from window to window.
        run = run with { Manifest = run.Manifest with { OfferedRate = null } };
        RunDirectory directory = RunDirectory.Create(temporary.FullPath, DateTimeOffset.UnixEpoch, "ecc", "b", "kill2");
        directory.Write(run.Manifest);
        directory.Write(run.Summary);
        CsvRows.Write(directory.WindowsPath, run.Windows);
        CsvRows.Write(directory.LatencyPath, run.Latencies);
        CsvRows.Write(directory.FaultsPath, run.Faults);
        CsvRows.Write(directory.NodesPath, run.Nodes);
        RunAnalysis findings = new(RunData.Load(directory.FullPath));
        string page = temporary.In("run.html");
        File.WriteAllText(page, HtmlWriter.Write(RunDocument.Of(findings.Run)));

        string comparison = temporary.In("comparison.html");
        PairedRuns model = new([new FakeRun(2) { Strategy = "raft" }.Build()], [run], new ComparisonRules());
        File.WriteAllText(comparison, HtmlWriter.Write(PairReport.Whole(model)));

        string sweep = temporary.In("sweep.html");
        ComparisonModel sizes = SweepTests.Model(SweepTests.Side("raft"), SweepTests.Side("ecc"));
        File.WriteAllText(sweep, HtmlWriter.Write(ComparisonDocument.Of(sizes)));

        using Stream script = typeof(BrowserTests).Assembly.GetManifestResourceStream("browser.js")!;
        using StreamReader reader = new(script);
        (int exitCode, string text) = Programs.Run(
            "node", "-e", reader.ReadToEnd(), Installed.Program("chromium"), page, comparison, sweep);
        Assert.Equal(0, exitCode);
        return new Visit(JsonNode.Parse(text)!, File.ReadAllLines(directory.WindowsPath), findings.Clock);
    }

    private sealed record Visit(JsonNode Seen, string[] Windows, ReportClock Clock);
}
