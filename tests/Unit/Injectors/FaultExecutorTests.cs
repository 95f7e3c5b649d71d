using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Faults;

public sealed class FaultExecutorTests
{
    private const long Second = 1_000_000_000;

    private readonly VirtualClock _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Faults_are_applied_observed_and_healed_at_their_times()
    {
        var nodes = new FakeNodes(5, _time);
        var executor = Executor(nodes, 5 * Second, Fault(1, FaultKinds.Kill, FaultTarget.Node(2), 10, 20),
            Fault(2, FaultKinds.Pause, FaultTarget.Node(4), 11, 12));
        Run(executor);
        Assert.Equal(["15s kill n2", "16s pause n4", "17s resume n4", "25s start n2"], nodes.Actions);
        var record = executor.Records[0];
        Assert.Equal(FaultState.Healed, record.State);
        Assert.Equal(2, record.Node);
        Assert.Equal("evidence of kill", record.Evidence);
        Assert.Equal("evidence of start", record.HealEvidence);
        Assert.Equal(15 * Second, record.RequestedNanos);
        Assert.Equal(15 * Second, record.AppliedNanos);
        Assert.Equal(15 * Second, record.ObservedNanos);
        Assert.Equal(25 * Second, record.HealRequestedNanos);
        Assert.Equal(25 * Second, record.HealedNanos);
        Assert.Equal(
            [FaultState.Requested, FaultState.Applied, FaultState.Healed],
            nodes.Log.Where(r => r.Fault.Id == 1).Select(r => r.State));
    }

    [Fact]
    public void A_fault_that_has_to_wait_keeps_its_length()
    {
        var executor = Executor(new FakeNodes(3, _time), 0, Fault(1, FaultKinds.Kill, FaultTarget.Node(0), 1, 5),
            Fault(2, FaultKinds.Pause, FaultTarget.Node(0), 2, 6));
        Run(executor);

        var pause = executor.Records[1];
        Assert.True(pause.AppliedNanos >= 5 * Second);
        Assert.Equal(4 * Second, pause.HealRequestedNanos - pause.AppliedNanos);
        Assert.Equal(6 * Second, pause.PlannedHealNanos);
    }

    [Fact]
    public void A_delayed_fault_ends_when_its_repetition_is_due()
    {
        var executor = Executor(new FakeNodes(3, _time), 0, Fault(1, FaultKinds.Kill, FaultTarget.Node(0), 1, 5),
            Fault(2, FaultKinds.Pause, FaultTarget.Node(0), 2, 6),
            Fault(3, FaultKinds.Pause, FaultTarget.Node(0), 7, 11));
        Run(executor);

        Assert.Equal(7 * Second, executor.Records[1].HealRequestedNanos);
    }

