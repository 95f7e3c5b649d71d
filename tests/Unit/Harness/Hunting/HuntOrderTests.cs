using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Machine;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Hunting;

public sealed class HuntOrderTests
{
    private const ulong Seed = 7;

    [Slow]
    [Fact]
    public void The_same_seed_gives_the_same_runs_and_another_gives_others()
    {
        var scope = Options(KnownSystems.Of("raft")).Scope;
        string[] Runs(ulong seed) =>
            [.. Trials(scope, 30, seed).Select(each => $"{each} {each.Seed} {string.Join(';', each.Faults)}")];

        Assert.Equal(Runs(Seed), Runs(Seed));
        Assert.NotEqual(Runs(Seed), Runs(Seed + 1));
    }

    [Slow]
    [Theory]
    [InlineData("raft", 0)]
    [InlineData("ecc", 0)]
    [InlineData("etcd", 0)]
    [InlineData("redis", 1)]
    [InlineData("redis", 2)]
    public void Every_run_can_be_made_and_has_only_faults_that_the_store_promises_to_survive(string store, int nodes)
    {
        var options = Options(KnownSystems.Of(store), spec => nodes == 0 ? spec : spec with { Nodes = nodes });
        foreach (var trial in Trials(options.Scope, 50))
        {
            var run = options.RunOf(trial);
            var kinds = run.CompileFaults().Faults.Select(fault => fault.Kind).ToList();
            var why = $"seed {Seed}: {run.Spec}";

            Assert.True(run.Store.Level == Durability.Fsync || !kinds.Contains(FaultKinds.PowerOff), why);
            Assert.True(kinds.Count(kind => kind.Harm == DataHarm.Damages) <= Math.Min(1, run.Store.Tolerance!.Value),
                why);
            Assert.False(
                run is { Faults.AllowOutage: true, Store.Level: Durability.Memory }
                    && kinds.Exists(kind => kind.EndsNode), why);
            Assert.False(run.Faults.AllowOutage && kinds.Exists(kind => kind.Empties), why);
            Assert.True(kinds.Count == 1 || kinds.TrueForAll(kind => kind.Harm != DataHarm.Damages), why);
        }
    }

    [Fact]
    public void After_a_closed_loop_without_faults_come_all_kinds_sizes_settings_and_actions()
    {
        var options = Options(KnownSystems.Of("etcd"));
        var trials = Trials(options.Scope, 100);
        var runs = trials.ConvertAll(trial => options.RunOf(trial));

        Assert.True(runs[0] is { Faults.Request.IsEmpty: true, RatePerSecond: null, Store.Nodes: 3,
            Store.Level: Durability.Fsync });
        Assert.Equal(
            options.Scope.Choices.Faults.Concat(["compact", "defragment"]).ToHashSet(),
            runs.SelectMany(run => run.CompileFaults().Faults).Select(fault => fault.Kind.Name).ToHashSet());
        Assert.Equal([1, 2, 3, 5], runs.Select(run => run.Store.Nodes).Distinct().Order());
        Assert.Equal(4, runs.Select(run => run.Place.NamedSettings.GetValueOrDefault("snapshot-count")).Distinct().Count());
        Assert.Equal(Enum.GetValues<ClientMode>().ToHashSet(), trials.Select(trial => trial.Mode).ToHashSet());
    }

    [Fact]
    public void A_coded_store_gets_no_cluster_that_is_too_small_for_a_code() =>
        Assert.Equal(3, Options(KnownSystems.Of("ecc")).Scope.Clusters.Min(cluster => cluster.Limits.Nodes));

    [Fact]
    public void A_store_that_fails_over_sooner_gets_more_faults_in_a_second()
    {
        var scope = Options(KnownSystems.Of("etcd"), spec => spec with { Nodes = 3 }).Scope;
        double FaultsPerNano(long failoverMillis)
        {
            var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(failoverMillis), []);
            var trials = Trials(scope, 30, known: known);
            return (double)trials.Sum(trial => trial.Faults.Count) / trials.Sum(trial => trial.DurationNanos);
        }

