using Testbed.Evaluation;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>Each test changes one thing in the files of a run, whose measured time lasts from 7 s to 37 s.</summary>
public sealed class SoakCheckTests
{
    private const long Second = 1_000_000_000;
    private const long Mega = 1_000_000;

    private static readonly RunData Healthy = WithFootprint(
        WithNodes(new FakeRun { Kills = 0 }.Build(), row => row with { RssBytes = 50 * Mega, DiskWriteBytes = Mega }),
        new Footprint(Second) { LoadedRssBytes = 250 * Mega, DataSizes = [new DataSize(37 * Second, 5 * Mega)] });

    [Fact]
    public void A_leak_is_found_but_one_more_segment_on_each_node_is_not()
    {
        Assert.Equal(["memory-growth"], Failed(WithNodes(Healthy, row => row with { RssBytes = 60 * Mega })));
        Assert.Empty(Failed(WithNodes(Healthy, row => row with { RssBytes = 53 * Mega })));
    }

    [Fact]
    public void Memory_that_is_only_taken_later_is_no_growth() =>
        Assert.Empty(Failed(WithFootprint(Healthy, Healthy.Summary.Footprint! with { LoadedRssBytes = 100 * Mega })));

    [Fact]
    public void A_stall_counts_unless_the_harness_was_held_up_too()
    {
        RunData stalled = WithWindows(row => row.TNs == 20 * Second ? row with { LatencyMaxUs = 150_000 } : row);

        Assert.Equal(["stall"], Failed(stalled));
        Assert.Empty(Failed(stalled with { Pauses = [new PauseRow(20 * Second, 145 * Mega, 100)] }));
    }

    [Fact]
    public void A_slowdown_in_the_last_third_is_found() => Assert.Equal(
        ["soak-read-p50", "soak-write-p50"],
        Failed(WithWindows(row => row.TNs > 27 * Second ? row with { LatencyP50Us = 2 * row.LatencyP50Us } : row)));

    [Fact]
    public void Zero_bytes_written_are_a_measurement_only_if_the_other_side_wrote_some()
    {
        RunData uncounted = WithNodes(Healthy, row => row with { DiskWriteBytes = 0 });
        Metric written = GateChecks.All.Single(check => check.Name == "disk-written");

        Assert.Null(Judge(written, uncounted, uncounted));
        Assert.Equal(FailState.Kept, Judge(written, Healthy, uncounted));
        Assert.Equal(
            FailState.Failed,
            Judge(written, uncounted, WithNodes(Healthy, row => row with { DiskWriteBytes = 2 * Mega })));
        Assert.Equal([written.Name], Failed(WithNodes(Healthy, row => row with { DiskWriteBytes = 5 * Mega })));
    }

    [Theory]
    [InlineData("descriptors", 900, 50, FailState.Failed)]
    [InlineData("descriptors", 120, 900, FailState.Kept)]
    [InlineData("threads", 100, 900, FailState.Failed)]
    public void Leaked_descriptors_and_threads_are_found(string name, long descriptors, long threads, FailState state)
    {
        Assert.Equal(state, Judge(Metrics.Find(name)!, WithHandles(100, 50), WithHandles(descriptors, threads)));

        static RunData WithHandles(long descriptors, long threads) =>
            WithFootprint(Healthy, new Footprint(Second) { Handles = [new(35 * Second, descriptors, threads)] });
    }

    [Theory]
    [InlineData("main", null)]
    [InlineData("soak", FailState.Kept)]
    public void Only_a_soak_round_rules_out_a_leak(string kind, FailState? state)
    {
        RunData first = WithFootprint(Healthy, new Footprint(Second) { Handles = [new(35 * Second, 100, 50)] });
        RunData second = first with { Manifest = first.Manifest with { Round = kind } };
        GateSeries series = new(0.1);
        series.Add(new(first, first));
        series.Add(new(second, second));

        Assert.Equal(state, series.Checks.Single(check => check.Metric.Name == "threads").State);
    }

