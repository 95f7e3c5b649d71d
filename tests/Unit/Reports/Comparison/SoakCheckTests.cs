using Testbed.Judging;
using Testbed.Reports;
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

    private static IEnumerable<string> Failed(RunData candidate) =>
        GateChecks.All.Where(check => Judge(check, Healthy, candidate) == FailState.Failed).Select(check => check.Name);

    private static FailState? Judge(Metric check, RunData baseline, RunData candidate) =>
        new CheckFinding(
            check, check.Check!.Margin, RoundKind.Soak,
            Enumerable.Repeat(new RunPair(new(baseline), new(candidate)), 4)).State;

    private static RunData WithWindows(Func<WindowRow, WindowRow> change) =>
        Healthy with { Windows = [.. Healthy.Windows.Select(change)] };

    private static RunData WithNodes(RunData run, Func<NodeRow, NodeRow> change) =>
        run with { Nodes = [.. run.Nodes.Select(change)] };

    private static RunData WithFootprint(RunData run, Footprint footprint) =>
        run with { Summary = run.Summary with { Footprint = footprint } };
}
