using Testbed.Results;

namespace Testbed.Tests.Unit.Results;

public sealed class AvailabilityTests
{
    private const long Ms = 1_000_000;
    private const long Second = 1_000_000_000;

    [Fact]
    public void An_outage_of_writes_is_measured_in_windows()
    {
        // A kill at 10.05 s: writes fail for 0.5 s, reads go on.
        var windows = Windows(0, 300, (i, _) => i is >= 100 and < 105 ? "write-failed" : "ok");
        var metrics = Only(windows, Kill(10 * Second + 50 * Ms, healed: 20 * Second));
        Assert.Equal(0, metrics.DetectNs);
        Assert.Equal(450 * Ms, metrics.FirstSuccessNs);
        Assert.Equal(450 * Ms, metrics.FullRecoveryNs);
        Assert.Equal((4 * 190) + (95 * 200), metrics.OkWhileDown);
    }

    [Fact]
    public void While_a_node_was_down_counts_from_when_it_was_gone_and_not_from_when_it_was_told_to_end()
    {
        var windows = Windows(0, 300, (_, _) => "ok");
        var stop = Kill(10 * Second, healed: 20 * Second) with { ObservedNs = 10_250 * Ms };
        Assert.Equal(100 * 200, Only(windows, stop).OkWhileDown);
        var metrics = Assert.Single(Availability.Compute(windows, [stop], fault => fault.ObservedNs).Faults);
        Assert.Equal(97 * 200, metrics.OkWhileDown);
    }

    [Fact]
    public void Operations_that_wait_out_an_outage_succeed_when_they_end_and_not_while_it_lasts()
    {
        // Nobody answers from 10 s to 15 s; what was wanted meanwhile is answered just after.
        var windows = Windows(0, 300, (_, _) => "ok").Select(row =>
        {
            var waits = (15_050 * Ms - row.TNs) / 1000.0;
            return row.TNs < 10 * Second || row.TNs >= 15 * Second ? row
                : row with { LatencyP50Us = waits, LatencyP99Us = waits, LatencyMaxUs = waits };
        }).ToList();
        var metrics = Only(windows, Kill(10 * Second, healed: 15 * Second));
        Assert.Equal(0, metrics.OkWhileDown);
        Assert.Equal(5 * Second, metrics.FirstSuccessNs);
        Assert.Equal(
            [("read", 51 * 190, 190), ("update", 51 * 10, 10)],
            OperationTimes.Of(windows).Within(9_900 * Ms, 15 * Second)
                .Select(kind => (kind.Operation, (int)kind.Offered, (int)kind.Ok)));
    }

    [Fact]
    public void Of_a_window_as_many_have_ended_as_its_percentiles_say()
    {
        var times = OperationTimes.Of([new(0, "steady", "read", "ok", 200, 1000, 150_000, 900_000, 1, 1)]);
        Assert.Equal([0, 100, 198, 200],
            new[] { Ms / 2, 100 * Ms, 150 * Ms, 900 * Ms }.Select(until => times.Within(0, until)[0].Ok));
    }

    [Fact]
    public void Full_service_never_comes_before_the_first_success()
    {
        // What is due in the second after the kill waits 1.4 s; later operations are as fast as ever.
        var windows = Windows(0, 300, (_, _) => "ok").Select(row => row.TNs / Second != 10 ? row
            : row with { LatencyP50Us = 1.4e6, LatencyP99Us = 1.4e6, LatencyMaxUs = 1.4e6 }).ToList();
        var metrics = Only(windows, Kill(10 * Second, healed: 20 * Second));
        Assert.Equal((Second, Second), (metrics.FirstSuccessNs!.Value, metrics.FullRecoveryNs!.Value));
    }

    [Fact]
    public void A_fault_that_nobody_notices_costs_nothing()
    {
        var metrics = Only(Windows(0, 300, (_, _) => "ok"), Kill(10 * Second, healed: 20 * Second));
        Assert.Null(metrics.DetectNs);
        Assert.Equal((0, 0), (metrics.FirstSuccessNs!.Value, metrics.FullRecoveryNs!.Value));
    }

    [Fact]
    public void A_slow_answer_is_noticed_too()
    {
        var windows = Windows(0, 300, (_, _) => "ok").Select(row =>
            row.TNs == 103 * 100 * Ms ? row with { LatencyMaxUs = 60_000 } : row).ToList();
        Assert.Equal(300 * Ms, Only(windows, Kill(10 * Second, healed: 20 * Second)).DetectNs);
    }

