using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs;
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
        await using var cluster = new AttachedCluster([]);
        var sampler = new NodeSampler(cluster, new RunClock(), rows => Assert.Empty(rows));
        await sampler.RunAsync(end.Cancel, end.Token);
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
        Assert.Equal((3 + 6, 400), (usage[NodeFigure.Cpu], usage[NodeFigure.Rss]));
        Assert.Equal(0, usage[NodeFigure.Sent]);
    }

    [Fact]
    public void A_figure_without_a_field_of_its_own_is_kept_by_its_name()
    {
        var threads = new NodeFigure("threads", r => r.StoreKeys, FigureUnit.Count) { Header = "threads" };
        Assert.True(NodeFigures.IsMore(threads));
        Assert.False(NodeFigures.IsMore(NodeFigure.Rss));

        using var folder = new TemporaryFolder();
        var run = RunFolder.Create(folder.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill1");
        var summary = Sample.Summary(run.RunId, complete: true);
        run.Write(summary with
        {
            Nodes = [summary.Nodes[0] with { More = new Dictionary<string, double> { ["max_threads"] = 12 } }],
        });
        var node = run.ReadSummary()!.Nodes[0];
        Assert.Equal((12, 100, 1.5), (node.Of(threads), node.Of(NodeFigure.Rss), node.Of(NodeFigure.Cpu)));
        Assert.Null(summary.Nodes[0].Of(threads));
    }

    private static NodeRow Row(double? cpu, long? rss) => new(
        0, "n0", "up", cpu, rss, null, null, null, null, null, null, null, null, null, null, null, "");
}
