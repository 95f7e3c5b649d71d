using System.Text.RegularExpressions;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Operations;
using Testbed.Reports;
using Testbed.Reports.Runs;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>
/// The wording of every report, in each form that it has. Pages are held without their drawings.
/// </summary>
public sealed partial class ReportSnapshotTests : IDisposable
{
    private readonly ScratchDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public Task Run_with_faults_limits_rebuilds_and_an_upgrade()
    {
        RunData run = new FakeRun { Gap = true }.Build();
        return Run(run with
        {
            Manifest = run.Manifest with { Labels = ["<img> @me"], CodecKernel = "avx2" },
            Summary = run.Summary with
            {
                Causes = [new(CauseKind.ThresholdMissed, "1,999/s") { Threshold = "goodput > 5000" }],
                Limits =
                [
                    new ThresholdFinding("read.p99 < 20ms", true, "1.43 ms", 1430, "us"),
                    new ThresholdFinding("goodput > 5000", false, "1,999/s", 1999, "per_s"),
                ],
                Rebuilds =
                [
                    new RebuildMetrics(1, "n1", "ready", 256, 256, 420_000_000, 3_420_000, 10_300_000, 3.012),
                    new RebuildMetrics(2, "n3", "lost", 7, 256, null, 0, 0, null),
                ],
                Budget = new BudgetMetrics(
                    new BudgetSpan(2, 0, 10_100_000_000), new BudgetSpan(1, -1, 800_000_000)),
                Upgrade =
                    new UpgradeMetrics("0123abc4567", "89abcde4567.5f", 5, 5, 21_500_000_000, 2_000_000_000),
                Check = run.Summary.Check with { UnreadWrites = 312 },
                ReadBack = new ReadBackMetrics(9_931, 0),
                WhileDown = new WhileDownMetrics(
                    2, 18_000_000_000, 27_000_000_000,
                    [new("read", 283, 280, 301_000), new("update", 30, 20, null)]),
            },
        });
    }

    [Fact]
    public Task Run_with_wrong_answers_and_a_fault_that_was_not_applied()
    {
        RunData run = new FakeRun { Strategy = "raft", Verdict = VerdictKind.Invalid }.Build();
        return Run(run with
        {
            Faults = [run.Faults[0], run.Faults[1] with { AppliedNs = null, HealedNs = null,
            Evidence = "no such process" }],
            Summary = run.Summary with
            {
                Check = run.Summary.Check with { LostWrites = 3, SuspectWrites = 2 },
                Budget = new BudgetMetrics(new BudgetSpan(2, -1, 800_000_000), new BudgetSpan(2, 2, 0)),
            },
        });
    }

    [Fact]
    public Task Run_that_breaks_a_weaker_promise()
    {
        RunData run = new FakeRun { Strategy = "raft", Verdict = VerdictKind.Invalid }.Build();
        PhaseSpan[] measured = [.. run.Summary.Phases.Where(phase => PhaseNames.IsMeasured(phase.Name))];
        History history = new(
            LaggingReplica.History(measured[0].StartNs, measured[^1].EndNs, measured[1].StartNs), false, 0);
        HistoryCheck check = HistoryCheck.Run(
            Testbed.Harness.Runs.Measurements.RunHistory.InRun(history, new(true, 1), run.Summary.Phases, run.Faults),
            cancel: TestContext.Current.CancellationToken);
        PromiseCheck promises = new(check, Promises.Nothing.With(Promise.Staleness, 100_000_000), null, null);
        return Run(run with
        {
            Anomalies = check.Anomalies,
            Summary = run.Summary with
            {
                VerdictReason = promises.WhyBroken("Raft"), CheckReason = promises.WhyBroken("Raft"),
                Promises = promises.Findings, Staleness = check.Staleness,
                Check = check.ToMetrics() with { CheckSeconds = 0, Counterexample = promises.Example },
            },
        });
    }

    [Fact]
    public Task Run_of_an_external_store() => Run(External(1));

    [Fact]
    public Task Run_that_measured_nothing() => Run(FakeRun.Nothing());

    [Fact]
    public Task Comparison_with_rules()
    {
        ComparisonRules rules = new() { FailOn =
            [FailRule.Parse("node-cpu>+20%")!, FailRule.Parse("goodput<-5%")!] };
        ComparisonReport.Write(Side("raft", 1), Side("ecc", 1.2), _temporary.FullPath, false, rules);
        return Files("compare.txt", "compare.md", "compare.csv", "index.html");
    }

    [Fact]
    public Task Comparison_of_two_versions_of_an_external_store()
    {
        ComparisonReport.Write([External(1)], [External(2)], _temporary.FullPath, false);
        return Files("compare.txt", "index.html");
    }

    [Fact]
    public Task Several_systems()
    {
        SweepTests.Several(_temporary.FullPath, Side("raft", 1)[..1], Side("ecc", 1)[..1], [External(1)]);
        return Files("compare.txt", "index.html");
    }

    [Fact]
    public Task Sweep()
    {
        ComparisonReport.Write(
            SweepTests.Side("raft")[..2], SweepTests.Side("ecc")[..2], _temporary.FullPath, false);
        return Files("sweep.txt", "sweep.csv", "index.html");
    }