    [Fact]
    public void A_return_that_is_noticed_is_told_from_a_fault_that_is_noticed()
    {
        // Nobody notices that two nodes are killed, only how the first one is started again at 15 s.
        var windows = Windows(0, 300, (_, _) => "ok").Select(row =>
            row.TNs == 151 * 100 * Ms ? row with { LatencyMaxUs = 60_000 } : row).ToList();
        FaultRow[] kills =
        [
            Kill(10 * Second, healed: 15 * Second), Kill(11 * Second, healed: 20 * Second) with { Id = 2 },
        ];
        Assert.All(Availability.Compute(windows, kills).Faults, metrics => Assert.Null(metrics.DetectNs));

        // A restart begins to be undone as soon as the node is gone.
        var restart = kills[0] with { HealRequestedNs = kills[0].ObservedNs };
        Assert.Equal(5_100 * Ms, Only(windows, restart).DetectNs);
    }

    [Fact]
    public void Recovery_needs_five_calm_seconds_and_is_unknown_when_the_run_ends_before()
    {
        var late = Windows(0, 300, (i, _) => i is >= 100 and < 140 ? "write-failed" : "ok");
        Assert.Equal(4 * Second, Only(late, Kill(10 * Second, null)).FullRecoveryNs);
        var never = Windows(0, 300, (i, _) => i is >= 100 and < 260 ? "write-failed" : "ok");
        Assert.Null(Only(never, Kill(10 * Second, null)).FullRecoveryNs);
        var slow = Windows(0, 300, (i, _) => i < 100 ? "ok" : "slow");
        Assert.Null(Only(slow, Kill(10 * Second, null)).FullRecoveryNs);
    }

    [Fact]
    public void Success_never_again_is_unknown()
    {
        var metrics = Only(
            Windows(0, 200, (i, _) => i >= 100 ? "write-failed" : "ok"), Kill(10 * Second, null));
        Assert.Null(metrics.FirstSuccessNs);
    }

    [Fact]
    public void A_fault_is_unavailable_for_the_sum_of_its_own_outages_and_that_is_unknown_without_a_list_of_them()
    {
        var windows = Windows(0, 300, (i, _) => i is >= 100 and < 105 ? "write-failed" : "ok");
        FaultRow[] kill = [Kill(10 * Second, healed: 12 * Second)];
        Outage[] outages =
        [
            new(10 * Second, 10_500 * Ms, 0, 500 * Ms), new(12 * Second, 12_200 * Ms, 100 * Ms, 200 * Ms),
            new(25 * Second, 26 * Second, Second, Second),
        ];

        Assert.Equal((100 * Ms, 700 * Ms), Unavailable(Incidents.Attribute(outages, AppliedFault.AllOf(kill, []))));
        Assert.Equal((0, 0), Unavailable([]));
        Assert.Equal((null, null), Unavailable(null));

        (long?, long?) Unavailable(List<Outage>? listed)
        {
            var fault = Assert.Single(Availability.Compute(windows, kill, outages: listed).Faults);
            return (fault.UnavailableReadNs, fault.UnavailableWriteNs);
        }
    }

    [Fact]
    public void A_fault_that_was_never_applied_has_no_metrics()
    {
        var metrics = Only(Windows(0, 100, (_, _) => "ok"),
            new FaultRow(1, "kill", "n1", 1, null, null, null, null, "", ""));
        Assert.Equal(
            new FaultMetrics(1, "kill", "n1", null, null, null, null, null, null, null, null, 0), metrics);
    }

    [Fact]
    public void Without_windows_or_faults_nothing_breaks()
    {
        Assert.Empty(Availability.Compute([], []).Faults);
        var metrics = Only([], Kill(Second, null));
        Assert.Null(metrics.FullRecoveryNs);
        Assert.Null(metrics.FirstSuccessNs);
    }

    [Fact]
    public void Load_and_warm_up_are_no_baseline()
    {
        var windows = Windows(0, 300, (_, _) => "ok")
            .Select(row => row.TNs < 9 * Second ? row with { Phase = "warm-up", Count = row.Count * 100 }
                : row).ToList();
        Assert.Equal(0, Only(windows, Kill(10 * Second, null)).FullRecoveryNs);
    }

    [Theory]
    [InlineData("slow", 220, 22, 12)]
    [InlineData("write-failed", 220, 22, 12)]
    [InlineData("slow", 240, 21, 14)]
    [InlineData("slow", 300, 45, null)]
    [InlineData("slow", 300, null, null)]
    [InlineData("slow", 300, 16, 0)]
    public void Service_is_not_full_again_before_a_rebuild_has_stopped_hurting(
        string harm, int untilWindow, int? caughtUpSecond, int? fullAfterSeconds)
    {
        // Nobody notices the kill at 10 s; the harm begins at 20 s.
        var windows = Windows(0, 300, (i, _) => i >= 200 && i < untilWindow ? harm : "ok");
        var metrics = Availability.Compute(
            windows, [Kill(10 * Second, healed: 15 * Second)], caughtUp: _ => caughtUpSecond * Second).Faults;
        Assert.Equal(fullAfterSeconds * Second, metrics[0].FullRecoveryNs);
    }

