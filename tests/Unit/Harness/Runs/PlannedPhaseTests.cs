using Testbed.Harness.Planning;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Which phases a plan of faults makes.</summary>
public sealed class PlannedPhaseTests
{
    [Theory]
    [InlineData("", "warm-up -5, steady 0")]
    [InlineData("kill:n1@10s for 10s", "warm-up -5, steady 0, fault 10, degraded 11.5, recovered 20")]
    [InlineData("kill:n1@10s for 10s|kill:n2@11s for 10s",
        "warm-up -5, steady 0, fault 10, degraded 12.5, recovery 20, recovered 21")]
    [InlineData("kill:n1@10s for 1s|kill:n2@20s", "warm-up -5, steady 0, fault 10, recovered 11, fault 20, degraded 21.5")]
    [InlineData("kill:n1@29s", "warm-up -5, steady 0, fault 29")]
    public void Phases_follow_the_faults(string faults, string phases)
    {
        var options = new TestRun
        {
            Faults = new() { Faults = faults.Split('|', StringSplitOptions.RemoveEmptyEntries) },
        };
        Assert.Equal(phases, Planned(options));
    }

    [Fact]
    public void An_upgrade_is_a_phase_that_ends_when_nobody_knows_and_limits_may_name_it()
    {
        var options = new TestRun { UpgradeTo = "node", DurationNanos = 60_000_000_000 };
        Assert.Equal("warm-up -5, steady 0, upgrade 10", Planned(options));
        var run = options.Resolve();
        var scope = RunScope.Of(
            run.Data.Workload, run.CompileFaults(), run.Faults.UpgradeAtNanos, run.Load, run.Store, run.Place);
        Assert.Equal(["steady", "upgrade", "recovered"], scope.Phases);
    }

    private static string Planned(RunRequest options) => string.Join(", ", PlannedPhases
        .Of(options.CompileFaults(), options.Load.WarmupNanos, options.Load.DurationNanos,
            options.Faults.UpgradeAtNanos)
        .Select(phase => FormattableString.Invariant($"{phase.Name} {phase.FromNanos / 1e9}")));
}
