using Testbed.Faults;
using Testbed.Harness.Planning;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

public sealed class WarmUpFaultTests
{
    private const long Second = 1_000_000_000;

    [Theory]
    [InlineData(1, "fault degraded")]
    [InlineData(2, "degraded")]
    public void A_node_killed_in_the_warm_up_stays_down_for_the_measured_time(int warmupSeconds, string phases)
    {
        using var memory = new MemoryRun();

        var run = memory.Make(
            1, $"--warmup={warmupSeconds}s", "--duration=3s", "--rate=100", "--fault=kill:n1@0s in warm-up");

        var measured = run.Summary.Phases.Where(phase => PhaseNames.OfMeasured.Contains(phase.Name)).ToList();
        var end = measured[0].StartNs + (3 * Second);
        Assert.Equal(phases, string.Join(' ', measured.Select(phase => phase.Name)));
        Assert.InRange(Assert.Single(run.Summary.Faults).HealedNs ?? 0, end, end + Second);
        Assert.Equal(0, run.Summary.ExitCode);

        var plan = new FaultPlan { Seed = 1, Faults = run.Run.PlannedFaults };
        var planned = PlannedPhases.Of(plan, warmupSeconds * Second, 3 * Second).Skip(1);
        Assert.Equal(phases, string.Join(' ', planned.Select(phase => phase.Name)));
    }
}