    [Fact]
    public void A_fault_that_was_over_before_anything_was_measured_disturbs_no_later_one()
    {
        var windows = Windows(0, 300, (_, _) => "ok")
            .Select(row => row.TNs < 5 * Second ? row with { Phase = "warm-up" } : row).ToList();
        var late = Kill(10 * Second, healed: 20 * Second) with { Id = 2 };
        Assert.Equal(
            Only(windows, late), Availability.Compute(windows, [Kill(Second, healed: 2 * Second), late]).Faults[1]);
        Assert.Null(Availability.Compute(windows, [Kill(Second, healed: null), late]).Faults[1].FullRecoveryNs);
    }

    [Theory]
    [InlineData(3_000, RecoveryState.Unnoticed)]
    [InlineData(14_000, RecoveryState.LatencyHigh)]
    public void A_higher_latency_needs_a_recovery_only_if_clients_notice_it(double p99Us, RecoveryState state)
    {
        var windows = Windows(0, 300, (_, _) => "ok")
            .Select(row => row.TNs < 10 * Second ? row : row with { LatencyP99Us = 1.5 * p99Us }).ToList();

        var (_, recoveries) = Availability.Compute(windows, [Kill(10 * Second, healed: 15 * Second)]);

        Assert.Equal(state, Assert.Single(recoveries).State);
    }

    [Theory]
    [InlineData(30, RecoveryState.Disturbed)]
    [InlineData(20, RecoveryState.LatencyHigh)]
    public void A_disturbance_excuses_only_the_time_that_it_lasts(int untilSecond, RecoveryState state)
    {
        var windows = Windows(0, 300, (i, _) => i < 100 ? "ok" : "slow");
        var conditions = new RunConditions { Disturbed = [new Period(10 * Second, untilSecond * Second)] };

        var (_, recoveries) =
            Availability.Compute(windows, [Kill(10 * Second, healed: 15 * Second)], conditions: conditions);

        Assert.Equal(state, Assert.Single(recoveries).State);
    }

    [Fact]
    public void A_disturbance_does_not_excuse_a_store_that_stopped_answering()
    {
        var windows = Windows(0, 400, (_, _) => "ok")
            .ConvertAll(row => row.TNs < 10 * Second ? row : row with { Outcome = "unknown" });
        var conditions = new RunConditions { Disturbed = [new Period(10 * Second, 40 * Second)] };

        var (_, recoveries) =
            Availability.Compute(windows, [Kill(10 * Second, healed: 15 * Second)], conditions: conditions);

        Assert.Equal(RecoveryState.GoodputDown, Assert.Single(recoveries).State);
        Assert.Null(recoveries[0].UndisturbedNs);
    }

    [Fact]
    public void A_fault_has_its_own_recovery_although_the_next_one_follows_soon()
    {
        var windows = Windows(0, 300, (i, _) => i is (>= 50 and < 60) or (>= 90 and < 130) ? "write-failed" : "ok");
        FaultRow[] kills = [Kill(5 * Second, healed: 6 * Second), Kill(9 * Second, 10 * Second) with { Id = 2 }];

        var (_, recoveries) = Availability.Compute(windows, kills);

        Assert.Equal([Second, 4 * Second], recoveries.Select(recovery => recovery.TookNs));
    }

    /// <summary>Clients notice the kill. Afterwards, the p99 and the median of both kinds change by factors.</summary>
    [Theory]
    [InlineData(200, 4, 4, RecoveryState.Recovered)]
    [InlineData(200, 20, 20, RecoveryState.LatencyHigh)]
    [InlineData(200, 20, 1, RecoveryState.LatencyHigh)]
    [InlineData(2_000, 2, 2, RecoveryState.Recovered)]
    [InlineData(2_000, 4, 2, RecoveryState.Recovered)]
    [InlineData(2_000, 4, 4, RecoveryState.LatencyHigh)]
    [InlineData(40_000, 1.4, 1.4, RecoveryState.Recovered)]
    [InlineData(40_000, 2, 1, RecoveryState.LatencyHigh)]
    public void The_drift_of_a_fast_store_is_no_missed_recovery(
        double p99Us, double factor, double medianFactor, RecoveryState state)
    {
        var windows = Windows(0, 300, (i, _) => i == 100 ? "write-failed" : "ok").ConvertAll(row => row with
        {
            LatencyP50Us = p99Us / 4 * (row.TNs < 10 * Second ? 1 : medianFactor),
            LatencyP99Us = p99Us * (row.TNs < 10 * Second ? 1 : factor),
        });

        var recovery = RecoveryIn(windows);

        Assert.Equal(state, recovery.State);
        Assert.Equal(
            recovery.HasFailed ? new(KindNames.Reads) { TypicalP99Us = factor * p99Us, BaselineP99Us = p99Us } : null,
            recovery.Shortfall);
    }

