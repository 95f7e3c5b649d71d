using System.Text.Json.Nodes;
using System.Xml.Linq;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports;
using Testbed.Reports.Documents;
using Testbed.Reports.Gate;
using Testbed.Reports.Text;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>What a gate says, in all its forms.</summary>
public sealed class GateReportTests : IDisposable
{
    private static readonly OperationCost Put =
        new("raft", "put", 1024, 100, 1000, 500_000, 100, 500, 510_000, 900_000);

    private readonly ScratchDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public void One_message_more_is_a_regression_that_is_named()
    {
        CostChange change = Assert.Single(Compare(Put with { Messages = 1100 }));

        Assert.Equal((10, 11, true), (change.Baseline, change.Candidate, change.IsWorse));
        Wording.Hold(change.Sentence);
        Assert.False(Assert.Single(Compare(Put with { Messages = 1100 }, ("messages", 0.1))).IsWorse);
        Assert.False(Assert.Single(Compare(Put with { Messages = 900 })).IsWorse);
        Assert.False(Assert.Single(Compare(Put with { AllocatedBytes = 940_000 })).IsWorse);
        Assert.True(Assert.Single(Compare(Put with { AllocatedBytes = 950_000 })).IsWorse);
        Assert.Empty(Compare(Put));
    }

    [Fact]
    public void A_regression_of_counters_is_in_every_file_and_needs_no_run()
    {
        GateResult gate = Gate(GateVerdict.Regression) with
        {
            Costs = Compare(Put with { Messages = 1100 }),
        };

        string text = GateReport.Write(gate, _temporary.FullPath, 100);

        const string headline = "REGRESSION: put of 1 KiB, Raft: 11 messages instead of 10";
        Assert.StartsWith(headline + "\n", text, StringComparison.Ordinal);
        Assert.Equal(headline, GateReport.Headline(gate));
        Assert.Contains(headline, Read("gate.md"), StringComparison.Ordinal);
        JsonNode json = JsonNode.Parse(Read("gate.json"))!;
        Assert.Equal(("testbed.gate/1", "regression", headline),
            ((string)json["schema"]!, (string)json["verdict"]!, (string)json["sentence"]!));
        Assert.Equal(11, (double)json["counters"]![0]!["candidate"]!);
        XElement failed = XDocument.Parse(Read("junit.xml")).Descendants("testcase")
            .First(c => c.Element("failure") is not null);
        Assert.Equal("put of 1 KiB, Raft", (string?)failed.Attribute("name"));
        Assert.False(File.Exists(_temporary.In("index.html")));
    }

    [Fact]
    public void Runs_leave_the_page_that_compares_them_and_say_what_would_have_been_seen()
    {
        GateResult gate = Gate(GateVerdict.Passed);
        for (int round = 0; round < 3; round++)
        {
            gate.Series.Add(new(Save(round), Save(round)));
            gate.Series.Add(new(Save(round), Save(round)));
        }

        string text = GateReport.Write(gate, _temporary.In("gate"), 100);

        Wording.Hold(Read("gate/gate.md").Split("<details>")[0]);
        Assert.Contains("runs: 12 interleaved", text, StringComparison.Ordinal);
        Assert.True(File.Exists(_temporary.In("gate/index.html")));
        Assert.Equal(6, JsonNode.Parse(Read("gate/gate.json"))!["figures"]!.AsArray().Count);
        Assert.InRange(Read("gate/gate.md").Length, 500, 65_535);
    }

    [Fact]
    public void A_limit_is_missed_where_most_runs_of_the_candidate_miss_it()
    {
        GateResult gate = Gate(GateVerdict.Missed) with { VoidRuns = 1 };
        gate.Series.Add(new(Save(0, false), Save(0, true)));
        gate.Series.Add(new(Save(0, false), Save(0, false)));
        Assert.False(Assert.Single(gate.Series.Limits).IsMissed);
        gate.Series.Add(new(Save(1, true), Save(1, false)));
        gate.Series.Add(new(Save(1, true), Save(1, false)));

        const string missed = "read.p99 < 20ms, met by 1 of 4 runs of the candidate";
        Assert.Equal("LIMIT MISSED: " + missed, GateHeadline.Sentence(gate));
        JUnitCase[] cases = [.. GateDocument.Cases(gate).Where(c => c.Suite == "limits")];
        Assert.Equal(("read.p99 < 20ms", missed), (Assert.Single(cases).Name, cases[0].Failure));
        Assert.Equal(new GateThreshold("read.p99 < 20ms", 3, 4), Assert.Single(GateFile.Of(gate).Limits));
        Wording.HoldLine(PlainWriter.Write(GateDocument.Of(gate), 200), "runs:");
    }