    [Fact]
    public void A_role_is_looked_up_when_its_time_comes()
    {
        var nodes = new FakeNodes(5, _time) { HasLeader = true };
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Kill, FaultTarget.Leader, 1, 9),
            Fault(2, FaultKinds.Kill, FaultTarget.Leader, 2, 9),
            Fault(3, FaultKinds.Pause, FaultTarget.Follower, 3, 4));
        Run(executor);
        Assert.Equal([0, 1], executor.Records.Take(2).Select(r => r.Node!.Value));
        Assert.InRange(executor.Records[2].Node!.Value, 3, 4);
    }

    [Fact]
    public void A_node_under_a_fault_is_waited_for_unless_it_is_planned_to_be_under_two()
    {
        var nodes = new FakeNodes(3, _time) { HasLeader = true };
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Kill, FaultTarget.Leader, 1, 5),
            Fault(2, FaultKinds.Pause, FaultTarget.Node(0), 3, 9),
            Fault(3, FaultKinds.Partition, FaultTarget.Node(2), 1, 5),
            Fault(4, FaultKinds.Throttle, FaultTarget.Node(2), 2, 3));
        Run(executor);
        Assert.All(executor.Records, record => Assert.Equal(FaultState.Healed, record.State));
        Assert.InRange(executor.Records[1].AppliedNanos!.Value, 5 * Second, 5 * Second + (Second / 5));
        Assert.Equal(
            ["1s partition n2", "2s throttle n2", "3s end of throttle n2", "5s end of partition n2"],
            nodes.Actions.Where(action => action.EndsWith("n2", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_leader_can_be_under_two_faults_that_go_together_and_no_others()
    {
        var nodes = new FakeNodes(3, _time) { HasLeader = true };
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Throttle, FaultTarget.Leader, 1, 9),
            Fault(2, FaultKinds.Partition, FaultTarget.Leader, 2, 8),
            Fault(3, FaultKinds.Pause, FaultTarget.Leader, 2, 3));
        Run(executor);
        Assert.Equal([0, 0, null], executor.Records.Select(record => record.Node));
        Assert.Equal(2 * Second, executor.Records[1].AppliedNanos);
        Wording.Hold(executor.Records[2].Evidence);
    }

    [Fact]
    public void Without_a_leader_a_role_fault_is_recorded_as_not_applied()
    {
        var nodes = new FakeNodes(3, _time);
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Kill, FaultTarget.Leader, 1, 2));
        Run(executor);
        var record = Assert.Single(executor.Records);
        Assert.Equal(FaultState.NotApplied, record.State);
        Assert.False(record.TookEffect);
        Assert.Null(record.AppliedNanos);
        Wording.Hold(record.Evidence);
        Assert.Empty(nodes.Actions);
    }

    [Fact]
    public async Task A_fault_on_a_node_that_is_down_already_had_no_effect()
    {
        var nodes = new FakeNodes(3, _time);
        nodes.Crash(1);
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Kill, FaultTarget.Node(1), 1, 2));
        Run(executor);
        Assert.Equal(FaultState.NotApplied, executor.Records[0].State);
        Assert.Equal("n1 is already down", executor.Records[0].Evidence);
        await executor.HealAllAsync(Cancel);
        Assert.Equal("down", nodes.States[1]);
    }

    [Fact]
    public void A_fault_that_the_cluster_has_no_means_for_was_not_applied()
    {
        var nodes = new FakeNodes(3, _time);
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Oom, FaultTarget.Node(1), 1, 2));
        Run(executor);
        Assert.Equal(FaultState.NotApplied, executor.Records[0].State);
        Wording.Hold(executor.Records[0].Evidence);
        Assert.Empty(nodes.Actions);
    }

    [Fact]
    public async Task Healing_all_undoes_what_the_plan_left_and_what_failed_before()
    {
        var nodes = new FakeNodes(5, _time);
        nodes.FailingStarts.Add(0);
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Kill, FaultTarget.Node(0), 1, 2),
            Fault(2, FaultKinds.Stop, FaultTarget.Node(1), 1, null),
            Fault(3, FaultKinds.Pause, FaultTarget.Node(2), 1, null));
        Run(executor);
        Assert.Equal(FaultState.NotHealed, executor.Records[0].State);
        Assert.Equal("n0 did not start", executor.Records[0].HealEvidence);
        Assert.Null(executor.Records[1].HealRequestedNanos);

        await executor.HealAllAsync(Cancel);
        Assert.All(executor.Records, r => Assert.Equal(FaultState.Healed, r.State));
        Assert.All(nodes.States, s => Assert.Equal("up", s));
        Assert.Equal(2 * Second, executor.Records[1].HealRequestedNanos);
    }

    [Fact]
    public async Task A_cancelled_plan_leaves_the_rest_undone_and_can_still_be_healed()
    {
        var nodes = new FakeNodes(5, _time);
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(2), _time);
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Kill, FaultTarget.Node(0), 1, 8),
            Fault(2, FaultKinds.Kill, FaultTarget.Node(1), 6, 8));
        Assert.ThrowsAny<OperationCanceledException>(() => _time.Run(() => executor.RunAsync(stop.Token)));
        await executor.HealAllAsync(Cancel);
        Assert.Equal(["1s kill n0", "2s start n0"], nodes.Actions);
    }

    [Fact]
    public void A_fault_waits_until_nodes_that_came_back_empty_have_caught_up()
    {
        var nodes = new FakeNodes(5, _time);
        var isCaughtUp = false;
        var guard = new ToleranceGuard(2, restartsEmpty: true, _ => isCaughtUp);
        var executor = Executor(nodes, guard, Fault(1, FaultKinds.Restart, FaultTarget.Node(0), 1, 1),
            Fault(2, FaultKinds.Kill, FaultTarget.Node(1), 2, 3),
            Fault(3, FaultKinds.Kill, FaultTarget.Node(2), 4, 5));
        _time.Run(async () =>
        {
            var run = executor.RunAsync(Cancel);
            await Task.Delay(TimeSpan.FromSeconds(8), _time, Cancel);
            Assert.DoesNotContain(nodes.Actions, action => action.Contains("n2", StringComparison.Ordinal));
            isCaughtUp = true;
            await run;
        });
        Assert.Contains(nodes.Actions, action => action.EndsWith("kill n2", StringComparison.Ordinal));
        Assert.All(executor.Records, record => Assert.Equal(FaultState.Healed, record.State));
    }

    [Fact]
    public void A_fault_that_the_cluster_would_not_survive_is_given_up_and_nodes_that_keep_their_data_hold_none_back()
    {
        PlannedFault[] faults =
        [
            Fault(1, FaultKinds.Kill, FaultTarget.Node(0), 1, 2),
            Fault(2, FaultKinds.Kill, FaultTarget.Node(1), 3, 4),
            Fault(3, FaultKinds.Kill, FaultTarget.Node(2), 5, 6),
        ];
        var forgetful = Executor(
            new FakeNodes(5, _time), new ToleranceGuard(2, restartsEmpty: true, _ => false), faults);
        Run(forgetful);
        Assert.Equal(
            [FaultState.Healed, FaultState.Healed, FaultState.NotApplied],
            forgetful.Records.Select(record => record.State));
        Assert.Contains("not caught up", forgetful.Records[2].Evidence, StringComparison.Ordinal);

        var durable = Executor(
            new FakeNodes(5, _time), new ToleranceGuard(1, restartsEmpty: false, _ => false), faults);
        Run(durable);
        Assert.All(durable.Records, record => Assert.Equal(FaultState.Healed, record.State));
    }

    [Fact]
    public void A_fault_that_its_healing_refutes_does_not_count_as_applied()
    {
        var nodes = new FakeNodes(3, _time) { HealEvidence = new Refuting() };
        var executor = Executor(nodes, 0, Fault(1, FaultKinds.Pause, FaultTarget.Node(0), 1, 2));
        Run(executor);
        Assert.Equal((false, "not as asked"), (executor.Records[0].TookEffect, executor.Records[0].Evidence));
    }

    [Fact]
    public void A_node_that_came_back_empty_counts_until_it_caught_up_whatever_else_it_meets()
    {
        var caughtUp = 0;
        var guard = new ToleranceGuard(1, restartsEmpty: true, fault => fault == caughtUp);
        var kill = Fault(1, FaultKinds.Kill, FaultTarget.Node(0), 1, 2);
        Assert.True(guard.TryAdmit(kill, 0));
        guard.Updated(Record(kill, FaultState.Healed));
        Assert.False(guard.TryAdmit(Fault(2, FaultKinds.Kill, FaultTarget.Node(1), 3, 4), 1));

        var failed = Fault(3, FaultKinds.Kill, FaultTarget.Node(0), 3, 4);
        Assert.True(guard.TryAdmit(failed, 0));
        guard.Updated(Record(failed, FaultState.NotApplied));
        Assert.False(guard.TryAdmit(Fault(4, FaultKinds.Kill, FaultTarget.Node(1), 5, 6), 1));

        var pause = Fault(5, FaultKinds.Pause, FaultTarget.Node(0), 5, 6);
        Assert.True(guard.TryAdmit(pause, 0));
        guard.Updated(Record(pause, FaultState.Healed));
        Assert.False(guard.TryAdmit(Fault(6, FaultKinds.Kill, FaultTarget.Node(1), 7, 8), 1));
        caughtUp = 5;
        Assert.True(guard.TryAdmit(Fault(7, FaultKinds.Kill, FaultTarget.Node(1), 7, 8), 1));
    }

    private static FaultRecord Record(PlannedFault fault, FaultState state) =>
        new() { Fault = fault, State = state, RequestedNanos = fault.AtNanos };

    private static PlannedFault Fault(
        int id, FaultKind kind, FaultTarget target, int atSecond, int? healSecond) => new()
    {
        Id = id,
        Kind = kind,
        Target = target,
        AtNanos = atSecond * Second,
        HealAtNanos = healSecond * Second,
    };

    private FaultExecutor Executor(FakeNodes nodes, long originNanos, params PlannedFault[] faults) => new(
        new FaultPlan { Seed = 1, Faults = faults }, nodes, () => _time.Nanos, nodes, originNanos, _time);

    private FaultExecutor Executor(
        FakeNodes nodes, ToleranceGuard guard, params PlannedFault[] faults) => new(
        new FaultPlan { Seed = 1, Faults = faults }, nodes, () => _time.Nanos, nodes, 0, _time, guard);

    private void Run(FaultExecutor executor) => _time.Run(() => executor.RunAsync(Cancel));

    private sealed record Refuting : FaultEvidence
    {
        public override string Refutation => "not as asked";

        protected override FormattableString Words => $"healed";
    }
}