        Assert.True(FaultsPerNano(300) > 2 * FaultsPerNano(3000), $"seed {Seed}");
    }

    [Fact]
    public void A_store_with_slow_elections_gets_runs_with_room_for_them()
    {
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(9000, seconds: 15), []);
        var options = Options(KnownSystems.Of("nats"), spec => spec with { Nodes = 3 });

        Assert.Equal(
            new Pace(9_000_000_000, 250_000_000, 54_000_000_000) { FailoverWaitNanos = 36_000_000_000 },
            Pace.Of(known, options.Scope.Clusters[0]));
        Assert.All(
            Trials(options.Scope, 10, known: known).Skip(1),
            trial => Assert.NotEmpty(options.RunOf(trial).CompileFaults().Faults));
    }

    [Fact]
    public void A_killed_leader_waits_for_its_successor_once_the_store_has_shown_a_failover()
    {
        var options = Options(KnownSystems.Of("etcd"), spec => spec with { Nodes = 3 });
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(1000), []);
        var failover = Pace.Of(known, options.Scope.Clusters[0]).FailoverNanos;
        List<PlannedFault> LongKills(StoreKnowledge? knowledge) =>
        [
            .. Trials(options.Scope, 16, known: knowledge).Where(trial => trial.Pair is null)
                .SelectMany(trial => options.RunOf(trial).CompileFaults().Faults)
                .Where(fault => fault.Kind == FaultKinds.Kill && fault.Target == FaultTarget.Leader)
                .Where(fault => fault.HealAtNanos - fault.AtNanos >= 1.5 * failover),
        ];

        Assert.Equal([4 * failover], LongKills(known).Select(kill => kill.FailoverWaitNanos).Distinct());
        Assert.Equal([0L], LongKills(null).Select(kill => kill.FailoverWaitNanos).Distinct());
    }

    [Fact]
    public void The_rarest_log_lines_are_aimed_at_first()
    {
        string[] log = ["served a request 1", "served a request 2", "served a request 3", "installed snapshot 7",
            "became leader 1", "became leader 2"];
        var known = new StoreKnowledge().With(StoreKnowledgeTests.Failover(500), log);
        var options = Options(KnownSystems.Of("etcd"), spec => spec with { Nodes = 3 });

        var aims = Trials(options.Scope, 30, known: known)
            .Select(trial => options.RunOf(trial).CompileFaults().Faults.Select(fault => fault.Trigger)
                .Where(trigger => trigger?.Kind == EventKind.LogLine).Select(trigger => trigger!.Pattern).ToHashSet())
            .Where(patterns => patterns.Count > 0).ToList();

        Assert.Equal(["became leader", "installed snapshot"], aims[0].Order(StringComparer.Ordinal));
        Assert.Contains("served a request", aims[1]);
    }

    [Fact]
    public void A_lagging_follower_misses_an_action_of_the_leader_and_restarts_after_its_return()
    {
        var faults = Trials(Options(KnownSystems.Of("etcd")).Scope, 12)
            .Where(trial => trial.Theme == "lagging replica").SelectMany(trial => trial.Faults);

        Assert.Matches(@"(compact|defragment):primary.*\n(kill|power-off):same\S+ on end-of", string.Join('\n', faults));
    }

    [Fact]
    public void A_store_that_lacks_operations_gets_no_warning_about_the_mix_that_the_hunt_chose()
    {
        var options = Options(KnownSystems.Of("ecc"));
        options = options.Within(new() { Operations = { [OperationType.Delete] = "it has none" } });

        Assert.All(Trials(options.Scope, 12), trial =>
            Assert.Empty(options.RunOf(trial).Data.Warnings));
    }

    [Fact]
    public void What_the_user_says_holds_for_every_run()
    {
        var options = Options(KnownSystems.Of("raft"), spec =>
            (spec with { Workload = "a", Durability = DurabilityLevel.Os, Rate = 77 }).With(HuntOptions.Only, [FaultKinds.Pause], null));

        Assert.All(Trials(options.Scope, 30).Select(trial => options.RunOf(trial)), run =>
        {
            Assert.Equal(("a", Durability.Os, 77), (run.Data.WorkloadName, run.Store.Level, run.RatePerSecond));
            Assert.All(run.CompileFaults().Faults, fault => Assert.Equal(FaultKinds.Pause, fault.Kind));
        });
    }

    [Fact]
    public void What_a_store_cannot_be_given_is_named_and_refused_when_it_is_asked_for()
    {
        var store = ExternalSystems.Restore(Path.GetFullPath("/nowhere/mine.json"), """
            { "promises": "linearizable", "nodes": 1, "start": { "program": "mine" }, "client": "resp" }
            """);

        Assert.Superset(
            new HashSet<string> { "kill", "power-off", "corrupt", "workload e" },
            Options(store).Refused.Select(each => each.Name).ToHashSet());
        Assert.Throws<UsageException>(() =>
            Options(store, spec => spec.With(HuntOptions.Only, [FaultKinds.Kill], null)));
    }

    private static List<Trial> Trials(HuntScope scope, int count, ulong seed = Seed, StoreKnowledge? known = null)
    {
        var order = new HuntOrder(scope, seed);
        return [.. Enumerable.Range(0, count).Select(_ => order.Next(known ?? new StoreKnowledge()))];
    }

    internal static HuntOptions Options(SystemDescription store, Func<RunSpec, RunSpec>? change = null) =>
        new(
            (change ?? (spec => spec))(RunSpec.Empty.With(Flags.Strategy, store)),
            new RunContext("/", "/results", Seed) { Os = HostOs.Linux });
}
