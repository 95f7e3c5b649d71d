using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Faults;

/// <summary>Faults of the links between several nodes.</summary>
public sealed class SideFaultTests
{
    private const long Second = 1_000_000_000;

    private readonly VirtualClock _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Links_between_several_nodes_are_cut_whatever_else_these_meet()
    {
        var nodes = new FakeNodes(5, _time);
        var executor = new FaultExecutor(
            new FaultPlan
            {
                Seed = 1,
                Faults = [Cut(1, "n0,n1|n2,n3,n4", 1, 5), Kill(2, 0, 2, 3)],
            },
            new NodesWithLinks(nodes), () => _time.Nanos, nodes, time: _time);
        _time.Run(() => executor.RunAsync(Cancel));

        Assert.Equal(["cut n0,n1|n2,n3,n4", "2s kill n0", "3s start n0", "mend n0,n1|n2,n3,n4"], nodes.Actions);
        Assert.All(executor.Records, record => Assert.Equal(FaultState.Healed, record.State));
        Assert.Null(executor.Records[0].Node);
        Assert.Equal([0, 1], executor.Records[0].Away(5));
        Assert.Equal([0], executor.Records[1].Away(5));
    }

    [Fact]
    public void The_smaller_side_of_a_cut_counts_for_what_the_cluster_can_do_without()
    {
        var guard = new ToleranceGuard(2, restartsEmpty: false, _ => true);
        var cut = Cut(1, "n0,n1|n2,n3,n4", 1, 5);
        Assert.True(guard.TryAdmit(cut, 0, 1));
        Assert.False(guard.TryAdmit(Kill(2, 3, 2, 3), 3));
        Assert.True(guard.TryAdmit(Kill(3, 1, 2, 3), 1));
        guard.Updated(new FaultRecord { Fault = cut, State = FaultState.Healed, RequestedNanos = 0 });
        Assert.True(guard.TryAdmit(Kill(4, 3, 2, 3), 3));
    }

    private static PlannedFault Kill(int id, int node, int atSecond, int healSecond) => new()
    {
        Id = id, Kind = FaultKinds.Kill, Target = FaultTarget.Node(node), AtNanos = atSecond * Second,
        HealAtNanos = healSecond * Second,
    };

    private static PlannedFault Cut(int id, string sides, int atSecond, int healSecond)
    {
        Assert.True(FaultText.TryTarget(sides, out var target));
        return Kill(id, 0, atSecond, healSecond) with { Kind = FaultKinds.Partition, Target = target };
    }

    /// <summary>The same nodes, whose links can be cut.</summary>
    private sealed class NodesWithLinks(FakeNodes nodes) : INodeControl
    {
        public int Count => nodes.Count;

        public Task<int?> LeaderAsync(CancellationToken cancel) => nodes.LeaderAsync(cancel);

        public Task<FaultEvidence> InjectAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            node == FaultTarget.NoNode ? Say("cut", fault) : nodes.InjectAsync(fault, node, cancel);

        public Task<FaultEvidence> HealAsync(PlannedFault fault, int node, CancellationToken cancel) =>
            node == FaultTarget.NoNode ? Say("mend", fault) : nodes.HealAsync(fault, node, cancel);

        private Task<FaultEvidence> Say(string what, PlannedFault fault)
        {
            nodes.Actions.Add($"{what} {fault.Target}");
            return Task.FromResult<FaultEvidence>(what);
        }
    }
}
