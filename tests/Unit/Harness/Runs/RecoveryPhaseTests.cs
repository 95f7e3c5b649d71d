using Testbed.Faults;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Runs.Measurements;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>A node is killed at 6 s and is back at 10 s; operations succeed all the time.</summary>
public sealed class RecoveryPhaseTests : IDisposable
{
    private const long Second = 1_000_000_000;

    private readonly ScratchDirectory _scratch = new();
    private readonly FaultPlan _plan = new TestRun { Faults = new FaultRequest { Kill = 2 } }.Resolve().CompileFaults();
    private readonly List<string> _phases = [];
    private readonly PhaseTracker _tracker;
    private long? _caughtUp;
    private long _successes;

    public RecoveryPhaseTests()
    {
        var directory = RunDirectory.Create(_scratch.FullPath, DateTimeOffset.UnixEpoch, "ecc", "a", "kill2");
        _tracker = new PhaseTracker(_plan, PlainView.Quiet(TextWriter.Null),
            (name, from) => _phases.Add($"{name} {from / Second}"), directory, _ => { }, () => ++_successes)
        {
            AllCaughtUpNanos = () => _caughtUp,
        };
        _tracker.Begin(0, 20 * Second);
        _tracker.Updated(Applied(0, 6));
        _tracker.Updated(Applied(0, 6) with
        {
            State = FaultState.Healed, HealRequestedNanos = 9 * Second, HealedNanos = 10 * Second,
        });
        _tracker.Tick(12 * Second);
    }

    [Theory]
    [InlineData(14, "recovery 9, recovered 14, drain 20")]
    [InlineData(null, "recovery 9, drain 20")]
    public void Recovery_lasts_until_the_node_has_caught_up(int? second, string phases)
    {
        _caughtUp = second * Second;
        _tracker.Tick(15 * Second);
        _tracker.End(20 * Second);
        Assert.Equal("steady 0, fault 6, degraded 7, " + phases, string.Join(", ", _phases));
    }

    [Fact]
    public void A_fault_that_comes_while_the_node_catches_up_has_its_own_phases()
    {
        _tracker.Updated(Applied(1, 13));
        _tracker.Tick(15 * Second);
        Assert.Equal(["steady 0", "fault 6", "degraded 7", "recovery 9", "fault 13", "degraded 14"], _phases);
    }

    [Fact]
    public void A_late_tick_does_not_enter_the_degraded_phase_after_healing_has_begun()
    {
        _tracker.Updated(Applied(1, 13) with { HealRequestedNanos = 14 * Second });
        _tracker.Tick(15 * Second);
        Assert.Equal(["fault 13", "recovery 14"], _phases[^2..]);
    }

    public void Dispose() => _scratch.Dispose();

    private FaultRecord Applied(int index, int second) => new()
    {
        Fault = _plan.Faults[index], Node = index, State = FaultState.Applied, RequestedNanos = 0,
        AppliedNanos = second * Second,
    };
}
