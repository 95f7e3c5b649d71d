using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Stores;
using Testbed.Reports.Hunts;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Hunting;

public sealed class PairSearchTests
{
    private const ulong Seed = 7;
    private const long Milli = 1_000_000;

    private static HuntOptions Etcd => HuntOrderTests.Options(KnownSystems.Of("etcd"), spec => spec with { Nodes = 3 });

    [Fact]
    public void Every_pair_gets_a_run_before_any_gets_another_and_each_round_begins_with_the_classic_pairs()
    {
        var names = Pairs(Etcd.Scope.Clusters[0], 2 * 49).ConvertAll(pair => $"{pair.First} {pair.Second}");

        Assert.All(names.Chunk(49), round =>
        {
            Assert.Equal(49, round.Distinct().Count());
            Assert.Equal(
                ["partition:primary kill:all", "partition:primary kill:primary", "partition:primary partition:primary"],
                round[..3]);
        });
        Assert.NotEqual(names[..49], names[49..]);
    }

    [Theory]
    [InlineData("etcd")]
    [InlineData("ecc")]
    public void Both_faults_of_every_pair_are_planned_several_times_in_each_timing_that_the_pair_allows(string store)
    {
        var cluster = HuntOrderTests.Options(KnownSystems.Of(store)).Scope.Clusters[0];
        var pairs = Pairs(cluster, 49).Distinct().ToList();
        Assert.Contains(pairs, pair => pair.CanOverlap);
        foreach (var next in pairs)
        {
            var limits = cluster.Limits with { DurationNanos = 100_000 * Milli, AllowOutage = true };
            var schedule = new Schedule(limits, cluster.Kinds, new FaultRandom(Seed));
            var pace = new Pace(1000 * Milli, 500 * Milli, 0);

            var (pair, end) = new Episodes(schedule, pace).RepeatPair(next, 15_000 * Milli);

            var request = new FaultRequest { Faults = [.. schedule.Faults] };
            var plan = FaultPlanCompiler.Compile(request, limits with { DurationNanos = end }, Seed);
            var overlaps = pair.TriedIn(AsPlanned(plan)).Select(tried => tried.Overlaps).ToList();
            var why = $"seed {Seed}: {string.Join('\n', schedule.Faults)}";
            Assert.True(overlaps.Count >= 4 && overlaps.Count == pair.Starts.Count, why);
            Assert.True(overlaps.Count(each => each) == (pair.CanOverlap ? overlaps.Count / 2 : 0), why);
        }
    }

    [Fact]
    public void An_overlapping_fault_waits_for_the_successor_and_outlasts_the_first_fault()
    {
        var options = Etcd;
        var trial = PairTrials(options, failoverMillis: 1000)[1];

        var faults = options.RunOf(trial).CompileFaults().Faults;

        var second = faults.First(fault => fault.Trigger is not null);
        var first = faults.Last(fault => fault.Kind == FaultKinds.Partition && fault.AtNanos < second.AtNanos);
        Assert.Equal((FaultKinds.Kill, FaultTarget.Same), (second.Kind, second.Target));
        Assert.Equal(EventKind.NewLeader, second.Trigger!.Kind);
        Assert.True(second.HealAtNanos > first.HealAtNanos, $"seed {Seed}");
        Assert.Contains(faults, fault => fault.Kind == FaultKinds.Reset && fault.Trigger?.Event == "start-of kill");
        Assert.Equal(ClientMode.Pinned, trial.Mode);
    }

    [Fact]
    public void The_times_and_the_rate_of_a_pair_follow_the_failover_time_and_its_run_has_default_settings()
    {
        var fast = PairTrials(Etcd, failoverMillis: 500)[0];
        var slow = PairTrials(Etcd, failoverMillis: 2000)[0];

        Assert.Equal((480, 120), (fast.RatePerSecond, slow.RatePerSecond));
        Assert.Equal(4, (double)Gap(slow) / Gap(fast), tolerance: 0.05);
        Assert.Empty(fast.Settings);

        static long Gap(Trial trial) => trial.Pair!.Starts[0].SecondNanos - trial.Pair.Starts[0].FirstNanos;
    }

    [Fact]
    public void A_cluster_gets_only_the_pairs_that_it_must_survive()
    {
        var cluster = Etcd.Scope.Clusters[0];

        var withoutOutages = new PairSearch(cluster with { NeedsOperator = true }).Names.ToList();

        Assert.Equal(25, withoutOutages.Count);
        Assert.DoesNotContain(withoutOutages, pair => pair.Overlaps || pair.Second == "kill:all");
        Assert.Empty(new PairSearch(cluster with { Limits = cluster.Limits with { Tolerance = 0 } }).Names);
    }

