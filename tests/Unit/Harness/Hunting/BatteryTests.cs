using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Stores;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Hunting;

public sealed class BatteryTests
{
    private const long Second = 1_000_000_000;

    private static readonly HuntRow Counted = new("3 nodes", "cas", "pinned");

    [Theory]
    [InlineData("raft", 3, DurabilityLevel.Fsync, "partition of the primary, pause of the primary, kill of all nodes, power failure of all nodes")]
    [InlineData("raft", 2, DurabilityLevel.Os, "partition of the primary, pause of the primary, kill of all nodes")]
    [InlineData("raft", 3, DurabilityLevel.Memory, "partition of the primary, pause of the primary")]
    [InlineData("raft", 1, DurabilityLevel.Fsync, "pause of the node, kill of the node, power failure of the node")]
    [InlineData("ecc", 5, DurabilityLevel.Fsync, "partition of a node, pause of a node, kill of all nodes, power failure of all nodes")]
    public void A_store_gets_each_test_that_it_must_survive_and_a_reason_for_the_others(
        string store, int nodes, DurabilityLevel level, string expected)
    {
        var options = Options(store, nodes, level);
        var battery = new Battery(options.Scope);

        var trials = Pass(battery, FailingOverIn(1000));

        Assert.Equal(expected, string.Join(", ", trials.Select(trial => trial.Theme)));
        Assert.Equal(
            4 - trials.Count, battery.Results.Count(test => test is { State: BatteryState.Skipped, Remark: not null }));
        Assert.InRange(trials.Sum(trial => trial.DurationNanos), Second, 45 * Second);
        Assert.All(trials, trial =>
        {
            var faults = options.RunOf(trial).CompileFaults().Faults;
            var kind = Assert.Single(faults.Select(fault => fault.Kind).Distinct());
            Assert.Equal(kind.EndsNode ? nodes : 1, faults.Count(fault => fault.AtNanos < faults[0].HealAtNanos));
        });
    }

    [Fact]
    public void The_leader_loses_power_after_its_followers_and_stays_down_during_their_election()
    {
        var options = Options();

        var faults = options.RunOf(Pass(new Battery(options.Scope), FailingOverIn(1000))[^1]).CompileFaults().Faults;

        Assert.Equal(
            [FaultTarget.Follower, FaultTarget.Follower, FaultTarget.Leader],
            faults.Take(3).Select(fault => fault.Target));
        Assert.True(faults[2].AtNanos > faults[1].AtNanos);
        Assert.True(faults[2].HealAtNanos > faults[1].HealAtNanos + Second);
    }

    [Fact]
    public void A_leader_that_is_not_replaced_gets_one_longer_partition_and_the_result_says_so()
    {
        var battery = new Battery(Options().Scope);
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(60_000), []);
        battery.Record(battery.Next(new StoreKnowledge(), 1)!, Run(), Counted, known);
        Assert.Equal(BatteryState.Unfinished, battery.Results[0].State);

        var longer = battery.Next(known, 1)!;
        battery.Record(longer, Run(), Counted, known);

