using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Reports.Gate;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>
/// Each test changes one thing in the files of a run. Its node n1 is killed at 17 s and restarted at 27 s. The cluster
/// has recovered at 28 s, and the load ends at 37 s.
/// </summary>
[Slow]
public sealed class RecoveryCheckTests
{
    private const long Second = 1_000_000_000;
    private const long Mega = 1_000_000;

    private static readonly RunData Healthy = new FakeRun { Kills = 0, Seconds = 2 }.Build();
    private static readonly RunData Killed = KillRound(seconds: 30);

    [Theory]
    [InlineData("read", 37, "p50 after a node's return")]
    [InlineData("update", 37, "p50 after a node's return")]
    [InlineData("read", 29, null)]
    public void A_store_that_stays_slower_after_a_return_fails(string operation, int untilSeconds, string? label)
    {
        Assert.Equal(label, Failed(Killed with { Windows = [.. Killed.Windows.Select(Slower)] }));

        WindowRow Slower(WindowRow row) =>
            row.Operation == operation && row.TNs >= 27 * Second && row.TNs < untilSeconds * Second
                ? row with { LatencyP50Us = 2 * row.LatencyP50Us } : row;
    }

    [Fact]
    public void Slow_writes_do_not_hide_reads_that_stay_slower_after_a_return()
    {
        GateSeries series = Series(WithMedians(readMicros: 150), WithMedians(readMicros: 550));

        Assert.Equal(FailState.Failed, series.Checks.Single(check => check.Metric.Name == "recovered-p50").State);

        static RunData WithMedians(double readMicros) => Killed with
        {
            Windows =
                [.. Killed.Windows.Select(row => row with { LatencyP50Us = row.Operation == "read" ? readMicros : 3000 })],
        };
    }

    [Theory]
    [InlineData("n2", 17, 27, "node CPU per operation with a node down")]
    [InlineData("n2", 27, 37, "node CPU per operation after a node's return")]
    [InlineData("n1", 27, 37, "node CPU per operation after a node's return")]
    [InlineData("n1", 27, 28.5, null)]
    public void CPU_time_is_blamed_on_the_time_in_which_it_is_used(string node, double from, double to, string? label) =>
        Assert.Equal(label, Failed(WithNode(node, row => row with
        {
            CpuSeconds = row.CpuSeconds + (2 * (Math.Clamp(row.TNs / 1e9, from, to) - from)),
        })));

    [Theory]
    [InlineData("n2", 20, 27, "memory growth while a node is down")]
    [InlineData("n2", 20, 37, "memory growth while a node is down")]
    [InlineData("n2", 27, 37, "memory growth after a node's return")]
    [InlineData("n1", 27, 37, "memory growth after a node's return")]
    [InlineData("n2", 27, 30, null)]
    public void Memory_counts_unless_only_the_catch_up_needs_it(string node, int from, int until, string? label) =>
        Assert.Equal(label, Failed(WithNode(node, row => row.TNs >= from * Second && row.TNs < until * Second
            ? row with { RssBytes = row.RssBytes + (20 * Mega) } : row)));

    [Fact]
    public void Memory_that_the_candidate_only_takes_later_is_no_growth() => Assert.Null(
        Failed(WithNode(node: null, row => row.TNs < 20 * Second ? row with { RssBytes = 40 * Mega } : row)));

    [Theory]
    [InlineData(17, "stall when a replica dies")]
    [InlineData(27, "stall when a replica returns")]
    public void A_stall_is_named_by_its_time(int seconds, string label)
    {
        Outage outage = new(seconds * Second, (seconds + 1) * Second, Second, Second) { FaultIds = [1] };

        Assert.Equal(label, Failed(Killed with { Summary = Killed.Summary with { Outages = [outage] } }));
    }

    [Theory]
    [InlineData(30, 30, true)]
    [InlineData(4, 4, false)]
    [InlineData(30, 4, false)]
    [InlineData(4, 30, false)]
    public void The_time_after_a_return_is_ruled_out_only_if_both_loads_lasted(int baseline, int candidate, bool isOut)
    {
        GateSeries series = Series(KillRound(baseline), KillRound(candidate));
        GateBuild build = new("", "", "");
        GateCoverage coverage = GateCoverage.From(new()
        {
            Verdict = GateVerdict.Passed, Series = series, Baseline = build, Candidate = build, Allowed = 0.1,
            Seconds = 1, BudgetSeconds = 1,
        });

        Assert.Equal((isOut, !isOut), (coverage.RuledOut.Any(NamesReturn), coverage.NotMeasured.Any(NamesReturn)));
        Assert.Equal(
            isOut ? FailState.Kept : null, series.Checks.Single(check => check.Metric.Name == "recovered-p50").State);

        static bool NamesReturn(string text) => text.Contains("after a node's return", StringComparison.Ordinal);
    }

    [Fact]
    public void A_slowdown_that_is_allowed_in_general_is_allowed_after_a_return()
    {
        Dictionary<string, double> allowed = new() { ["read-p50"] = 0.2, ["write-p50"] = 3 };

        Assert.Equal(3, new GateSeries(0.1) { Margins = allowed }.Margins["recovered-p50"]);
    }

    private static RunData KillRound(int seconds)
    {
        RunData run = new FakeRun { Kills = 1, Seconds = seconds }.Build();
        FaultMetrics kill = run.Summary.Faults[0] with { ReadStallNs = 5 * Mega };
        return run with
        {
            Manifest = run.Manifest with { Round = "kill" },
            Summary = run.Summary with { Faults = [kill], Outages = [] },
        };
    }

    /// <summary>Changes the samples of one node, or of all nodes that are up.</summary>
    private static RunData WithNode(string? node, Func<NodeRow, NodeRow> change) => Killed with
    {
        Nodes = [.. Killed.Nodes.Select(row => !row.IsDown && row.Node == (node ?? row.Node) ? change(row) : row)],
    };

    /// <summary>Returns the label of the only check that fails, or null if none does.</summary>
    private static string? Failed(RunData candidate) =>
        Series(Killed, candidate).Checks.SingleOrDefault(check => check.State == FailState.Failed)?.Label;

    private static GateSeries Series(RunData baseline, RunData candidate)
    {
        GateSeries series = new(margin: 0.1);
        series.Add(new(Healthy, Healthy));
        for (int pair = 0; pair < 5; pair++)
        {
            series.Add(new(baseline, candidate));
        }

        return series;
    }
}
