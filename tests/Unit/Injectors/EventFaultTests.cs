using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Faults;

public sealed class EventFaultTests
{
    private const long Second = 1_000_000_000;

    private readonly VirtualClock _time = new();
    private readonly FakeNodes _nodes;

    public EventFaultTests() => _nodes = new FakeNodes(5, _time) { HasLeader = true };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void The_nth_matching_call_is_held_until_its_node_is_killed()
    {
        var executor = Executor("kill:same@0s on rename *.tmp nth 2 for 1s");

        Run(executor, async () =>
        {
            Assert.True(Raise(1, "snapshot.tmp").IsCompleted);
            Assert.True(Raise(2, "snapshot").IsCompleted);
            await Raise(3, "log.tmp").WaitAsync(Cancel);
            Assert.Equal("down", _nodes.States[3]);
        });

        Assert.StartsWith("when n3 was about to rename log.tmp: ", executor.Records[0].Evidence, StringComparison.Ordinal);
        Assert.Equal("up", _nodes.States[3]);

        Task Raise(int node, string file) => _nodes.Events.Raise(new ClusterEvent(EventKind.Rename, node, file));
    }

    [Fact]
    public void A_fault_at_a_new_leader_meets_the_successor()
    {
        var executor = Executor("kill:leader@1s for 8s", "pause:same@0s on new-leader for 1s");

        Run(executor);

        Assert.Equal(1, executor.Records.Single(record => record.Fault.Kind == FaultKinds.Pause).Node);
    }

    [Fact]
    public void A_fault_follows_the_end_of_another_on_the_same_node()
    {
        var executor = Executor("kill:n4@1s for 1s", "pause:same@0s on end-of kill for 1s");

        Run(executor);

        Assert.Equal(["kill n4", "start n4", "pause n4", "resume n4"], _nodes.Actions.Select(each => each.Split(' ', 2)[1]));
    }

    [Theory]
    [InlineData(0, "", "its event did not occur (sync wal)")]
    [InlineData(2, "", "the trigger event occurred only 2 of the required 3 times (sync wal)")]
    [InlineData(2, " within 1s", "the trigger event occurred only 2 of the required 3 times before the deadline (sync wal)")]
    public void A_fault_whose_event_did_not_come_is_not_applied_and_says_so(int syncs, string limit, string why)
    {
        var executor = Executor($"kill:same@0s on sync wal nth 3{limit} for 1s");

        Run(executor, async () =>
        {
            for (var i = 0; i < syncs; i++)
            {
                await _nodes.Events.Raise(new ClusterEvent(EventKind.Sync, 0, "wal"));
            }
        });

        var record = Assert.Single(executor.Records);
        Assert.Equal((FaultState.NotApplied, why), (record.State, record.Evidence));
        Assert.Empty(_nodes.Actions);
    }

    private FaultExecutor Executor(params string[] faults)
    {
        var limits = new FaultLimits
        {
            Strategy = "fake", ClusterName = "fake", HasLeader = true, Nodes = 5, Tolerance = 2, DurationNanos = 60 * Second,
        };
        var plan = FaultPlanCompiler.Compile(new FaultRequest { Faults = faults }, limits, 1);
        return new FaultExecutor(plan, _nodes, () => _time.Nanos, _nodes, 0, _time) { EndNanos = limits.DurationNanos };
    }

    private void Run(FaultExecutor executor, Func<Task>? raiseEvents = null) =>
        _time.Run(() => Task.WhenAll(executor.RunAsync(Cancel), raiseEvents?.Invoke() ?? Task.CompletedTask));
}