        Assert.Matches("^partition:primary.* for 15s", Assert.Single(longer.Faults));
        Assert.Equal(30_000_000_000, Options().RunOf(longer).Faults.FailoverWaitNanos);
        Assert.True(battery.Results[0] is { State: BatteryState.Passed, Remark: not null });
    }

    [Theory]
    [InlineData(CauseKind.LoadShed, null)]
    [InlineData(CauseKind.FaultHadNoEffect, "why")]
    public void An_inconclusive_test_is_retried_at_lower_rates_and_says_why_its_fault_was_not_injected(
        CauseKind cause, string? remark)
    {
        var battery = new Battery(Options().Scope);
        var known = FailingOverIn(1000);
        List<double?> rates = [];
        for (var run = 0; run < 10; run++)
        {
            if (battery.Next(known, 1) is { } trial && trial.BatteryFault == FaultKinds.Partition)
            {
                rates.Add(trial.RatePerSecond);
                battery.Record(trial, Run().WithCauses(new Cause(cause, "why")), counted: null, known);
            }
        }

        Assert.Equal([1000, 500, 330], rates);
        Assert.Equal((BatteryState.Unfinished, remark), (battery.Results[0].State, battery.Results[0].Remark));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    public void An_outage_has_not_passed_unless_all_nodes_were_down_at_once(int nodesHit, long gap)
    {
        var battery = new Battery(Options().Scope);

        Pass(battery, FailingOverIn(1000), Run(nodesHit, gap));

        Assert.Equal([true, true, false, false], battery.Results.Select(test => test.State == BatteryState.Passed));
    }

    [Fact]
    public void A_store_that_declares_a_slow_failover_is_waited_for_at_once_and_sets_the_pace()
    {
        var scope = Options().Scope;
        scope = scope with { Clusters = [scope.Clusters[0] with { MaxFailoverNanos = 45_000_000_000 }] };
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(21_000, seconds: 25), []);

        Assert.Equal(45_000_000_000, new Battery(scope).Next(new StoreKnowledge(), 1)!.FailoverWaitNanos);
        Assert.Equal(known.Failovers.MedianNanos, Pace.Of(known, scope.Clusters[0]).FailoverNanos);
        Assert.Equal(45_000_000_000, Pace.Of(new StoreKnowledge(), scope.Clusters[0]).FailoverWaitNanos);
    }

    [Fact]
    public void A_store_with_slow_failovers_still_gets_two_outages_of_each_kind()
    {
        var options = Options();
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(9_000, seconds: 15), []);

        var outages = Pass(new Battery(options.Scope), known).TakeLast(2);

        Assert.All(outages, trial => Assert.Equal(2 * 3, options.RunOf(trial).CompileFaults().Faults.Count));
    }

    [Fact]
    public void A_leader_that_is_replaced_only_after_the_partition_gets_a_longer_one()
    {
        var battery = new Battery(Options().Scope);
        var late = StoreKnowledgeTests.Failover(5_500);
        var nodes = Enumerable.Repeat(late.Summary.Nodes[0], 3).ToList();
        var counted = HuntRow.Of("3 nodes", "cas", "pinned", late with { Summary = late.Summary with { Nodes = nodes } });

        battery.Record(battery.Next(new StoreKnowledge(), 1)!, Run(), counted, new StoreKnowledge().With(late, []));

        Assert.Equal((1, BatteryState.Unfinished), (counted.LeaderChanges, battery.Results[0].State));
    }

    [Fact]
    public void A_passed_test_names_everything_that_limits_its_result()
    {
        var battery = new Battery(Options().Scope);
        var known = FailingOverIn(1000);
        var run = Run().WithCauses(new Cause(CauseKind.AllowedAnomaly, ""), new Cause(CauseKind.PartlyJudged, ""));
        run = run with { Faults = [run.Faults[0], run.Faults[0] with { AppliedNs = null }] };

        battery.Record(battery.Next(known, 1)!, run, Counted, known);

        Assert.Equal(BatteryState.Passed, battery.Results[0].State);
        Assert.Equal(
            "with anomalies that break no promise; not every promise could be checked; 1 of 2 faults were not injected; "
                + "the workload has no writes; no new primary was seen",
            battery.Results[0].Remark);
    }

    private static List<Trial> Pass(Battery battery, StoreKnowledge known, Summary? run = null)
    {
        List<Trial> trials = [];
        while (battery.Next(known, 1) is { } trial)
        {
            trials.Add(trial);
            battery.Record(trial, run ?? Run(nodesHit: 5), Counted, known);
        }

        return trials;
    }

    /// <param name="gap">The nanoseconds between the faults, each of which lasts for one nanosecond.</param>
    private static Summary Run(int nodesHit = 1, long gap = 0) => Sample.Summary("r", complete: true) with
    {
        Causes = [],
        Faults =
        [
            .. Enumerable.Range(0, nodesHit).Select(node => new FaultMetrics(
                node, "kill", $"n{node}", node * gap, (node * gap) + 1, null, null, null, null, null, null, 0)),
        ],
    };

    private static StoreKnowledge FailingOverIn(long millis) =>
        new StoreKnowledge().With(StoreKnowledgeTests.Failover(millis), []);

    private static HuntOptions Options(
        string store = "raft", int nodes = 3, DurabilityLevel level = DurabilityLevel.Fsync) =>
        HuntOrderTests.Options(KnownSystems.Of(store), spec => spec with { Nodes = nodes, Durability = level });
}
