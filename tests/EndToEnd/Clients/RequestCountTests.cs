using System.Diagnostics;
using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>
/// Compares the reported requests and new connections with those that arrive in front of real servers. Each condition
/// meets two loads at once, one with retries and one without.
/// </summary>
[Concurrent]
public sealed class RequestCountTests : IDisposable
{
    /// <summary>The requests that a client may send before it notices a closed socket.</summary>
    private const int LostInClosing = CountedLoad.Rate / 4;

    private readonly ScratchDirectory _files = new();
    private Cluster _cluster = null!;
    private string _store = "";
    private ulong _lastSeed;

    public static TheoryData<string> Stores => ["redis", "postgres", "mariadb", "mongodb", "etcd", "http", "nats", "raft"];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Theory]
    [MemberData(nameof(Stores))]
    [InlineData("ecc")]
    [InlineData("embedded")]
    public async Task A_server_gets_the_reported_load_and_no_resends_unless_it_restarts(string store)
    {
        await using var cluster = await StartAsync(store, store == "ecc" ? 2 : 1);

        await CountAsync("health", isFault: false, loads => AwaitOperationsAsync(loads, CountedLoad.Rate / 4));
        await Task.WhenAll(
            CountAsync("slow", isFault: false, SlowDownAsync), CountAsync("overload", isFault: false, OverloadAsync));

        // The other servers cannot be made to say that they are busy. Unit tests cover etcd's and HTTP's errors.
        if (store is "redis" or "postgres" or "mariadb" or "mongodb")
        {
            await CountAsync("quick errors", isFault: false, RefuseAsync);
        }

        await CountAsync("restart", isFault: true, RestartAsync);
        if (store == "ecc")
        {
            await CountAsync("slow restart", isFault: true, RestartSlowlyAsync);
        }
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task The_resends_and_connections_of_a_failover_are_reported(string store)
    {
        await using var cluster = await StartAsync(store, store is "etcd" or "http" or "nats" or "raft" ? 3 : 2);
        if (store == "mariadb")
        {
            await QueryAsync(1, "SET GLOBAL read_only = 1");
        }

        await CountAsync("failover", isFault: true, FailOverAsync);
    }

    private static Task AwaitOperationsAsync(CountedLoad[] loads, int count) =>
        Task.WhenAll(loads.Select(load => load.AwaitOperationsAsync(count)));

    /// <summary>Makes every response late.</summary>
    private static Task SlowDownAsync(CountedLoad[] loads)
    {
        Array.ForEach(loads, load => load.Delay = TimeSpan.FromMilliseconds(400));
        return AwaitOperationsAsync(loads, 3 * CountedLoad.Rate / 2);
    }

    /// <summary>Builds up a backlog, which a new connection's login would overtake.</summary>
    private static Task OverloadAsync(CountedLoad[] loads)
    {
        Array.ForEach(loads, load => load.ServiceTime = TimeSpan.FromSeconds(2.0 / CountedLoad.Rate));
        return AwaitOperationsAsync(loads, 3 * CountedLoad.Rate / 2);
    }

    private async Task CountAsync(string condition, bool isFault, Func<CountedLoad[], Task> apply)
    {
        await using var plain = new CountedLoad(condition, _cluster, retries: 0, ++_lastSeed);
        await using var retrying = new CountedLoad(condition, _cluster, retries: 1, ++_lastSeed);
        CountedLoad[] loads = [plain, retrying];
        await plain.ConnectAsync();
        await retrying.ConnectAsync();
        await Task.WhenAll(loads.Select(load => load.StartAsync()));

        await apply(loads);

        await Task.WhenAll(loads.Select(async load =>
        {
            if (isFault)
            {
                await load.AwaitServiceAsync();
                await load.EndAsync(LostInClosing);
                return;
            }

            // HTTP/1.1 can abandon a request only by closing its connection.
            var closes = _store == "http";
            await load.EndAsync(closes ? LostInClosing : 0);

            Assert.True(load.Reported.All(each => each.Requests == each.Attempts), $"{load}: requests were resent");
            Assert.True(load.HasKeptConnections || closes, $"{load}: a connection was replaced");
        }));
        Assert.True(
            isFault || condition == "health" || plain.Reported.Any(each => each.Answered < each.Offered),
            $"{plain}: the condition had no effect");
    }

    /// <summary>Makes the server answer at once that it is busy, or has run out of time.</summary>
    private async Task RefuseAsync(CountedLoad[] loads)
    {
        using var administrator = Administrator(0);
        var (before, after) = RefusalCommands();
        foreach (var command in before)
        {
            await administrator.QueryAsync(command, Cancel);
        }

        var script = _store == "redis" ? QueryAsync(0, "EVAL while(true)do\tend 0") : Task.CompletedTask;
        await AwaitOperationsAsync(loads, CountedLoad.Rate / 2);
        foreach (var command in after)
        {
            await administrator.QueryAsync(command, Cancel);
        }

        await script.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private (string[] Before, string[] After) RefusalCommands() => _store switch
    {
        "redis" => (["CONFIG SET lua-time-limit 1"], ["SCRIPT KILL"]),
        "postgres" => (
            ["SET lock_timeout = 0", "ALTER SYSTEM SET lock_timeout = 1", "SELECT pg_reload_conf()", "BEGIN", "LOCK testbed_kv"],
            ["COMMIT", "ALTER SYSTEM RESET lock_timeout", "SELECT pg_reload_conf()"]),
        "mariadb" => (
            ["CREATE TRIGGER busy BEFORE INSERT ON testbed_kv FOR EACH ROW SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1205"],
            ["DROP TRIGGER busy"]),
        _ => (
            ["{ configureFailPoint: 'failCommand', mode: 'alwaysOn', data: { failCommands: ['find', 'update'], errorCode: 50 } }"],
            ["{ configureFailPoint: 'failCommand', mode: 'off' }"]),
    };

    private async Task RestartAsync(CountedLoad[] loads)
    {
        await KillAsync(loads, 0);
        await _cluster.StartAsync(0, Cancel);
        Array.ForEach(loads, load => load.Relays[0].Listen());
    }

    /// <summary>Delays the first answers of the restarted node, so that the client asks only that node again.</summary>
    private async Task RestartSlowlyAsync(CountedLoad[] loads)
    {
        Array.ForEach(loads, load => load.FirstNodeDelay = TimeSpan.FromSeconds(1));
        await RestartAsync(loads);
        await AwaitOperationsAsync(loads, 3 * CountedLoad.Rate);
        Array.ForEach(loads, load => load.FirstNodeDelay = TimeSpan.Zero);
    }

    private async Task FailOverAsync(CountedLoad[] loads)
    {
        switch (_store)
        {
            case "mariadb":
                await QueryAsync(0, "SET GLOBAL read_only = 1");
                await QueryAsync(1, "SET GLOBAL read_only = 0");
                break;
            case "mongodb":
                await QueryAsync(await LeaderAsync(), "{ replSetStepDown: 20, secondaryCatchUpPeriodSecs: 15 }");
                break;
            case "redis":
                await KillAsync(loads, 0);
                await QueryAsync(1, "REPLICAOF NO ONE");
                break;
            case "postgres":
                await KillAsync(loads, 0);
                await QueryAsync(1, "SELECT pg_promote()");
                break;
            default:
                await KillAsync(loads, await LeaderAsync());
                break;
        }
    }

    private async Task KillAsync(CountedLoad[] loads, int node)
    {
        Array.ForEach(loads, load => load.Relays[node].Refuse());
        await _cluster.KillAsync(node, Cancel);
    }

    private async Task<int> LeaderAsync()
    {
        int? leader = null;
        for (var clock = Stopwatch.StartNew(); leader is null; leader = await _cluster.LeaderAsync(Cancel))
        {
            Assert.True(clock.Elapsed < TimeSpan.FromMinutes(1), "no leader was elected");
        }

        return leader.Value;
    }

    private INodeQueries Administrator(int node) => ((ExternalSystem)_cluster.Options.System).File.Client.Kind
        .OpenQueries!(new ExternalClientOptions { Nodes = [_cluster.Addresses[node]], Seed = 1 });

    private async Task QueryAsync(int node, string query)
    {
        using var administrator = Administrator(node);
        await administrator.QueryAsync(query, Cancel);
    }

    private async Task<Cluster> StartAsync(string store, int nodes)
    {
        if (store == "embedded")
        {
            Installed.Program("python3");
        }
        else if (store is not ("raft" or "ecc"))
        {
            StoreContractTests.Require(store == "http" ? "etcd" : store);
        }

        _store = store;
        var system = store switch
        {
            "http" => ExternalSystems.Load(Repository.Of("examples", "http", "etcd-gateway.json")),
            "embedded" => ExternalSystems.Load(Repository.Of("examples", "embedded", "sqlite.json")),
            "mariadb" => Variant(""" "nodes": { "max": 2 }, "start": { "roles": { "first": { "count": 2 } } } """),
            "mongodb" => Variant(""" "levels": { "fsync": ["--setParameter", "enableTestCommands=1"] } """),
            _ => KnownSystems.Find(store)!,
        };
        var options = new ClusterOptions
        {
            Strategy = store, System = system, Nodes = nodes, DataElements = 1, Seed = 1,
            Durability = system.DurabilityLevels.Where(level => level != Durability.Memory).Min(),
            LogDirectory = Path.Combine(_files.Path, "logs"), DataDirectory = Path.Combine(_files.Path, "data"),
        };
        _cluster = await Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
        return _cluster;
    }

    private ExternalSystem Variant(string keys)
    {
        var file = Path.Combine(_files.Path, "store.json");
        File.WriteAllText(file, $$"""{ "like": "{{_store}}", {{keys}} }""");
        return ExternalSystems.Load(file);
    }
}