    [Theory]
    [InlineData(1500, 1500, true)]
    [InlineData(2500, 2500, false)]
    [InlineData(500, 500, null)]
    [InlineData(2500, null, null)]
    [InlineData(2500, 3500, null)]
    public void A_pair_counts_as_it_really_happened(int killMillis, int? lastKillMillis, bool? overlaps)
    {
        var request = new FaultRequest { Faults = ["partition:primary|others@1s for 1s", "kill:all@3s for 300ms"] };
        var limits = Etcd.Scope.Clusters[0].Limits with { DurationNanos = 5000 * Milli, AllowOutage = true };
        int?[] millis = [1000, killMillis, killMillis, lastKillMillis];
        var pair = new OrderedPair(new(FaultKinds.Partition, "primary"), new(FaultKinds.Kill, "all"), CanOverlap: true)
        {
            Starts = [(1000 * Milli, 3000 * Milli)],
        };

        var run = Run(FaultPlanCompiler.Compile(request, limits, Seed), fault => millis[fault.Id - 1] * Milli);

        Assert.Equal(overlaps, pair.TriedIn(run).SingleOrDefault()?.Overlaps);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void Two_overlapping_partitions_count_only_if_they_cut_off_different_nodes(bool isOneNode, int pairs)
    {
        var request = new FaultRequest
        {
            Faults = ["partition:primary|others@1s for 2s", "partition:replica|others@2s for 2s"],
        };
        var limits = Etcd.Scope.Clusters[0].Limits with { DurationNanos = 5000 * Milli, AllowOutage = true };
        var first = new PairedFault(FaultKinds.Partition, "primary");
        var pair = new OrderedPair(first, first with { Target = "replica" }, CanOverlap: true)
        {
            Starts = [(1000 * Milli, 2000 * Milli)],
        };

        var run = Run(FaultPlanCompiler.Compile(request, limits, Seed), fault => fault.AtNanos, isOneNode);

        Assert.Equal(pairs, pair.TriedIn(run).Count());
    }

    [Fact]
    public void A_pair_that_could_outlast_the_deadline_needs_a_longer_shrink_time()
    {
        var patient = HuntOrderTests.Options(
            KnownSystems.Of("etcd"),
            spec => spec.With(HuntOptions.ShrinkTime, 900_000 * Milli, null) with { Nodes = 3 });

        Assert.Empty(PairTrials(Etcd, failoverMillis: 20_000));
        Assert.NotEmpty(PairTrials(patient, failoverMillis: 20_000));
    }

    [Fact]
    public void The_summary_names_the_pairs_that_were_tried_and_those_that_were_not()
    {
        using var directory = new ScratchDirectory();
        string[] faults = ["a", "b", "c"];
        bool[] timings = [true, false];
        var possible = from first in faults
                       from second in faults
                       from overlaps in timings
                       select new HuntPair(first, second, overlaps);
        HuntPair[] tried = [new("a", "a", false), new("a", "a", true), new("a", "a", false), new("a", "b", false)];
        var hunt = new HuntResult
        {
            Store = "store", Seed = Seed, Took = TimeSpan.FromMinutes(1),
            Choices = new([], [], [], []) { Pairs = [.. possible] },
            Counted = [new HuntRow("3 nodes", "set", "pinned") { Pairs = tried }],
            Refused = [], Uncounted = [], Alarms = [], Battery = [],
        };

        var text = HuntReport.Write(hunt, directory.FullPath, 200);

        Assert.Matches(@"pairs +a then a \(2 in sequence, 1 overlapping\), b \(1 in sequence\)\n", text);
        Assert.Matches(@"untested +pairs: a then b \(overlapping\), c\n +pairs that begin with: b, c\n", text);
    }

    private static List<OrderedPair> Pairs(HuntCluster cluster, int count)
    {
        var search = new PairSearch(cluster);
        var schedule = new Schedule(cluster.Limits, cluster.Kinds, new FaultRandom(Seed));
        return [.. Enumerable.Range(0, count).Select(_ => search.Next(schedule)!)];
    }

    private static List<Trial> PairTrials(HuntOptions options, long failoverMillis)
    {
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(failoverMillis, seconds: 30), []);
        var order = new HuntOrder(options.Scope, Seed);
        return [.. Enumerable.Range(0, 7).Select(_ => order.Next(known)).Where(trial => trial.Pair is not null)];
    }

    /// <summary>Returns a run in which every fault came on time, and every election took 900 ms.</summary>
    private static RunData AsPlanned(FaultPlan plan) =>
        Run(plan, fault => fault.AtNanos + (fault.Trigger is { } wait ? (900 * Milli) + wait.AfterNanos : 0));

    private static RunData Run(FaultPlan plan, Func<PlannedFault, long?> appliedAt, bool isOneNode = false)
    {
        var rows = (
            from fault in plan.Faults
            let applied = appliedAt(fault)
            let healed = applied + fault.HealAtNanos - fault.AtNanos
            let node = isOneNode ? "n0" : $"n{fault.Id}"
            select new FaultRow(fault.Id, fault.Kind.Name, node, 0, applied, applied, healed, healed, "", "")).ToList();
        return new RunData
        {
            Manifest = Sample.Manifest("r") with { FaultPlan = plan.ToJson() },
            Summary = Sample.Summary("r", complete: true).WithCauses([]) with { Faults = rows.ConvertAll(Metrics) },
            Faults = rows,
        };

        static FaultMetrics Metrics(FaultRow row) =>
            new(row.Id, row.Kind, row.Node, row.AppliedNs, row.HealedNs, null, null, null, null, null, null, 0);
    }
}
