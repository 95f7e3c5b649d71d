using System.Globalization;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>
/// Puts an <see cref="Application"/> beside each bundled client, on a server that is near a limit. Whatever the harness
/// is asked to do, it refuses, stops or holds back, and the application is unharmed.
/// </summary>
[Concurrent]
public sealed class SharedServerTests : IDisposable
{
    private const int Refused = 64;
    private const int Stopped = 4;
    private const string Modest = "--workload a --rate 50 --duration 1s";
    private const string Greedy = "--workload a --rate max --clients 64 --duration 2s";
    private const string Endless = "--rate max --clients 2 --duration 2m";
    private const string Unknown = "the free space of";

    private readonly ScratchDirectory _files = new();
    private readonly string[] _addresses = [.. StartedNode.FreeAddresses(2)];
    private string _nodes = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Address => _addresses[0];

    private string Port => Address.Split(':')[1];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("redis-server", "allkeys-lru")]
    [InlineData("valkey-server", "noeviction")]
    public async Task Records_and_values_in_flight_stay_within_maxmemory(string program, string policy)
    {
        using var server = Start(program, $"--bind 127.0.0.1 --port {Port} --maxmemory 30mb --maxmemory-policy {policy}");
        await using var application = await BesideAsync(ClientKind.Resp, $"redis://{Address}");

        await RefusesTooManyRecordsAsync(policy);
        await RunAsync(Refused, "values in flight", $"--records 20 --value-size 512KiB {Greedy}");
        await RunAsync(Stopped, policy, $"--workload set --value-size 8KiB {Endless}");
        await LoadAsync(0, "20 records of", "--records 20 --value-size 512KiB");
        await RunAsync(Refused, "values in flight", $"--data-set d {Greedy}");
        await RunAsync(0, "will add no records", "--data-set d --workload a --rate max --clients 2 --duration 1s");

        await application.AssertUnharmedAsync();
    }

    [Fact]
    public async Task A_Redis_user_without_INFO_gets_a_small_default_load_and_two_warnings()
    {
        using var server = Start("redis-server", $"--bind 127.0.0.1 --port {Port} --maxmemory 8mb --maxmemory-policy allkeys-lru");
        await using var application = await BesideAsync(ClientKind.Resp, $"redis://ann:her-secret@{Address}");
        await application.AskAsync("ACL SETUSER ann on >her-secret ~* +@all -info");

        await WarnsOfUnknownSpaceAsync();
        await LoadAsync(0, "will write 1,000 records", "");
        await RunAsync(0, Unknown, $"--data-set d {Modest}");

        await application.AssertUnharmedAsync();
    }

    [Fact]
    public async Task Garnet_keeps_its_oldest_records()
    {
        using var server = Start("garnet-server", $"--bind 127.0.0.1 --port {Port} --memory 16m --page 1m --index 16m");
        await using var application = await BesideAsync(ClientKind.Resp, $"{Address} --system garnet --cluster attach");

        await RefusesTooManyRecordsAsync("--memory");
        await RunAsync(Refused, "--memory", $"--records 20 --value-size 513KiB {Modest}");
        await LoadsAndRunsOnADataSetAsync();
        await RunAsync(Stopped, "--memory", $"--workload set --value-size 2KiB {Endless}");

        await application.AssertUnharmedAsync();
    }

    [Fact]
    public async Task The_revisions_of_etcd_stay_within_its_quota()
    {
        using var server = StartEtcd();
        await using var application = await BesideAsync(ClientKind.Etcd, $"etcd://{Address}");

        await RefusesTooManyRecordsAsync("quota");
        await RunAsync(Refused, "records", "--workload c --records 85000 --value-size 32 --rate 50 --clean-up");
        await RunAsync(Refused, "revisions", "--workload a --records 1000 --rate 1500 --duration 18s");
        await RunAsync(0, "25 updates take", $"--records 20 {Modest}");
        await LoadAsync(0, "20 records of", "--records 20 --value-size 8KiB");
        await RunAsync(Refused, "full speed", $"--data-set d {Greedy}");
        await RunAsync(Stopped, "quota", $"--data-set d --workload a {Endless}");

        await application.AssertUnharmedAsync();
    }

    [Fact]
    public async Task An_etcd_that_is_already_read_only_is_refused_with_the_remedy()
    {
        using var server = StartEtcd();
        await using var application = await BesideAsync(ClientKind.Etcd, $"etcd://{Address}");
        await application.AssertUnharmedAsync();
        await using var client = ClientKind.Etcd.Connect(new ExternalClientOptions { Nodes = [Address], Seed = 1 });
        var value = new byte[1 << 20];
        for (var puts = 0; (await client.PutAsync("k"u8.ToArray(), value, TimeSpan.FromSeconds(30))).Reason is null; puts++)
        {
            Assert.True(puts < 500, "the quota has no effect");
        }

        using var queries = ClientKind.Etcd.OpenQueries!(new ExternalClientOptions { Nodes = [Address], Seed = 1 });
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var polls = 0; (await queries.SpaceAsync(Cancel)).Alarm is null; polls++)
        {
            Assert.True(polls < 300, "there is no alarm");
            await poll.WaitForNextTickAsync(Cancel);
        }

        await ExpectAsync(VerdictTable.VoidExitCode, "etcdctl alarm disarm", $"run --nodes {_nodes} --dry-run");
    }

    [Fact]
    public async Task A_NATS_account_keeps_some_of_its_storage()
    {
        File.WriteAllText(In("nats.conf"), $$"""
            listen: "{{Address}}"
            jetstream { store_dir: "{{In("nats")}}" }
            accounts { shop { jetstream { max_file: 16MB }, users: [{ user: ann, password: "her-secret" }] } }
            """);
        using var server = Start("nats-server", $"-c {In("nats.conf")}");
        await using var application = await BesideAsync(
            ClientKind.Nats, $"nats://ann:her-secret@{Address}", "user=ann", "password=her-secret");

        await RefusesTooManyRecordsAsync("max_file");
        await LoadsAndRunsOnADataSetAsync();
        await ExpectAsync(0, "reads are direct gets", $"run --nodes {_nodes} --records 20 --dry-run");
        await RunAsync(Stopped, "max_file", $"--workload set --value-size 8KiB {Endless}");

        await application.AssertUnharmedAsync();
    }

    [Theory]
    [InlineData("", "on this server")]
    [InlineData("jetstream { store_dir: js }", "for this user's account")]
    public async Task A_NATS_without_JetStream_is_refused_before_the_run(string jetStream, string where)
    {
        File.WriteAllLines(In("nats.conf"),
            [$"listen: \"{Address}\"", jetStream, "accounts { shop { users: [{ user: ann, password: \"her-secret\" }] } }"]);
        using var server = Start("nats-server", $"-c {In("nats.conf")}");

        await ExpectAsync(Stopped, $"JetStream is not enabled {where}", $"run --nodes nats://ann:her-secret@{Address} --dry-run");
    }

    [Fact]
    public async Task The_disk_of_MongoDB_keeps_space_for_its_journal()
    {
        RealStore.Require("mongod", "mongodb from conda-forge");
        using var server = new RealStore("unshare", Environment.IsPrivilegedProcess ? "-m" : "-Urm", "/bin/sh", "-c",
            "mkdir db && mount -t tmpfs -o size=800m disk db && exec mongod --dbpath db --nounixsocket "
            + $"--bind_ip 127.0.0.1 --port {Port} --wiredTigerCacheSizeGB 0.25");
        await using var application = await BesideAsync(ClientKind.MongoDb, $"mongodb://{Address}/bench", "database=shop");

        await RefusesTooManyRecordsAsync("(disk)");
        await LoadsAndRunsOnADataSetAsync();
        await RunAsync(0, "updates take", $"--records 20 {Modest}");

        await application.AssertUnharmedAsync();
    }

    [Fact]
    public async Task PostgreSQL_keeps_connections_free()
    {
        await using var cluster = await StartAsync("postgres");
        var server = cluster.Addresses[0];
        await AdministerAsync(ClientKind.Postgres, server, "CREATE ROLE ann LOGIN", "CREATE ROLE bob LOGIN CONNECTION LIMIT 4",
            "CREATE DATABASE shop OWNER ann CONNECTION LIMIT 20");
        _addresses[0] = server;
        await using var application =
            await BesideAsync(ClientKind.Postgres, $"postgres://bob@{server}/shop", "user=ann", "database=shop");

        await RunAsync(Refused, "free connections", Modest);
        _nodes = $"postgres://ann@{server}/shop";
        await WarnsOfUnknownSpaceAsync();
        await AsksForManyConnectionsAsync("free ones");
        await ExpectAsync(0, "default, isolation=read-committed", $"run --nodes {_nodes} --workload append --dry-run");

        await application.AssertUnharmedAsync();
        Assert.DoesNotContain("too many connections", File.ReadAllText(In("logs/n0.log")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(15)]
    [InlineData(5)]
    public async Task A_pooler_in_session_mode_keeps_connections_free(int poolSize)
    {
        await using var cluster = await StartAsync("postgres");
        await AdministerAsync(ClientKind.Postgres, cluster.Addresses[0], "CREATE DATABASE shop");
        File.WriteAllText(In("users"), "\"postgres\" \"\"\n");
        File.WriteAllLines(In("pooler.ini"),
        [
            "[databases]", $"postgres = host=127.0.0.1 port={cluster.Addresses[0].Split(':')[1]} dbname=shop",
            "[pgbouncer]", "listen_addr=127.0.0.1", $"listen_port={Port}", "unix_socket_dir=", "auth_type=trust",
            $"auth_file={In("users")}", $"default_pool_size={poolSize}", Environment.IsPrivilegedProcess ? "user=nobody" : "",
        ]);
        using var pooler = Start("pgbouncer", In("pooler.ini"));
        await using var application = await BesideAsync(ClientKind.Postgres, $"postgres://postgres@{Address}/postgres");

        if (poolSize == 5)
        {
            await RunAsync(Refused, "the pooler is known to have", Modest);
            await application.AssertUnharmedAsync();
            return;
        }

        await RunAsync(Refused, "fewer --connections", $"--connections 8 {Modest}");
        await AsksForManyConnectionsAsync("pool_size=");

        // The pooler keeps its connections to the server, so their number is that of its clients at the peak.
        await application.AssertUnharmedAsync();
        var peak = await application.AskAsync("SELECT count(*) FROM pg_stat_activity WHERE datname = 'shop'");
        Assert.InRange(int.Parse(peak, CultureInfo.InvariantCulture), 4, poolSize - 1);
    }

    [Fact]
    public async Task Pgpool_counts_as_a_pooler_although_it_passes_on_the_servers_process_id()
    {
        await using var cluster = await StartAsync("postgres");
        File.WriteAllText(In("pcp.conf"), "");
        File.WriteAllLines(In("pgpool.conf"),
        [
            "backend_clustering_mode='streaming_replication'", "num_init_children=20", "listen_addresses='127.0.0.1'",
            $"port={Port}", "pcp_listen_addresses='127.0.0.1'", $"pcp_port={_addresses[1].Split(':')[1]}",
            "pool_passwd=''", "sr_check_period=0", "sr_check_user='postgres'", $"pid_file_name='{In("pgpool.pid")}'",
            "socket_dir='.'", "unix_socket_directories='.'", "pcp_socket_dir='.'", "logdir='.'",
            "backend_hostname0='127.0.0.1'", $"backend_port0={cluster.Addresses[0].Split(':')[1]}", "backend_weight0=1",
        ]);
        using var pooler = Start("pgpool", $"-n -f {In("pgpool.conf")} -F {In("pcp.conf")}");
        try
        {
            await using var application = await BesideAsync(ClientKind.Postgres, $"postgres://postgres@{Address}/postgres");

            var (summary, _) = await RunAsync(0, "of a pooler's", $"--records 20 {Greedy}");

            Assert.InRange(summary!.ClientCounters["peak_connections"], 1, 5);
            await application.AssertUnharmedAsync();
        }
        finally
        {
            // A kill would leave its child processes and its shared memory behind.
            await Tool.MustAsync(PathOf("pgpool"), ["-f", In("pgpool.conf"), "-m", "immediate", "stop"]);
        }
    }

    [Theory]
    [InlineData("postgres", "postgres")]
    [InlineData("mariadb", "root")]
    public async Task A_proxy_with_a_lower_limit_than_its_server_keeps_connections_free(string store, string user)
    {
        const int maxConnections = 24;
        await using var cluster = await StartAsync(store);
        File.WriteAllLines(In("haproxy.cfg"),
            ["listen store", $"bind {Address}", $"server only {cluster.Addresses[0]} maxconn {maxConnections}"]);
        using var proxy = Start("haproxy", $"-db -n 200 -f {In("haproxy.cfg")}");
        var kind = StoreContractTests.Require(store).File.Client.Kind;
        await using var application = await BesideAsync(kind, $"{store}://{user}@{Address}");

        var (summary, _) = await RunAsync(0, "half of the proxy's", $"--records 20 {Greedy}");

        Assert.InRange(summary!.ClientCounters["peak_connections"], 1, maxConnections / 2);
        await application.AssertUnharmedAsync();
    }

    [Fact]
    public async Task No_dry_run_tries_the_limit_of_a_proxy()
    {
        await using var cluster = await StartAsync("mariadb");
        File.WriteAllLines(In("haproxy.cfg"), ["listen store", $"bind {Address}", $"server only {cluster.Addresses[0]}"]);
        using var proxy = Start("haproxy", $"-db -n 200 -f {In("haproxy.cfg")}");
        await using var application = await BesideAsync(ClientKind.MySql, $"mysql://root@{Address}");

        foreach (var command in (string[])["run", "find-rate --max-read-p99 1s", "compare --vary rate=10,20"])
        {
            await ExpectAsync(0, "the run will first open up to", $"{command} --nodes {_nodes} --dry-run");
        }

        // The trial would take about 90.
        var peak = await application.AskAsync("SHOW GLOBAL STATUS LIKE 'Max_used_connections'");
        Assert.InRange(int.Parse(peak.Split(' ')[1], CultureInfo.InvariantCulture), 1, 15);
    }

    [Fact]
    public async Task A_dry_run_refuses_a_database_that_Redis_lacks()
    {
        using var server = Start("redis-server", $"--bind 127.0.0.1 --port {Port}");
        await using var application = await BesideAsync(ClientKind.Resp, $"redis://{Address}");

        await ExpectAsync(Stopped, "cannot select database 99", $"run --nodes {_nodes}/99 --dry-run");
    }

    [Fact]
    public async Task Redis_keeps_its_last_connections()
    {
        using var server = Start("redis-server", $"--bind 127.0.0.1 --port {Port} --maxclients 16 --maxmemory 30mb");
        await using var application = await BesideAsync(ClientKind.Resp, $"redis://{Address}");

        await RunAsync(Refused, "free connections", $"--records 20 --connections 8 {Modest}");
        await RunAsync(0, "20 records", $"--records 20 {Greedy}");

        await application.AssertUnharmedAsync();
        Assert.Contains("rejected_connections:0", await application.AskAsync("INFO stats"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task MariaDB_keeps_connections_free()
    {
        const int maxConnections = 24;
        await using var cluster = await StartAsync("mariadb");
        _addresses[0] = cluster.Addresses[0];
        await AdministerAsync(ClientKind.MySql, Address, "CREATE DATABASE shop", $"SET GLOBAL max_connections = {maxConnections}");
        await using var application = await BesideAsync(ClientKind.MySql, $"mysql://root@{Address}/test", "database=shop");

        await AsksForManyConnectionsAsync("free ones");

        await application.AssertUnharmedAsync();
        var peak = await application.AskAsync("SHOW GLOBAL STATUS LIKE 'Max_used_connections'");
        Assert.InRange(int.Parse(peak.Split(' ')[1], CultureInfo.InvariantCulture), 4, maxConnections - 1);
    }

    private static RealStore Start(string program, string arguments) => new(PathOf(program), arguments.Split(' '));

    private static string PathOf(string program)
    {
        // Debian installs some servers outside an ordinary user's PATH.
        var path = Installed.Find(program) ?? "/usr/sbin/" + program;
        Installed.Require(File.Exists(path), $"{program} is not installed");
        return path;
    }

    private static async Task AdministerAsync(ClientKind kind, string address, params string[] statements)
    {
        using var queries = kind.OpenQueries!(new ExternalClientOptions { Nodes = [address], Seed = 1 });
        foreach (var statement in statements)
        {
            await queries.QueryAsync(statement, Cancel).WaitAsync(TimeSpan.FromSeconds(60), Cancel);
        }
    }

    /// <summary>Returns the lines that the harness printed while it ran.</summary>
    private static async Task<string> ExpectAsync(int expected, string words, string command)
    {
        var (exitCode, output, error) =
            await HarnessProcess.RunAsync(command.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        var printed = string.Join(
            ' ', (output + error).Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
        Assert.True(exitCode == expected && printed.Contains(words, StringComparison.Ordinal),
            $"{command}\nexpected exit {expected} and '{words}', but got exit {exitCode}\n{output}\n{error}");
        return error;
    }

    private RealStore StartEtcd() => Start("etcd",
        $"--data-dir {{data}}/db --listen-client-urls http://{Address} --advertise-client-urls http://{Address} "
        + $"--listen-peer-urls http://{_addresses[1]} --initial-advertise-peer-urls http://{_addresses[1]} "
        + $"--initial-cluster default=http://{_addresses[1]} --quota-backend-bytes 16777216 --unsafe-no-fsync");

    private Task<Cluster> StartAsync(string store)
    {
        var system = StoreContractTests.Require(store);
        var options = new ClusterOptions
        {
            Strategy = store, System = system, Nodes = 1, Seed = 1, Durability = system.DurabilityLevels.Min(),
            LogDirectory = In("logs"), DataDirectory = In("data"),
        };
        return Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
    }

    /// <summary>Starts the application, and remembers how the harness reaches its server.</summary>
    private async Task<Application> BesideAsync(ClientKind kind, string nodes, params string[] settings)
    {
        _nodes = nodes;
        var application = new Application(kind, Address, settings);
        try
        {
            await application.StartAsync();
            return application;
        }
        catch
        {
            await application.DisposeAsync();
            throw;
        }
    }

    private async Task RefusesTooManyRecordsAsync(string limit)
    {
        await RunAsync(Refused, limit, $"--records 500000 {Modest}");
        await LoadAsync(Refused, limit, "--records 500000");
    }

    private async Task LoadsAndRunsOnADataSetAsync()
    {
        await LoadAsync(0, "100 records of", "--records 100");
        await RunAsync(0, "will add no records", $"--data-set d {Modest}");
    }

    private async Task WarnsOfUnknownSpaceAsync()
    {
        var (summary, told) = await RunAsync(0, "will write 1,000 records", Modest);

        Assert.Contains(Unknown, told, StringComparison.Ordinal);
        Assert.Contains(summary!.Notes, note => note.Contains(Unknown, StringComparison.Ordinal));
    }

    /// <summary>Records too large for a batch are loaded by many requests at once.</summary>
    private async Task AsksForManyConnectionsAsync(string advice)
    {
        await RunAsync(0, advice, $"--records 200 --clean-up {Greedy}");
        await LoadAsync(0, "60 records of", "--records 60 --value-size 300KiB");
        await RunAsync(0, advice, "--data-set d --workload c --rate max --clients 64 --duration 1s");
    }

    private Task<string> LoadAsync(int expected, string words, string options) =>
        ExpectAsync(expected, words, $"load --nodes {_nodes} --data-set d {options}");

    private async Task<(Summary? Summary, string Told)> RunAsync(int expected, string words, string options)
    {
        using var results = new ResultsDirectory();
        var told = await ExpectAsync(expected, words,
            $"run --nodes {_nodes} {options} --warmup 0s --timeout 20s --max-lag 20s --no-report --results {results.Root}");
        var summary = expected == Refused ? null : results.Run.ReadSummary()!;
        Assert.Equal(expected == Stopped, summary?.Causes.Any(cause => cause.Kind == CauseKind.StoreFull) == true);
        return (summary, told);
    }

    private string In(string name) => Path.Combine(_files.Path, name);
}