    [Theory]
    [InlineData(0, 0, 5, false)]
    [InlineData(0, 2, 3, false)]
    [InlineData(2, 4, 1, false)]
    [InlineData(0, 4, 1, true)]
    public void A_limit_is_met_only_if_the_runs_that_could_not_judge_it_may_all_have_missed_it(
        int missed, int judged, int unjudged, bool isMet)
    {
        var limit = new GateThreshold("read.p99 < 20ms", missed, judged) { Unjudged = unjudged };

        Assert.Equal((isMet, false), (limit.IsMet, limit.IsMissed));
    }

    [Theory]
    [InlineData("downtime", true)]
    [InlineData("lost", true)]
    [InlineData("read.p99", false)]
    public void Two_misses_in_four_runs_fail_only_a_limit_on_incidents(string metric, bool isMissed)
    {
        GateSeries series = new(0.1) { Thresholds = [Threshold.Of(metric, "<", 1, "") with { Text = "read.p99 < 20ms" }] };
        for (int round = 0; round < 4; round++)
        {
            series.Add(new(Save(round), Save(round, keepsLimit: round < 2)));
        }

        Assert.Equal(isMissed, Assert.Single(series.Limits).IsMissed);
    }

    [Fact]
    public void Builds_of_the_same_files_are_said_to_be_such()
    {
        GateResult gate = Gate(GateVerdict.Passed) with
        {
            Baseline = new GateBuild("git:main (1234567)", "", ""), Reason = "nothing has changed", Counted = null,
            NotCounted = "for nothing was built",
        };
        Wording.Hold(GateHeadline.Sentence(gate));
        string text = PlainWriter.Write(GateDocument.Of(gate), 200);
        Assert.Contains("baseline: git:main (1234567)\n", text, StringComparison.Ordinal);
        Wording.HoldLine(text, "counters:");
    }

    [Fact]
    public void The_cause_of_a_void_gate_is_below_the_headline_and_in_every_file()
    {
        GateResult gate = Gate(GateVerdict.Void) with { Reason = "a run failed", Cause = "n0 exited" };

        string text = GateReport.Write(gate, _temporary.In("gate"), 100);

        Assert.StartsWith("VOID: a run failed\n", text, StringComparison.Ordinal);
        Assert.All(
            [text, Read("gate/gate.md"), Read("gate/gate.json"), Read("gate/junit.xml")],
            each => Assert.Contains("n0 exited", each, StringComparison.Ordinal));
    }

    private int _saved;

    private RunData Save(int round, bool? keepsLimit = null)
    {
        RunData run = new FakeRun(++_saved) { Seconds = 3, Kills = 0, Rate = 500 }.Build();
        RunDirectory directory = RunDirectory.Create(
            _temporary.In("runs"), DateTimeOffset.UnixEpoch.AddSeconds(_saved), "ecc", "a", "kill1");
        directory.Write(run.Manifest with { RunId = directory.RunId, Seed = (ulong)round });
        directory.Write(run.Summary with
        {
            RunId = directory.RunId,
            Limits = keepsLimit is bool isMet ? [new ThresholdFinding("read.p99 < 20ms", isMet, "1 ms", 1000, "us")] : [],
            Bytes = run.Summary.Bytes with { CpuMicrosPerOperation = 60 + (_saved * 7 % 5 * 0.3) },
        });
        CsvRows.Write(directory.WindowsPath, run.Windows);
        return RunData.Load(directory.FullPath);
    }

    private string Read(string file) => File.ReadAllText(_temporary.In(file));

    private static IReadOnlyList<CostChange> Compare(
        OperationCost now, params (string Name, double Share)[] allowed) =>
        CostComparison.Compare(Sheet(Put), Sheet(now), allowed.ToDictionary(a => a.Name, a => a.Share));

    private static CostSheet Sheet(OperationCost cost) =>
        new() { Schema = "testbed.costs/1", Source = "unknown", Costs = [cost] };

    private static GateResult Gate(GateVerdict verdict) => new()
    {
        Verdict = verdict, Baseline = new GateBuild("old", "/old/testbed-node", "aot"),
        Candidate = new GateBuild("new", "/new/testbed-node", "aot"), Counted = Sheet(Put),
        Series = new GateSeries(0.1), Allowed = 0.1, Seconds = 100,
        BudgetSeconds = 600,
    };
}
