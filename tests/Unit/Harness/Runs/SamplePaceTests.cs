using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Runs.Measurements;

namespace Testbed.Tests.Unit.Runs;

public sealed class SamplePaceTests
{
    private const long Milli = 1_000_000;

    [Theory]
    [InlineData(null, false)]
    [InlineData(9_000, false)]
    [InlineData(9_600, true)]
    [InlineData(11_900, true)]
    [InlineData(15_000, false)]
    [InlineData(20_000, true)]
    [InlineData(23_000, false)]
    public void Samples_are_frequent_around_a_kill_and_its_restart(int? millis, bool isFrequent) => Assert.Equal(
        isFrequent ? SamplePace.Frequent : SamplePace.Rare,
        SamplePace.At(millis * Milli, PlanOf(FaultKinds.Kill), isRecovering: false));

    [Fact]
    public void Samples_stay_frequent_while_a_node_recovers() =>
        Assert.Equal(SamplePace.Frequent, SamplePace.At(60_000 * Milli, PlanOf(FaultKinds.Kill), isRecovering: true));

    [Fact]
    public void Samples_are_always_frequent_under_other_faults() =>
        Assert.Equal(SamplePace.Frequent, SamplePace.At(0, PlanOf(FaultKinds.Pause), isRecovering: false));

    [Theory]
    [InlineData("max_rss_bytes", true)]
    [InlineData("cpu_seconds", false)]
    public void Only_a_threshold_on_a_peak_needs_frequent_samples(string metric, bool expected) =>
        Assert.Equal(expected, SamplePace.IsOnPeak(Threshold.Of(metric, "<", 1, "1")));

    private static FaultPlan PlanOf(FaultKind kind) => new()
    {
        Seed = 1,
        Faults =
        [
            new PlannedFault
            {
                Id = 1, Kind = kind, Target = FaultTarget.Node(0),
                AtNanos = 10_000 * Milli, HealAtNanos = 20_000 * Milli,
            },
        ],
    };
}
