using Testbed.Benchmarks.Support;
using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Whole runs on stores that are far away, or of which the user names only one address.</summary>
[Concurrent]
public sealed class DistantRunTests : IDisposable
{
    private readonly ScratchDirectory _files = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_distant_server_is_never_blamed_for_the_clients_pool()
    {
        await using var cluster = await StartAsync("postgres", 1);
        using var relay = new Relay(cluster.Addresses[0]) { RoundTrip = TimeSpan.FromMilliseconds(150) };
        var url = $"postgres://postgres@{relay.Address}/postgres";
        const string onePerKind = "--client-setting pool_size=1 --workload c";

        // A stall of the machine counts as the server's time, so the waits for the pool must be much longer than one.
        var (shared, _) = await RunAsync(url, 0, $"{onePerKind} --rate max --clients 6 --timeout 10s --duration 10s");
        var (unsent, told) = await RunAsync(url, 4, $"{onePerKind} --rate 50 --timeout 6s --duration 3s");

        Assert.InRange(shared.RoundTripNs!.Value, 150_000_000, long.MaxValue);
        Assert.True(shared.PoolWait is { ClientLimited: true, GaveUp: 0 }, shared.PoolWait?.ToString());
        Assert.Contains("connections limited the load", shared.VerdictReason, StringComparison.Ordinal);
        var reads = shared.Operations.Single(row => row.Phase == PhaseNames.Measured);
        Assert.True(reads.ServiceMeanUs < reads.LatencyMeanUs / 2, reads.ToString());

        Assert.Contains(unsent.Causes, cause => cause.Kind == CauseKind.ClientLimited);
        Assert.Contains("pool_size is 1", told, StringComparison.Ordinal);
        Assert.DoesNotContain(unsent.Outages!, outage => outage.Failed > 0);
    }

    [Fact]
    public async Task The_default_rate_is_lowered_to_half_of_the_free_connections()
    {
        await using var cluster = await StartAsync("postgres", 1);
        var options = new ExternalClientOptions { Nodes = cluster.Addresses, Seed = 1 };
        using (var queries = ClientKind.Postgres.OpenQueries!(options))
        {
            await queries.QueryAsync("CREATE ROLE ann LOGIN CONNECTION LIMIT 21", Cancel);
            await queries.QueryAsync("CREATE DATABASE app OWNER ann", Cancel);
        }

        using var relay = new Relay(cluster.Addresses[0]) { RoundTrip = TimeSpan.FromMilliseconds(100) };

        var (summary, told) = await RunAsync($"postgres://ann@{relay.Address}/app", 0, "--timeout 10s --duration 3s");

        Assert.Contains("the rate is lowered to", told, StringComparison.Ordinal);
        Assert.InRange(summary.ClientCounters["peak_connections"], 2, 8);
        Assert.Equal(0, summary.Operations.Sum(row => row.Failed + row.Unknown));
    }

    [Theory]
    [InlineData("mongodb")]
    [InlineData("redis")]
    public async Task One_member_or_one_Sentinel_leads_to_all_nodes(string store)
    {
        await using var cluster = await StartAsync(store, 2);
        var seed = store == "redis" ? cluster.FurtherAddresses["sentinel"][1] : cluster.Addresses[1];

        var (summary, _) = await RunAsync($"{store}://{seed}", 0, "--rate 20 --timeout 10s --duration 3s");

        if (store == "redis")
        {
            var (exitCode, _, error) = await HarnessProcess.RunAsync(
                "run", "--nodes", $"redis://{seed}", "--client-setting", "service=other", "--results", _files.Path);
            Assert.True(exitCode != 0 && error.Contains("monitors 'main'", StringComparison.Ordinal), error);
        }

        // A Sentinel learns of the replica up to ten seconds after its start.
        Assert.InRange(summary.Nodes.Count, store == "redis" ? 1 : 2, 2);
        Assert.Equal(0, summary.Operations.Sum(row => row.Failed + row.Unknown));
    }

    [Fact]
    public async Task One_etcd_member_reports_the_size_of_its_cluster()
    {
        await using var cluster = await StartAsync("etcd", 3);
        using var queries = ClientKind.Etcd.OpenQueries!(new() { Nodes = [cluster.Addresses[1]], Seed = 1 });

        Assert.Equal(3, (await queries.SurveyAsync(Cancel))?.Members);
    }

    /// <summary>Returns the summary, and the lines that the harness printed while it ran.</summary>
    private static async Task<(Summary Summary, string Told)> RunAsync(string url, int expected, string options)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--nodes", url, "--results", results.Root,
            .. $"--records 8 --warmup 0s --max-lag 10s --no-report {options}".Split(' '),
        ]);

        Assert.True(exitCode == expected, $"exit {exitCode}\n{output}\n{error}");
        return (results.Run.ReadSummary()!, error);
    }

    private Task<Cluster> StartAsync(string store, int nodes)
    {
        var system = StoreContractTests.Require(store);
        var options = new ClusterOptions
        {
            Strategy = store, System = system, Nodes = nodes, Seed = 1, Durability = system.DurabilityLevels.Min(),
            LogDirectory = Path.Combine(_files.Path, "logs"), DataDirectory = Path.Combine(_files.Path, "data"),
        };
        return Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
    }
}
