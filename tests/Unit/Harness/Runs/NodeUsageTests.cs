using Testbed.Harness.Attached;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Runs.Measurements;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>What becomes of samples of nodes until they stand in the summary.</summary>
public sealed class NodeUsageTests
{
    [Fact]
    public async Task A_store_without_nodes_is_sampled_until_its_run_is_over()
    {
        using var end = new CancellationTokenSource();
        await using var cluster = new AttachedCluster([], TimeProvider.System);
        var sampler = new NodeSampler(cluster, new RunClock(TimeProvider.System), rows =>
        {
            Assert.Empty(rows);
            end.Cancel();
        });
        await sampler.RunAsync(() => SamplePace.Frequent, end.Token);
        Assert.True(end.IsCancellationRequested);
    }

    [Fact]
    public void Of_counters_the_growth_counts_whatever_processes_came_and_went_and_of_others_the_highest_value()
    {
        var usage = new NodeSampler.Usage();
        usage.Add(Row(cpu: 2, rss: 900), measuring: false);
        usage.Add(Row(cpu: 3, rss: 100), measuring: true);
        usage.Add(Row(cpu: null, rss: null), measuring: true);
        usage.Add(Row(cpu: 5, rss: 400), measuring: true);
        usage.Add(Row(cpu: null, rss: null) with { State = "down" }, measuring: true);
        usage.Add(Row(cpu: 6, rss: 300), measuring: true);
        Assert.Equal((3 + 6, 400), (usage[NodeMetric.Cpu], usage[NodeMetric.Rss]));
        Assert.Equal(0, usage[NodeMetric.Sent]);
    }

    [Fact]
    public void A_metric_without_a_field_of_its_own_is_kept_by_its_name()
    {
        var threads = new NodeMetric("threads", r => r.StoreKeys, MetricUnit.Count) { Header = "threads" };
        Assert.True(NodeTotals.IsMore(threads));
        Assert.False(NodeTotals.IsMore(NodeMetric.Rss));

        using var directory = new ScratchDirectory();
        var run = RunDirectory.Create(directory.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill1");
        var summary = Sample.Summary(run.RunId, complete: true);
        run.Write(summary with
        {
            Nodes = [summary.Nodes[0] with { More = new Dictionary<string, double> { ["max_threads"] = 12 } }],
        });
        var node = run.ReadSummary()!.Nodes[0];
        Assert.Equal((12, 100, 1.5), (node.Of(threads), node.Of(NodeMetric.Rss), node.Of(NodeMetric.Cpu)));
        Assert.Null(summary.Nodes[0].Of(threads));
    }

    private static NodeRow Row(double? cpu, long? rss) => new(
        0, "n0", "up", cpu, rss, null, null, null, null, null, null, null, null, null, null, null, "");
}
