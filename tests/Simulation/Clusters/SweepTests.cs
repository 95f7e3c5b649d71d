using System.Collections.Concurrent;
using System.Globalization;
using Testbed.Faults;
using Testbed.Simulator;

namespace Testbed.Tests.Simulation.Clusters;

/// <summary>
/// Whole clusters in virtual time. TESTBED_SIMULATION_SEEDS makes the sweep longer, TESTBED_SIMULATION_FIRST
/// begins it elsewhere; <c>harness simulate</c> does the same without tests.
/// </summary>
public sealed class SweepTests(ITestOutputHelper output)
{
    private const ulong DefaultSeeds = 500;

    // Not those of the trace hashes, which run in the quick tier too.
    [Theory]
    [InlineData(SimulatedStrategy.Raft)]
    [InlineData(SimulatedStrategy.Ecc)]
    public void A_few_clusters_under_faults_violate_nothing_and_recover(SimulatedStrategy strategy) =>
        Sweep(strategy, first: 501, count: 25);

    [Slow]
    [Theory]
    [InlineData(SimulatedStrategy.Raft)]
    [InlineData(SimulatedStrategy.Ecc)]
    public void Clusters_under_faults_violate_nothing_and_recover(SimulatedStrategy strategy)
    {
        var first = Number("TESTBED_SIMULATION_FIRST") ?? 1;
        var coverage = Sweep(strategy, first, Number("TESTBED_SIMULATION_SEEDS") ?? DefaultSeeds);
        Assert.All(Rare(strategy), name => Assert.True(coverage.ContainsKey(name), name));
    }

    [Theory]
    [InlineData(SimulatedStrategy.Raft)]
    [InlineData(SimulatedStrategy.Ecc)]
    public void Clusters_across_sites_violate_nothing_and_recover(SimulatedStrategy strategy) => Sweep(
        strategy, Number("TESTBED_SIMULATION_FIRST") ?? 1, Number("TESTBED_SIMULATION_SEEDS") ?? 12, AcrossSites);

    [Theory]
    [InlineData(SimulatedStrategy.Raft)]
    [InlineData(SimulatedStrategy.Ecc)]
    public void A_cluster_with_disks_forms_although_its_nodes_crash_during_the_bootstrap(SimulatedStrategy strategy)
    {
        var first = Number("TESTBED_SIMULATION_FIRST") ?? 1;
        var coverage = Sweep(strategy, first, Number("TESTBED_SIMULATION_SEEDS") ?? 20, CrashingAtOnce);
        Assert.DoesNotContain("lost", coverage.Keys);
    }

    [Slow]
    [Theory]
    [InlineData(SimulatedStrategy.Raft)]
    [InlineData(SimulatedStrategy.Ecc)]
    public void A_seed_replays_bit_for_bit(SimulatedStrategy strategy)
    {
        for (var seed = 1UL; seed <= 40; seed++)
        {
            var options = new SimulationOptions { Strategy = strategy, Seed = seed };
            var first = Testbed.Simulator.Simulation.Run(options);
            var second = Testbed.Simulator.Simulation.Run(options with { Trace = _ => { } });
            Assert.Equal(first.TraceHash, second.TraceHash);
            Assert.Equal(first.Events, second.Events);
            Assert.Equal(first.Operations, second.Operations);
        }
    }

    private static SimScenario AcrossSites(SimulatedStrategy strategy, ulong seed)
    {
        long[] roundTripsMicros = [400, 20_000, 50_000];
        var shape = ClusterShape.Draw(strategy, seed, plant: null) with
        {
            SiteRoundTripMicros = roundTripsMicros[seed % 3],
        };
        return new SimScenario(shape, FaultSampler.Draw(shape));
    }

