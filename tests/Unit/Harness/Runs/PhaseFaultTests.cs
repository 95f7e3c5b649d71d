using Testbed.Faults;
using Testbed.Harness.Runs.Chaos;
using Testbed.Tests.Unit.Faults;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Faults while records are loaded, in the warm-up, and while everything is read back.</summary>
public sealed class PhaseFaultTests
{
    private const long Second = 1_000_000_000;

    private readonly VirtualClock _time = new();
    private readonly FakeNodes _nodes;
    private readonly List<int> _healed = [];

    public PhaseFaultTests() => _nodes = new FakeNodes(3, _time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Each_phase_has_its_own_and_all_are_told_from_the_beginning_of_the_measured_time()
    {
        var faults = Of(
            Pause(1, FaultPhase.Load, 1), Pause(2, FaultPhase.WarmUp, 1), Pause(3, FaultPhase.Drain, 1));
        _time.Run(() => faults.LoadAsync(WorkAsync, Cancel));
        Assert.Equal([1], _healed);
        Assert.Empty(_nodes.Log);

        _time.Run(() => faults.WarmUpAsync(5 * Second, faults.Measured(10 * Second), Cancel));
        _time.Run(() => faults.DrainAsync(10 * Second, WorkAsync, Cancel));
        Assert.Equal(
            ["1s pause n1", "2s resume n1", "6s pause n2", "7s resume n2", "8s pause n0", "9s resume n0"],
            _nodes.Actions);
        Assert.Equal(
            [(1, -9 * Second), (2, -4 * Second), (3, -2 * Second)],
            _nodes.Log.Where(record => record.State == FaultState.Healed)
                .Select(record => (record.Fault.Id, record.Fault.AtNanos)));
    }

    [Fact]
    public void What_is_in_force_at_the_end_of_a_phase_is_undone_and_what_did_not_come_is_told()
    {
        var faults = Of(
            Pause(1, FaultPhase.Drain, 4) with { HealAtNanos = null }, Pause(2, FaultPhase.Drain, 50),
            Pause(3, FaultPhase.Drain, 50) with { IfPossible = true });

        _time.Run(() => faults.DrainAsync(0, WorkAsync, Cancel));
        Assert.Equal(2, _nodes.Actions.Count);
        Assert.All(_nodes.States, state => Assert.Equal("up", state));
        Assert.Equal(
            [(2, FaultState.NotApplied), (3, FaultState.Requested)],
            _nodes.Log.TakeLast(2).Select(record => (record.Fault.Id, record.State)));
        Wording.Hold(_nodes.Log[^1].Evidence);
    }

    [Fact]
    public void A_fault_of_another_phase_is_not_missing_from_the_measured_time()
    {
        var drain = Pause(1, FaultPhase.Drain, 1);
        Assert.True(Of(drain).AreIn(FaultPhase.Drain));
        Assert.False(Of(drain).AreIn(FaultPhase.Measured));
        Assert.False(Of(drain).IsOneMissing([]));
        Assert.True(Of(drain, Pause(2, FaultPhase.Measured, 1)).IsOneMissing([]));
    }

    private async Task<bool> WorkAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(5), _time, Cancel);
        return true;
    }

    private PhaseFaults Of(params PlannedFault[] faults) => new(
        new FaultPlan { Seed = 1, Faults = faults }, _nodes, () => _time.Nanos, _nodes, guard: null,
        (fault, _) => _healed.Add(fault), _time);

    private static PlannedFault Pause(int id, FaultPhase phase, int atSecond) => new()
    {
        Id = id, Kind = FaultKinds.Pause, Target = FaultTarget.Node(id % 3), AtNanos = atSecond * Second,
        HealAtNanos = (atSecond + 1) * Second, Phase = phase,
    };
}
