using Testbed.Client;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Tests the contract that every bundled description must meet.</summary>
public sealed class StoreContractTests
{
    private static readonly Dictionary<string, Case> Cases = new()
    {
        ["etcd"] = new("etcd", 3, "leader", "leader", IsLossless: true),
        ["redis"] = new("Redis", 3, "follower", "leader", IsLossless: false),
        ["redis-wait"] = new("Redis", 3, "follower", "follower", IsLossless: true),
        ["valkey"] = new("Valkey", 3, "leader", "follower", IsLossless: false),
        ["redis-cluster"] = new("Redis", 6, "n0", "n1", IsLossless: false),
        ["garnet"] = new("Garnet", 1, "n0", null, IsLossless: true),
        ["nats"] = new("NATS", 3, "leader", "follower", IsLossless: true),
        ["postgres"] = new("PostgreSQL", 3, "leader", "follower", IsLossless: true),
        ["zookeeper"] = new("ZooKeeper", 3, "leader", "follower", IsLossless: true),
    };

    // WeakSettingTests injects faults into the stores that are slow to start.
    public static TheoryData<string> Stores => [.. ExternalSystems.Names.Except(["mongodb", "mariadb", "galera", "patroni"])];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, Concurrent]
    [MemberData(nameof(Stores))]
    public async Task A_store_is_cut_off_and_killed_and_serves_again_and_every_answer_is_checked(string store)
    {
        var (system, expected) = (Require(store), Cases[store]);
        string[] partition = expected.CutOff is null ? [] : ["--fault", $"partition:{expected.CutOff}@500ms for 3s"];
        string[] slow = store == "etcd" ? ["--fault", "slow-link:follower@3700ms for 1s delay 20ms"] : [];
        string[] level = store == "zookeeper" ? [] : ["--durability", "os"];
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", system.Name, "--nodes", $"{expected.Nodes}", .. level, .. partition, .. slow,
            "--fault", $"kill:{expected.Killed}@{(expected.CutOff is null ? 1 : 5)}s for 1s", "--allow-outage",
            "--workload", "a", "--records", "200", "--rate", "200", "--warmup", "200ms", "--duration", "7s",
            "--max-lag", "10s", "--no-report", "--results", results.Root,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var (summary, manifest) = (results.Run.ReadSummary()!, results.Run.ReadManifest());
        Assert.True(summary.Verdict is VerdictKind.Valid or VerdictKind.Found, output);
        Assert.True(summary.ReadBack is { AnsweredKeys: 200 }, output);
        Assert.True(!expected.IsLossless || summary.Check.LostWrites == 0, output);
        Assert.Equal(1 + ((partition.Length + slow.Length) / 2), summary.Faults.Count);
        Assert.All(summary.Faults, fault => Assert.NotNull(fault.HealedNs));
        Assert.All(summary.Nodes, node => Assert.True(
            node is { CaughtUp: true, CpuSeconds: > 0, MaxRssBytes: > 0, NetworkTxBytes: null }, node.ToString()));
        Assert.Null(summary.Bytes.StoredPayloadBytes);
        Assert.Equal(store == "redis-cluster", summary.KeyAvailability is not null);
        Assert.Matches($@"^{expected.Name} \d+\.\d+", manifest.ClusterFacts["store"]);
        Assert.True(File.Exists(results.Run.In("system.json")));
        Assert.Empty(results.Orphans());
    }

    [Theory, Concurrent]
    [InlineData("etcd", 1)]
    [InlineData("garnet", 1)]
    [InlineData("redis-cluster", 3)]
    [InlineData("nats", 1)]
    [InlineData("postgres", 1)]
    [InlineData("zookeeper", 1)]
    public async Task Operations_mean_what_they_mean_in_the_built_in_stores(string store, int nodes)
    {
        var system = Require(store);
        using var files = new ScratchDirectory();
        await using var cluster = await Cluster.StartAsync(new ClusterOptions
        {
            Strategy = store, System = system, Nodes = nodes, Durability = system.DurabilityLevels[0], Seed = 1,
            LogDirectory = files.Path, DataDirectory = Path.Combine(files.Path, "data"),
        }, options => new ProcessHost(options), Cancel);
        await using var client = system.Client.Connect(
            new KvClientOptions { Strategy = store, Nodes = cluster.Addresses, Seed = 1 }, SystemSettings.None);
        await ClientContract.HoldsAsync(client, system.Client.CanScan);
        Assert.Null(client.Fault);
    }

    [Fact, ProcessLane]
    public async Task A_dead_shard_costs_its_share_of_the_keys_and_the_store_is_named_as_it_names_itself()
    {
        Require("redis-cluster");
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", "redis-cluster", "--node-program", Require("valkey").Launcher.Program!, "--nodes", "3",
            "--durability", "os", "--workload", "a", "--records", "300", "--rate", "300", "--warmup", "200ms",
            "--duration", "4s", "--max-lag", "10s", "--no-report", "--fault", "kill:n0@1s for 2s", "--allow-outage",
            "--limit", "keys_unavailable < 10%", "--results", results.Root,
        ]);

        Assert.True(exitCode == VerdictTable.MissedExitCode, $"exit {exitCode}\n{output}\n{error}");
        Assert.InRange(results.Run.ReadSummary()!.KeyAvailability!.LowestShare, 0.5, 0.8);
        Assert.Equal("Valkey Cluster", results.Run.ReadManifest().SystemFacts.Title);
    }

    internal static ExternalSystem Require(string store)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "links between external nodes are cut on Linux");
        var system = ExternalSystems.Find(store)!;
        Installed.Require(system.Launcher.Missing is null, system.Launcher.Missing ?? "");
        return system;
    }

    /// <param name="IsLossless">These faults lose no acknowledged write, whatever else the store promises.</param>
    private sealed record Case(string Name, int Nodes, string Killed, string? CutOff, bool IsLossless);
}
