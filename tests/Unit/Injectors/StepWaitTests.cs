using Testbed.Faults;
using Testbed.Injectors;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Faults;

/// <summary>A plan of 5 s kills the leader from 1 to 2 s and from 3 to 4 s.</summary>
public sealed class StepWaitTests
{
    private const long Second = 1_000_000_000;

    private readonly VirtualClock _time = new();

    [Theory]
    [InlineData(0, 0, 0, new[] { 1, 2, 3, 4, 5 })]
    [InlineData(7, 0, 0, new[] { 1, 7, 8, 9, 10 })]
    [InlineData(5, 7, 0, new[] { 1, 7, 8, 9, 10 })]
    [InlineData(0, 0, 6, new[] { 1, 2, 6, 7, 8 })]
    [InlineData(99, 0, 0, new[] { 1, 12, 13, 24, 25 })]
    [InlineData(99, 99, 99, new[] { 1, 12, 23, 34, 45 })]
    public void Restarts_kills_and_the_end_wait_for_the_cluster_up_to_the_limit(
        int successorAt, int servedAt, int recoveredAt, int[] seconds) =>
        AssertTimes(10, Kill(1), successorAt, servedAt, recoveredAt, seconds);

    [Theory]
    [InlineData(0, new[] { 1, 2, 3, 4, 5 })]
    [InlineData(5, new[] { 1, 5, 6, 7, 8 })]
    [InlineData(99, new[] { 1, 8, 9, 10, 11 })]
    public void A_kill_with_its_own_wait_is_the_only_one_that_waits(int successorAt, int[] seconds) =>
        AssertTimes(0, Kill(1) with { FailoverWaitNanos = 6 * Second }, successorAt, 0, 99, seconds);

    private void AssertTimes(
        int limit, PlannedFault first, int successorAt, int servedAt, int recoveredAt, int[] seconds)
    {
        var nodes = new FakeNodes(3, _time) { HasLeader = true };
        var plan = new FaultPlan { Seed = 1, Faults = [first, Kill(3)] };
        var waiter = new ScheduleWaiter(plan, limit * Second, mayFailOver: true, () => _time.Nanos, _time)
        {
            Successes = () => Math.Max(0, _time.Nanos - (servedAt * Second)),
            HasSuccessor = () => _time.Nanos >= successorAt * Second,
            HasRecovered = _ => _time.Nanos >= recoveredAt * Second,
        };
        var executor = new FaultExecutor(plan, nodes, () => _time.Nanos, nodes, 0, _time)
        {
            EndNanos = 5 * Second, Waiter = waiter,
        };

        _time.Run(() => executor.RunAsync(TestContext.Current.CancellationToken));

        var times = executor.Records.SelectMany(kill => new[] { kill.AppliedNanos, kill.HealedNanos });
        Assert.Equal(seconds, times.Append(executor.EndNanos).Select(nanos => (int)(nanos!.Value / Second)));
        Assert.All(executor.Records, kill => Assert.Equal(kill.PlannedHealNanos, kill.HealRequestedNanos));
        Assert.InRange(executor.HeldNanos, 0, waiter.MaxNanos);
    }

    private static PlannedFault Kill(int second) => new()
    {
        Id = second, Kind = FaultKinds.Kill, Target = FaultTarget.Leader, AtNanos = second * Second,
        HealAtNanos = (second + 1) * Second,
    };
}