    private static SimScenario CrashingAtOnce(SimulatedStrategy strategy, ulong seed)
    {
        var shape = ClusterShape.Draw(strategy, seed, plant: null) with
        {
            Volatile = false, Fsync = true, MayLose = false, FaultyMicros = 1_000_000, KillMicros = 0,
            KillsClaimants = false, OrphanAgeMicros = 2_000_000,
        };
        var random = SimRandom.For(seed, Concern.Faults, 0);
        SimFaultKind[] kinds = [SimFaultKinds.PowerLoss, SimFaultKinds.PowerLossOfAll, SimFaultKinds.Partition];
        var withinMicros = random.Of(3_000L, 20_000, 120_000, 400_000);
        var faults = Enumerable.Range(1, 6).Select(number => new SimFault
        {
            Number = number,
            Kind = random.Of(kinds),
            Target = FaultTarget.Node((int)random.Below(shape.Founders)),
            AtMicros = 100 + random.Below(withinMicros),
            ForMicros = 1 + random.Below(withinMicros),
            Detail = random.Next(),
        });
        return new SimScenario(shape, [.. faults]);
    }

    private ConcurrentDictionary<string, long> Sweep(
        SimulatedStrategy strategy, ulong first, ulong count,
        Func<SimulatedStrategy, ulong, SimScenario>? scenarioOf = null)
    {
        output.WriteLine($"{strategy}: seeds {first} to {first + count - 1}");
        var coverage = new ConcurrentDictionary<string, long>(StringComparer.Ordinal);
        var failures = new ConcurrentQueue<string>();
        long answered = 0;
        Parallel.For((long)first, (long)(first + count), seed =>
        {
            var result = Testbed.Simulator.Simulation.Run(new SimulationOptions
            {
                Strategy = strategy, Seed = (ulong)seed, Scenario = scenarioOf?.Invoke(strategy, (ulong)seed),
            });
            if (result.Violation is { } violation)
            {
                failures.Enqueue($"seed {seed}: {violation} ({result.Description})");
            }

            Interlocked.Add(ref answered, result.Operations.Ok);
            foreach (var (name, times) in result.Coverage)
            {
                coverage.AddOrUpdate(name, times, (_, before) => before + times);
            }
        });
        output.WriteLine($"{answered} operations answered");
        output.WriteLine(string.Join(", ", coverage.OrderBy(c => c.Key, StringComparer.Ordinal)
            .Select(c => $"{c.Key} {c.Value}")));
        Assert.True(failures.IsEmpty, string.Join('\n', failures));
        Assert.True(answered > 100 * (long)count, "the faults leave too little to check");
        return coverage;
    }

    private static string[] Rare(SimulatedStrategy strategy)
    {
        string[] common =
        [
            "recoveries", "stream_breaks", "refused_corrupt_log", "disk_deaths", "failed_starts",
            "fault_PowerLoss",
            "fault_PowerLossOfAll", "fault_ClockDrift", "fault_HalfOpen", "fault_PartitionIn", "fault_Bridge",
            "patient_restarts", "hasty_restarts", "rolled_restarts", "torn_tails", "log_cut", "log_zeroed",
            "log_emptied", "log_removed", "log_gone", "logs_put_aside",
        ];
        string[] own = strategy == SimulatedStrategy.Raft
            ?
            [
                "terms_with_leader", "hunted_leaders", "fault_Wipe", "operator_AddLearner",
                "operator_Promote",
                "operator_Remove", "leader_transfers", "members_replaced", "snapshots_installed",
                "checkpoints",
                "retries_deduplicated", "lost",
            ]
            :
            [
                "retags", "hedges", "width_steps", "degraded_reads", "read_restarts", "pins", "fills",
                "widens", "adopted_fins",
                "rebuild_keys", "checkpoints", "orphans_dropped", "lost_refusals", "tombstone_keys",
                "killed_claimants", "late_claims", "renewals",
            ];
        return [.. common, .. own];
    }

    private static ulong? Number(string variable) => ulong.TryParse(
        Environment.GetEnvironmentVariable(variable), NumberStyles.None, CultureInfo.InvariantCulture,
        out var number)
        ? number
        : null;
}