    [Theory]
    [InlineData(0, RecoveryState.Recovered)]
    [InlineData(10, RecoveryState.LatencyHigh)]
    public void A_stall_in_every_second_is_normal_if_the_baseline_had_it_too(int fromSecond, RecoveryState state)
    {
        var windows = Windows(0, 300, (_, _) => "ok").ConvertAll(row =>
            row.TNs >= fromSecond * Second && row.TNs % Second == 0 ? row with { LatencyMaxUs = 80_000 } : row);

        var recovery = RecoveryIn(windows);

        Assert.Equal((state, recovery.HasFailed ? 80_000 : null), (recovery.State, recovery.Shortfall?.LongestStallUs));
    }

    [Fact]
    public void Goodput_has_not_recovered_while_half_of_the_rare_writes_fail()
    {
        var windows = Windows(0, 300, (_, _) => "ok").SelectMany(row => row.TNs < 10 * Second || row.Operation == "read"
            ? [row] : (WindowRow[])[row with { Count = 5 }, row with { Count = 5, Outcome = "failed" }]);

        var recovery = RecoveryIn([.. windows]);

        Assert.Equal(RecoveryState.GoodputDown, recovery.State);
        Assert.Equal(new(KindNames.Writes) { GoodputPerSecond = 50, ExpectedPerSecond = 100 }, recovery.Shortfall);
    }

    [Fact]
    public void A_slow_second_shortly_before_the_end_leaves_the_recovery_unknown()
    {
        var windows = Windows(0, 300, (i, _) => i is >= 270 and < 280 ? "slow" : "ok");

        var (_, recoveries) = Availability.Compute(windows, [Kill(10 * Second, healed: 15 * Second)]);

        Assert.Equal(RecoveryState.TooShort, Assert.Single(recoveries).State);
    }

    [Theory]
    [InlineData(10_200, false)]
    [InlineData(10_800, true)]
    public void An_outage_is_the_stall_of_a_fault_only_if_it_is_attributed_to_that_fault(long healedMs, bool isOfBoth)
    {
        FaultRow[] kills = [Kill(10 * Second, healedMs * Ms), Kill(10_500 * Ms, 20 * Second) with { Id = 2 }];
        Outage shard = new(10_500 * Ms, 13_500 * Ms, 0, 3 * Second) { IsPartial = true };
        var outages = Incidents.Attribute([shard], AppliedFault.AllOf(kills, []));

        var (faults, _) = Availability.Compute(Windows(0, 300, (_, _) => "ok"), kills, outages: outages);

        Assert.Equal([isOfBoth, true], faults.Select(fault => fault.WriteStallNs == shard.WriteNs));
    }

    [Theory]
    [InlineData(10_550, true)]
    [InlineData(13_050, false)]
    public void The_symptoms_of_a_much_later_fault_do_not_make_an_earlier_one_noticed(long secondMs, bool isShared)
    {
        FaultRow[] kills = [Kill(10 * Second, 20 * Second), Kill(secondMs * Ms, 20 * Second) with { Id = 2 }];
        var windows = Windows(0, 300, (i, _) => i == secondMs / 100 ? "write-failed" : "ok");

        var (faults, _) = Availability.Compute(windows, kills);

        Assert.Equal([isShared, true], faults.Select(fault => fault.DetectNs is not null));
    }

    private static RecoveryMetrics RecoveryIn(List<WindowRow> windows) => Assert.Single(
        Availability.Compute(windows, [Kill(10 * Second, healed: 15 * Second)], caughtUp: _ => 15 * Second).Recoveries);

    private static FaultMetrics Only(IReadOnlyList<WindowRow> windows, FaultRow fault) =>
        Assert.Single(Availability.Compute(windows, [fault]).Faults);

    private static FaultRow Kill(long applied, long? healed) =>
        new(1, "kill", "n1", applied - 1, applied, applied + 1, healed, healed, "", "");

    /// <summary>190 reads and 10 writes per window.</summary>
    private static List<WindowRow> Windows(int from, int to, Func<int, string, string> outcome)
    {
        var rows = new List<WindowRow>();
        for (var i = from; i < to; i++)
        {
            var what = outcome(i, "");
            var p99 = what == "slow" ? 14_000 : 2000;
            rows.Add(new WindowRow(i * 100 * Ms, "steady", "read", "ok", 190, 500, p99, p99 + 100, 500, p99));
            rows.Add(new WindowRow(
                i * 100 * Ms, "steady", "update", what == "write-failed" ? "unknown" : "ok", 10, 700, 1900,
                2000, 700, 1900));
        }

        return rows;
    }
}