    [Fact]
    public Task Gate()
    {
        OperationCost put = new("raft", "put", 1024, 100, 1000, 500_000, 100, 500, 510_000, 900_000);
        CostSheet sheet = new() { Schema = "testbed.costs/1", Source = "unknown", Costs = [put] };
        GateResult gate = new()
        {
            Verdict = GateVerdict.Regression, Baseline = new GateBuild("old", "/old/testbed-node", "aot"),
            Candidate = new GateBuild("new", "/new/testbed-node", "aot"), Counted = sheet, VoidRuns = 1,
            Costs = CostComparison.Compare(
                sheet, sheet with { Costs = [put with { Messages = 900 }] }, new Dictionary<string,
                double>()),
            Series = new GateSeries(0.1), Allowed = 0.1, Seconds = 100,
            BudgetSeconds = 600, Store = "ECC", Setting = "5 nodes",
        };
        foreach ((string baseline, string candidate) in Side("ecc", 1).Select(Save).Zip(Side("ecc", 2).Select(Save)))
        {
            gate.Series.Add(new GateAttempt(RunData.Load(baseline), RunData.Load(candidate)));
        }

        File.WriteAllText(_temporary.In("screen"), GateReport.Write(gate, _temporary.FullPath, 100));
        return Files("screen", "gate.md", "junit.xml");
    }

    [Fact]
    public Task Search_for_a_rate()
    {
        Threshold limit = Threshold.Of("reads.p99", "<", 2000, "2ms");
        RunData[] runs =
            [.. new[] { 1, 2 }.Select(n => new FakeRun { Seconds = 3, Kills = 0, Slowness = n }.Build())];
        RateReport.Write(new RateSearchResult
        {
            Manifest = runs[0].Manifest, Asked = [limit.Text], Limits = [limit], Met = 1000, Missed = 2000,
            Runs = [.. runs.Select((run, i) =>
                new RateRun(1000 * (i + 1), (RateResult)i, ThresholdCheck.Judge(run.Summary, [limit])))],
            Again = "harness find-rate --limit 'reads.p99 < 2ms'",
        }, _temporary.FullPath, 100);
        return Files("find-rate.txt", "find-rate.csv", "index.html");
    }

    [Fact]
    public Task Counterexample_on_the_clock_of_the_charts()
    {
        const long Ms = 1_000_000;
        HistoryCheck check = HistoryCheck.Run(
        [
            new HistoryOperation(1, HistoryKind.Write, 7, 1, 4000 * Ms, 4001 * Ms, Outcome.Ok),
            new HistoryOperation(2, HistoryKind.Read, 7, 0, 4002 * Ms, 4003 * Ms, Outcome.Ok),
        ], options: new CheckOptions { Texts = new HistoryTexts { OriginNanos = 3000 * Ms } });
        CounterexampleReport.Write("run", VerdictKind.Found,
            [.. check.Counterexamples.Select(
                one => one with { Violation = one.Violation with { Explanation = "Why." } })],
            _temporary.In("index.html"));
        return Files("index.html");
    }

    private static RunData[] Side(string strategy, double slowness) => [.. Enumerable.Range(0, 4).Select(i =>
    {
        RunData run = new FakeRun(i) { Seconds = 3, Kills = 0, Strategy = strategy,
        Slowness = slowness + (i * 0.01) }
            .Build();
        return run with { Manifest = run.Manifest with { Seed = (ulong)i,
            RunId = $"{strategy}-{slowness * 10:0}-{i}" } };
    })];

    private static RunData External(int version)
    {
        RunData run = new FakeRun(version) { Seconds = 3, Kills = 0, Strategy = "cache" }.Build();
        return run with
        {
            Manifest = run.Manifest with
            {
                Nodes = 3, Tolerance = 0, NodeBuild = "",
                ClusterFacts = new Dictionary<string, string>
                {
                    ["program"] = $"/opt/{version}/cache", ["version"] = $"{version}.0",
                },
                SystemFacts = new SystemFacts
                {
                    Title = "Cache", HidesStored = true,
                    Notes = "Cache: a write counts once one node has it.",
                },
            },
            Summary = run.Summary with
            {
                Bytes = new ByteMetrics(10_240_000, null, null, null, null, null, null, null, null, 41.7),
                Nodes = [.. run.Summary.Nodes.Take(3)
                    .Select(n => n with { NetworkRxBytes = null, NetworkTxBytes = null })],
                ClientCounters = new Dictionary<string, long>(),
            },
        };
    }

    [GeneratedRegex(
        "^.*?<title>|<style>.*?</style>|<script.*?</script>|<div class=\"panels.*?(?=<script|</figure>)",
        RegexOptions.Singleline)]
    private static partial Regex Drawings();

    [GeneratedRegex("(?<!\n)(?=<(tr|li|dt|dd|p|h1|h2|details|figure|div class=\"card\")[ >])")]
    private static partial Regex Blocks();

    private string Save(RunData run)
    {
        RunDirectory directory = RunDirectory.Create(
            _temporary.In("runs"), DateTimeOffset.UnixEpoch, run.Manifest.RunId, "b", "none");
        directory.Write(run.Manifest);
        directory.Write(run.Summary);
        return directory.FullPath;
    }

    private Task Run(RunData run)
    {
        RunReport.Write(run, _temporary.FullPath);
        File.WriteAllText(_temporary.In("line"), SummaryLine.Of(run) + "\n");
        File.WriteAllText(_temporary.In("text"), SummaryForms.Render(run, SummaryForm.Text));
        File.WriteAllText(_temporary.In("markdown"), SummaryForms.Render(run, SummaryForm.Markdown));
        return Files("line", "text", "markdown", "index.html");
    }

    private async Task Files(params string[] names) => await Verify(string.Concat(names.Select(name =>
    {
        string text = File.ReadAllText(_temporary.In(name))
            .Replace(Path.DirectorySeparatorChar + "\n", "/\n", StringComparison.Ordinal);
        return $"======== {name}\n"
            + (name == "index.html" ? Blocks().Replace(Drawings().Replace(text, ""), "\n")
            : Path.GetExtension(name) == ".csv" ? Regex.Replace(text, @"(?<=\.\d{4})\d+", "") : text);
    })));
}
