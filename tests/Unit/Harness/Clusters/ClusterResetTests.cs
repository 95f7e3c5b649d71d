using System.Globalization;
using Testbed.Harness;
using Testbed.Harness.Runs.Persistent;
using Testbed.Harness.Stores;
using Testbed.Injectors;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>What decides whether a cluster is reset, from what its nodes say.</summary>
public sealed class ClusterResetTests
{
    private static readonly string[] Addresses = ["a:1", "a:2", "a:3"];

    private static NodeStatus Status(int node, string standing, uint incarnation, string strategy = "ecc") => new(
    [
        new("node", string.Create(CultureInfo.InvariantCulture, $"n{node}")), new("nodes", "3"),
        new("strategy", strategy), new("standing", standing),
        new("incarnation", incarnation.ToString(CultureInfo.InvariantCulture)),
    ]);

    [Fact]
    public void Every_node_of_a_lost_cluster_is_reset_under_its_own_incarnation() => Assert.Equal(
        [3u, 0u, 7u],
        ClusterReset.Check(
            Addresses, [Status(0, "lost", 3), Status(1, "ready", 0), Status(2, "starting", 7)]));

    [Fact]
    public void A_cluster_that_does_not_say_lost_is_left_alone() =>
        Wording.Hold(Assert.Throws<NodeControlException>(() => ClusterReset.Check(
            Addresses, [Status(0, "ready", 0), Status(1, "recovering", 1), Status(2, "ready", 0)])).Message);

    [Fact]
    public void A_node_that_does_not_answer_prevents_it() =>
        Wording.Hold(Assert.Throws<NodeControlException>(() => ClusterReset.Check(
            Addresses, [Status(0, "lost", 1), null, Status(2, "lost", 1)])).Message);

    [Fact]
    public void Raft_has_none() => Wording.Hold(Assert.Throws<UsageException>(() => ClusterReset.Check(
            Addresses, [.. Enumerable.Range(0, 3).Select(n => Status(n, "", 1, "raft"))])).Message);

    [Fact]
    public void All_nodes_of_the_cluster_must_be_named_once()
    {
        Wording.Hold(Assert.Throws<UsageException>(() =>
            ClusterReset.Check(
                Addresses, [Status(0, "lost", 1), Status(1, "lost", 1), Status(1, "lost", 1)])).Message);
        Wording.Hold(Assert.Throws<UsageException>(() =>
            ClusterReset.Check(Addresses[..2], [Status(0, "lost", 1), Status(1, "lost", 1)])).Message);
    }

    [Fact]
    public void A_rebuild_is_shown_while_it_runs_and_when_it_is_over()
    {
        var status = Status(1, "recovering", 1).ToDictionary();
        foreach (var (name, value) in new[]
        {
            ("came_back_empty", "1"), ("slots", "256"), ("slots_ready", "12"), ("rebuilt_bytes", "3000"),
            ("rebuild_read_bytes", "9500"), ("rebuild_ms", "400"), ("rebuild_left_ms", "8100"),
        })
        {
            status[name] = value;
        }

        Assert.Equal(["recovering", "12/256", "3000", "9500", "8.1 s left"],
            RebuildStatus.Cells(new NodeStatus(status).Rebuild));
        status["standing"] = "ready";
        Assert.Equal("took 0.4 s", RebuildStatus.Cells(new NodeStatus(status).Rebuild)[4]);
        status["came_back_empty"] = "0";
        Assert.Equal(["ready", "12/256", "", "", ""], RebuildStatus.Cells(new NodeStatus(status).Rebuild));
        Assert.Null(Status(0, "", 1, "raft").Rebuild);
        Assert.All(RebuildStatus.Cells(null), Assert.Empty);
    }
}
