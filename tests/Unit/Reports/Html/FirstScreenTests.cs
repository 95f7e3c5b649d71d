using System.Text.Json.Nodes;
using Testbed.Evaluation;
using Testbed.Reports.Documents;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Reports;

/// <summary>The first screen of each kind of run, in a real browser at a laptop's size.</summary>
[Slow]
public sealed class FirstScreenTests
{
    private static readonly Lazy<Dictionary<string, (RunData Run, JsonNode Screen)>> Visits = new(Visit);

    [Theory]
    [InlineData("roles", @"^At least 1 acknowledged write was lost, in failover", "downtime", " lost")]
    [InlineData("ramp", @"^The store kept up with (9\d|10\d)/s", "capacity", "capacity ")]
    [InlineData("recovery", @"recovered within \d", "recovery", "recovered within ")]
    [InlineData("sites", @"^The median latency was .* 2\.10 kB per operation", "between sites", "2.10 kB")]
    [InlineData("timeline", @"^2 of 5 nodes were killed\. No operation failed, and", "p99 of reads", "Latency")]
    public void The_largest_text_is_the_answer_and_the_first_chart_shows_it(
        string chart, string answer, string tile, string mark)
    {
        Installed.Program("chromium");
        Programs.NeedNodePackage("playwright-core");
        (RunData run, JsonNode screen) = Visits.Value[chart];
        string largest = (string)screen["largest"]!;

        Assert.Matches(answer, largest);
        Assert.StartsWith($"{RunStatus.Of(run.Summary).Word}  {largest}",
            SummaryForms.Render(run, width: 1000), StringComparison.Ordinal);
        Assert.Contains(tile, Texts("tiles"));
        Assert.Equal(chart == "timeline", Texts("tiles").Contains("goodput"));
        Assert.InRange((int)screen["largestLines"]!, 1, 2);
        Assert.Equal(2, (int)screen["smallLines"]!);
        Assert.Equal((chart, true), ((string)screen["chart"]!, (bool)screen["isPlotSeen"]!));
        Assert.Contains(Texts("chartTexts"), text => text.Contains(mark, StringComparison.Ordinal));
        Assert.Equal(!run.Manifest.Load.HasStages, Texts("labels").Contains(PhaseNames.Steady));

        string[] Texts(string name) => [.. screen[name]!.AsArray().Select(text => (string)text!)];
    }

    private static RunData AcrossSites()
    {
        RunData run = new FakeRun { Seconds = 3, Kills = 0, Slowness = 130 }.Build();
        NetworkMetrics network = new(
            [new("site1", ["n1", "n2", "clients"]), new("site2", ["n3", "n4", "n5"])],
            [new("site1", "site2", 60_000_000, 60_400_000)], [new("n2", "site1", 0)]) { CrossSiteBytesPerOperation = 2100 };
        return run with { Summary = run.Summary with { Network = network } };
    }

    private static Dictionary<string, (RunData Run, JsonNode Screen)> Visit()
    {
        (string Chart, RunData Run)[] runs =
        [
            ("roles", VirtualRuns.OfFailovers()),
            ("ramp", VirtualRuns.OfQueue(10, 1, "--rate=0..200 for 20s")),
            ("recovery", VirtualRuns.OfQueue(10, 1, VirtualRuns.Spike)),
            ("sites", AcrossSites()),
            ("timeline", new FakeRun { HasWrites = false }.Build()),
        ];
        using ScratchDirectory temporary = new();
        string[] pages =
            [.. runs.Select(each => Document.WriteFile(
                temporary.FullPath, each.Chart + ".html", HtmlWriter.Write(RunDocument.Of(each.Run))))];
        using StreamReader script = new(typeof(FirstScreenTests).Assembly.GetManifestResourceStream("first-screen.js")!);

        (int exitCode, string text) =
            Programs.Run("node", ["-e", script.ReadToEnd(), Installed.Program("chromium"), .. pages]);

        Assert.True(exitCode == 0, text);
        return runs.Zip(JsonNode.Parse(text)!.AsArray())
            .ToDictionary(each => each.First.Chart, each => (each.First.Run, each.Second!));
    }
}
