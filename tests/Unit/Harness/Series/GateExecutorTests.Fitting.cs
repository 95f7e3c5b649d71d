using Testbed.Results;

namespace Testbed.Tests.Unit.Series;

// A gate fits the rate and the lengths of its rounds to the store.
public sealed partial class GateExecutorTests
{
    [Theory]
    [InlineData(false, "--seed=1", 250)]
    [InlineData(true, "--seed=1", 1000)]
    [InlineData(false, "--rate=1000", 1000)]
    [InlineData(false, "--min-goodput=900", 1000)]
    public async Task Only_a_baseline_that_fills_the_machine_lowers_a_rate_on_which_nothing_depends(
        bool isCandidateBusy, string option, double rate)
    {
        _runs.Change = summary =>
        {
            var micros = IsCandidate(_runs.Made[^1]) == isCandidateBusy ? 1e9 : 1;
            return summary with
            {
                Bytes = summary.Bytes with { CpuMicrosPerOperation = micros }, Instrument = new(1, null, null),
            };
        };

        await GateAsync(WithoutCounters, _ => [], "--budget=1s", option);

        Assert.Equal([1000, 1000, rate, rate], _runs.Made.Select(run => run.RatePerSecond));
        Assert.Equal(rate < 1000, _runs.Output.Contains("250/s", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(200L, 2_250)]
    [InlineData(1_993L, 5_250)]
    [InlineData(60_000L, 7_550)]
    [InlineData(null, 7_550)]
    public async Task The_leader_stays_down_longer_than_the_last_failover_of_either_side(long? millis, long downMillis)
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            var nanos = IsCandidate(_runs.Made[^1]) ? millis * 1_000_000 : 1;
            FaultMetrics kill = new(1, "kill", "n1", 0, 0, null, null, null, null, null, CaughtUpNs: 1, 0);
            return (first ??= summary) with { Faults = [kill with { WriteStallNs = nanos }] };
        };

        await GateAsync(WithoutCounters, _ => [], "--strategy=raft", "--soak=0s", "--allow=follower-stall=off");

        var second = _runs.Made.FindAll(run => run.Context.Round.Name == "leader_kill")[2].CompileFaults().Faults[0];
        Assert.Equal(downMillis * 1_000_000, second.HealAtNanos - second.AtNanos);
    }

    [Fact]
    public async Task A_failover_of_unknown_length_does_not_erase_the_longest_one()
    {
        long?[] millis = [1_993, null, 200];
        Summary? first = null;
        _runs.Change = summary =>
        {
            var run = _runs.Made[^1];
            var nanos = millis[AttemptOf(run) % millis.Length] * 1_000_000;
            FaultMetrics kill = new(1, "kill", "n1", 0, 0, null, null, null, null, null, CaughtUpNs: 1, 0);
            first ??= summary;

            // A loss in every second round makes the gate go on killing leaders.
            var loses = run.Context.Round.Name == "leader_kill" && IsCandidate(run) && AttemptOf(run) % 2 == 0;
            var check = first.Check with { LostWrites = loses ? 1 : 0 };
            return first with { Check = check, Faults = [kill with { WriteStallNs = nanos }] };
        };

        await GateAsync(WithoutCounters, _ => [], "--strategy=raft", "--soak=0s", "--allow=follower-stall=off");

        var rounds = _runs.Made.Where(run => run.Context.Round.Name == "leader_kill" && IsCandidate(run));
        var kills = rounds.Take(1..4).Select(run => run.CompileFaults().Faults[0]);
        Assert.Equal([5_250, 7_550, 5_250], kills.Select(kill => (kill.HealAtNanos - kill.AtNanos) / 1_000_000));
    }

    [Fact]
    public async Task Clusters_that_are_slow_to_start_are_measured_for_longer_after_four_rounds()
    {
        Summary? first = null;
        _runs.Change = summary =>
        {
            var run = _runs.Made[^1];
            var isSlower = run.Context.Round.Name == "main" && IsCandidate(run) == (AttemptOf(run) % 2 == 1);
            first ??= summary;
            return first with { Bytes = first.Bytes with { CpuMicrosPerOperation = isSlower ? 120 : 100 } };
        };

        await GateAsync(WithoutCounters, _ => [], "--kill=0", "--soak=0s", "--allow=connections=off", "--budget=230s");

        var main = _runs.Made.Where(run => run.Context.Round.Name == "main" && IsCandidate(run));
        Assert.Equal([2, 2, 2, 2, 6, 6], main.Select(run => run.Load.DurationNanos / 1_000_000_000));
    }
}