    [Fact]
    public void Heavy_loss_is_found_although_the_baseline_loses_a_write_too()
    {
        Assert.Equal(["lost-share"], Failed(WithLoss(900), baseline: WithLoss(1)));
        Assert.Empty(Failed(WithLoss(9), baseline: WithLoss(1)));

        static RunData WithLoss(long writes) => Healthy with
        {
            Summary = Healthy.Summary with { Check = Healthy.Summary.Check with { LostWrites = writes } },
        };
    }

    [Theory]
    [InlineData("lost-writes")]
    [InlineData("lost-share")]
    public void Loss_is_not_ruled_out_if_no_key_was_read_back(string name)
    {
        RunData unread = Healthy with { Summary = Healthy.Summary with { Complete = false } };

        Assert.Null(Judge(Metrics.Get(name), unread, unread));
        Assert.Equal(FailState.Open, Judge(Metrics.Get(name), Healthy, unread));
    }

    [Fact]
    public void Regressions_that_show_only_around_a_kill_are_found()
    {
        RunData killed = new FakeRun { Kills = 1 }.Build();
        Summary usual = killed.Summary;
        FaultMetrics late = usual.Faults[0] with { CaughtUpNs = usual.Faults[0].CaughtUpNs + Second };

        Assert.Equal("degraded-failed", Found(In(PhaseNames.Measured, each => each with { Failed = each.Ok / 50 })));
        Assert.Equal("degraded-p99", Found(In(PhaseNames.Degraded, each => each with { LatencyP99Us = 30_000 })));
        Assert.Equal("failover-p50", Found(In(PhaseNames.Degraded, each => each with { LatencyP50Us = 2_500 })));
        Assert.Contains("catch-up", Failed(killed with { Summary = usual with { Faults = [late] } }, killed));

        string Found(Summary candidate) => Assert.Single(Failed(killed with { Summary = candidate }, killed));

        Summary In(string phase, Func<OperationSummary, OperationSummary> change) =>
            usual with { Operations = [.. usual.Operations.Select(each => each.Phase == phase ? change(each) : each)] };
    }

    [Theory]
    [InlineData(2, FailState.Open)]
    [InlineData(3, FailState.Failed)]
    public void Three_pairs_break_a_rule_on_any_check(int pairs, FailState state)
    {
        RunData slow = WithFootprint(Healthy, new Footprint(9 * Second));
        ComparisonRules rules = new() { FailOn = [FailRule.Parse("start>+25%")!] };

        PairedRuns model = new([.. Enumerable.Repeat(Healthy, pairs)], [.. Enumerable.Repeat(slow, pairs)], rules);

        Assert.Equal(state, Assert.Single(model.Fails).State);
    }

    [Theory]
    [InlineData(0.01, 0.1, Metrics.NodeCpu)]
    [InlineData(0.5, 0.5, Metrics.NodeCpu)]
    [InlineData(double.PositiveInfinity, double.PositiveInfinity, "read_latency_p50_us")]
    public void Total_CPU_time_follows_a_larger_margin_of_the_nodes_and_goodput_never_vouches_for_precision(
        double nodeMargin, double totalMargin, string steadiest)
    {
        GateSeries series = new(0.1) { Margins = new Dictionary<string, double> { ["node-cpu"] = nodeMargin } };
        series.Add(new(Healthy, Healthy));

        Assert.Equal((totalMargin, steadiest), (series.Margins["cpu"], series.Samples.Metrics[0].Key));
    }

    private static IEnumerable<string> Failed(RunData candidate, RunData? baseline = null) =>
        from check in GateChecks.All
        where Judge(check, baseline ?? Healthy, candidate) == FailState.Failed
        select check.Name;

    private static FailState? Judge(Metric check, RunData baseline, RunData candidate) =>
        new CheckOutcome(
            check, check.Check!.Margin, "soak",
            Enumerable.Repeat(new RunPair(new(baseline), new(candidate)), 5)).State;

    private static RunData WithWindows(Func<WindowRow, WindowRow> change) =>
        Healthy with { Windows = [.. Healthy.Windows.Select(change)] };

    private static RunData WithNodes(RunData run, Func<NodeRow, NodeRow> change) =>
        run with { Nodes = [.. run.Nodes.Select(change)] };

    private static RunData WithFootprint(RunData run, Footprint footprint) =>
        run with { Summary = run.Summary with { Footprint = footprint } };
}
