using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Testbed.Benchmarks.Support;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Postgres;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>SQL servers as people run them. Each test takes one pair of servers through all cases.</summary>
[Concurrent]
public sealed class AttachedSqlTests : IDisposable
{
    private const string Ann = "user=ann password=her-secret database=app";

    private static readonly string Pooler = Installed.Find("pgbouncer") ?? "/usr/sbin/pgbouncer";
    private static readonly string Splitter = Installed.Find("pgpool") ?? "/usr/sbin/pgpool";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly ScratchDirectory _files = new();
    private ClientKind _kind = ClientKind.Postgres;
    private string _store = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string SecureAnn => $"{Ann} tls_ca={In("server.crt")}";

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task PostgreSQL_works_with_TLS_an_ordinary_user_a_standby_a_pooler_and_a_failover()
    {
        Installed.Require(File.Exists(Pooler), "pgbouncer is not installed");
        await using var cluster = await StartAsync("postgres", $$"""
            "levels": { "os": "-c ssl=on -c ssl_cert_file=../crt -c ssl_key_file=../key -c hba_file={data}/hba" },
            "start": {
              "shell": "chmod 600 key; exec \"$@\"",
              "files": {
                {{CertificateFiles()}},
                "hba": ["host all,replication postgres 127.0.0.1/32 trust", "hostssl app ann 127.0.0.1/32 scram-sha-256"]
              }
            }
            """);
        var primary = cluster.Addresses[0];
        var standby = cluster.Addresses[1];
        await AdministerAsync(primary, "SET synchronous_commit = remote_apply",
            "CREATE ROLE ann LOGIN PASSWORD 'her-secret' CONNECTION LIMIT 8", "CREATE DATABASE app OWNER ann");

        var summary = await RunWithFewConnectionsAsync($"{standby},{primary}", "too many connections for role");
        Assert.True(IsPromised(summary, Promise.Linearizable));
        Assert.DoesNotMatch("pg_hba|authentication failed|SASL", File.ReadAllText(In("logs/n0.log")));
        await AdministerAsync(primary, "ALTER ROLE ann CONNECTION LIMIT -1");
        await TlsModesWorkAsync(primary);
        await IsNamedAsync(primary, SecureAnn + " schema=missing", "3F000: no schema has been selected");
        await IsNamedAsync(standby, SecureAnn, "no primary");
        await IsRefusedAsync(primary, "user=ann password=mistaken database=app tls=prefer", "password authentication failed");
        Assert.Single(File.ReadAllLines(In("logs/n0.log")), line => line.Contains("authentication failed", StringComparison.Ordinal));

        await AdministerAsync(primary, "ALTER ROLE ann SET synchronous_commit = off");
        await PoolerWorksAsync(primary);
        await AdministerAsync(standby, "SELECT pg_promote()");
        await IsRefusedAsync($"{primary},{standby}", SecureAnn, "separate primaries");
        await FollowsFailoverAsync(primary, standby, SecureAnn,
            "ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()");
        await IsNamedAsync(primary, SecureAnn, "default_transaction_read_only");
    }

    [Fact]
    public async Task Stale_reads_behind_a_proxy_that_splits_reads_are_found_and_break_no_promise()
    {
        Installed.Require(File.Exists(Splitter), "pgpool2 is not installed");
        await using var cluster = await StartAsync("postgres", """ "levels": { "os": [] } """);
        await RefusesOtherTablesAsync(cluster.Addresses[0], "", "k text PRIMARY KEY, v bytea", "k bytea, v bytea");
        await AdministerAsync(cluster.Addresses[0], "SET synchronous_commit = remote_apply", new PostgresDialect().CreateTable);
        await AdministerAsync(cluster.Addresses[1], "SELECT pg_wal_replay_pause()");
        var addresses = StartedNode.FreeAddresses(2);
        File.WriteAllText(In("pcp.conf"), "");
        File.WriteAllLines(In("pgpool.conf"),
        [
            "backend_clustering_mode='streaming_replication'", "load_balance_mode=on", "num_init_children=24",
            "listen_addresses='127.0.0.1'", $"port={PortOf(addresses[0])}", "pool_passwd=''", "sr_check_period=0",
            "pcp_listen_addresses='127.0.0.1'", $"pcp_port={PortOf(addresses[1])}", "sr_check_user='postgres'",
            "socket_dir='.'", "unix_socket_directories='.'", "pcp_socket_dir='.'", "logdir='.'",
            $"pid_file_name='{In("pgpool.pid")}'",
            .. cluster.Addresses.SelectMany((node, i) => (string[])
                [$"backend_hostname{i}='127.0.0.1'", $"backend_port{i}={PortOf(node)}", $"backend_weight{i}={i}"]),
        ]);
        using var splitter = new RealStore(Splitter, "-n", "-f", In("pgpool.conf"), "-F", In("pcp.conf"));
        using var results = new ResultsDirectory();
        try
        {
            var (exitCode, output, error) =
                await HarnessProcess.RunAsync([.. Command(addresses[0], "", results.Root), "--workload", "a", "--rate", "100"]);

            Assert.True(exitCode == 0, output + error);
            var summary = results.Run.ReadSummary()!;
            Assert.True(summary.Verdict == VerdictKind.Found, output);
            Assert.True(IsPromised(summary, Promise.NoLostWrites));
            Assert.Contains(summary.Notes, note => note.Contains("a proxy sends reads", StringComparison.Ordinal));
        }
        finally
        {
            // A kill would leave its child processes and its shared memory behind.
            await Tool.MustAsync(Splitter, ["-f", In("pgpool.conf"), "-m", "immediate", "stop"]);
        }
    }

    [Fact]
    public async Task MariaDB_works_with_TLS_an_ordinary_user_a_replica_and_a_failover()
    {
        // With statements in the binary log, the read-only replica also executes our check for a read-only node.
        await using var cluster = await StartAsync("mariadb", $$"""
            "levels": { "os": "--ssl-cert={data}/crt --ssl-key={data}/key --server-id=1{id} --binlog-format=STATEMENT" },
            "start": { "files": { {{CertificateFiles()}} }, "roles": { "first": { "count": 2 } } },
            "nodes": { "max": 2 }
            """);
        var primary = cluster.Addresses[0];
        var replica = cluster.Addresses[1];
        await IsRefusedAsync($"{primary},{replica}", "", "separate primaries");
        await AdministerAsync(primary, "CREATE DATABASE app",
            "GRANT ALL ON app.* TO ann@'127.0.0.1' IDENTIFIED BY 'her-secret' REQUIRE SSL WITH MAX_USER_CONNECTIONS 8");
        await AdministerAsync(replica, "SET GLOBAL read_only = 1",
            $"CHANGE MASTER TO master_host='127.0.0.1', master_port={PortOf(primary)}, master_user='root'",
            "START SLAVE", "SELECT MASTER_GTID_WAIT('0-10-2', 30)");

        var summary = await RunWithFewConnectionsAsync($"{replica},{primary}", "max_user_connections");
        Assert.False(IsPromised(summary, Promise.NoLostWrites));
        await TlsModesWorkAsync(primary);
        await IsNamedAsync(primary, "session=no_such=1", "Unknown system variable 'no_such'");

        // The default user is exempt from read_only.
        await RunAsync($"{replica},{primary}", "database=app", "--workload", "cas", "--rate", "100", "--pin-clients");
        await NoWriteHappensAtAsync(replica, primary);
        await ReadsArePlainButLeaveADemotedPrimaryAsync(primary);
        await AKeptConnectionWritesAsADriverAsync(primary);
        await AdministerAsync(replica, "STOP SLAVE", "SET GLOBAL read_only = 0");
        await FollowsFailoverAsync(primary, replica, "database=app prepare=false", "SET GLOBAL read_only = 1");
        await RefusesOtherTablesAsync(replica, "database=app", "k VARCHAR(255) PRIMARY KEY, v BLOB",
            "k VARBINARY(255) PRIMARY KEY, v TEXT", "k VARBINARY(255), v BLOB, n INT, PRIMARY KEY (k, n)");
    }

    private static string PortOf(string address) => address.Split(':')[1];

    private static bool IsPromised(Summary run, Promise promise) =>
        run.Promises.Single(finding => finding.Promise == promise).IsPromised;

    private static ExternalClientOptions Options(string node, string settings) => new()
    {
        Nodes = [node], Seed = 1,
        Settings = settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair[1]),
    };

    private async Task<Summary> RunWithFewConnectionsAsync(string nodes, string refusal)
    {
        string[] load = ["--workload", "a", "--rate", "max", "--clients", "32", "--clean-up"];
        var modest = await RunAsync(nodes, SecureAnn, load);
        var summary = await RunAsync(nodes, SecureAnn + " pool_size=16", load);

        Assert.InRange(modest.ClientCounters["peak_connections"], 1, 3);
        Assert.DoesNotContain(modest.Notes, note => note.Contains(refusal, StringComparison.Ordinal));
        Assert.Contains(summary.Notes, note => note.Contains(refusal, StringComparison.Ordinal));
        using var queries = _kind.OpenQueries!(Options(nodes.Split(',')[1], "database=app"));
        Assert.Equal("0", await queries.QueryAsync("SELECT count(*) FROM testbed_kv", Cancel));
        return summary;
    }

    private async Task TlsModesWorkAsync(string node)
    {
        // The certificate names only the IP address.
        var misnamed = "localhost:" + PortOf(node);
        foreach (var settings in (string[])[Ann + " tls=prefer", Ann + " tls_verify=none", SecureAnn + " tls_verify=ca"])
        {
            await using var client = _kind.Connect(Options(misnamed, settings));
            Assert.Null((await client.PutAsync(Key, Key, Timeout)).Reason);
        }

        await IsNamedAsync(misnamed, SecureAnn, "certificate");
        await IsNamedAsync(node, Ann + " tls_verify=ca", "certificate");
    }

    private async Task PoolerWorksAsync(string server)
    {
        var address = StartedNode.FreeAddresses(1)[0];
        File.WriteAllText(In("users"), "\"ann\" \"her-secret\"\n");
        File.WriteAllLines(In("pooler.ini"),
        [
            "[databases]", $"app = host=127.0.0.1 port={PortOf(server)}", "[pgbouncer]", "listen_addr=127.0.0.1",
            $"listen_port={PortOf(address)}", "unix_socket_dir=", "auth_type=md5", $"auth_file={In("users")}",
            "pool_mode=transaction", "default_pool_size=3", "server_tls_sslmode=require",
            Environment.IsPrivilegedProcess ? "user=nobody" : "",
        ]);
        using var pooler = new RealStore(Pooler, In("pooler.ini"));

        var summary = await RunAsync(
            address, Ann + " tls=prefer pool_size=8", "--workload", "cas", "--rate", "max", "--clients", "8");

        Assert.Empty(summary.Causes);
        Assert.False(IsPromised(summary, Promise.NoLostWrites));
        Assert.Contains(summary.Notes, note => note.Contains("synchronous_commit=off", StringComparison.Ordinal));
    }

    /// <summary>Sends each kind of write through a new client that is pinned to the replica.</summary>
    private async Task NoWriteHappensAtAsync(string replica, string primary)
    {
        Func<IKvClient, Task<KvResult>>[] writes =
        [
            client => client.DeleteAsync(Key, Timeout),
            client => client.PutIfAbsentAsync(Key, Key, Timeout),
            client => client.CompareAndSetAsync(Key, Key, "v"u8.ToArray(), Timeout),
            client => client.PutAsync(Key, Key, Timeout),
            client => client.TransactAsync([new ListStep(0, "list") { Appended = 1 }], Timeout),
        ];
        foreach (var write in writes)
        {
            await using var client =
                _kind.Connect(Options(replica, "database=app") with { Nodes = [replica, primary], PinnedNode = 0 });
            Assert.Equal(Outcome.Ok, (await write(client)).Outcome);
        }

        // A replica logs only its own writes.
        Assert.Equal("", await AdministerAsync(replica, "SELECT @@gtid_binlog_pos"));
    }

    /// <summary>A client that only reads has no failing write from which it could learn of the demotion.</summary>
    private async Task ReadsArePlainButLeaveADemotedPrimaryAsync(string primary)
    {
        await AdministerAsync(primary, "SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1");
        await RunAsync(primary, "database=app", "--workload", "c", "--rate", "100");
        var plainReads = await AdministerAsync(primary, "SET GLOBAL general_log = 0",
            "SELECT count(*) FROM mysql.general_log WHERE argument RLIKE '^SELECT v FROM testbed_kv WHERE k = '");
        Assert.InRange(int.Parse(plainReads, CultureInfo.InvariantCulture), 50, int.MaxValue);

        await using var client = _kind.Connect(Options(primary, "database=app"));
        Assert.Equal(Outcome.Ok, (await client.ScanAsync(Key, 1, Timeout)).Outcome);
        await AdministerAsync(primary, "SET GLOBAL read_only = 1");
        var demoted = Stopwatch.StartNew();
        for (var isOverdue = false; (await client.ScanAsync(Key, 1, TimeSpan.FromSeconds(1))).Outcome == Outcome.Ok;)
        {
            Assert.False(isOverdue, "the client still reads at the demoted node");
            isOverdue = demoted.Elapsed > TimeSpan.FromSeconds(1);
        }

        await AdministerAsync(primary, "SET GLOBAL read_only = 0");
    }

    /// <summary>An administrator's open connection goes on writing, but a new one looks for a primary.</summary>
    private async Task AKeptConnectionWritesAsADriverAsync(string primary)
    {
        Func<IKvClient, Task<KvResult>>[] writes =
        [
            client => client.PutAsync(Key, Key, Timeout),
            client => client.TransactAsync([new ListStep(0, "list") { Appended = 2 }], Timeout),
        ];
        var options = Options(primary, "database=app") with { IsSingleUse = true };
        foreach (var write in writes)
        {
            await using var kept = _kind.Connect(options);
            await using var fresh = _kind.Connect(options);
            Assert.Equal(Outcome.Ok, (await write(kept)).Outcome);

            await AdministerAsync(primary, "SET GLOBAL read_only = 1");

            Assert.Equal((Outcome.Ok, Outcome.Failed), ((await write(kept)).Outcome, (await write(fresh)).Outcome));
            await AdministerAsync(primary, "SET GLOBAL read_only = 0");
        }
    }

    private async Task RefusesOtherTablesAsync(string node, string settings, params string[] definitions)
    {
        using var queries = _kind.OpenQueries!(Options(node, settings));
        foreach (var columns in definitions)
        {
            await queries.QueryAsync($"DROP TABLE IF EXISTS testbed_kv; CREATE TABLE testbed_kv ({columns})", Cancel);
            var refusal = await Assert.ThrowsAsync<StoreFaultException>(() => queries.SurveyAsync(Cancel));
            Assert.Contains("replace the table with: CREATE TABLE", refusal.Fault.Mistake, StringComparison.Ordinal);
        }

        await queries.QueryAsync("DROP TABLE testbed_kv", Cancel);
    }

    /// <summary>Moves an address to another node, while the connections to the demoted node stay open.</summary>
    private async Task FollowsFailoverAsync(string from, string to, string settings, params string[] demotion)
    {
        using var address = new Relay(from);
        await using var client = _kind.Connect(Options(address.Address, settings));
        await using var successor = _kind.Connect(Options(to, settings));
        Assert.Null((await client.PutAsync(Key, Key, Timeout)).Reason);

        address.Targets = [to];
        await AdministerAsync(from, demotion);

        // PostgreSQL's sessions apply a new setting a little later.
        var moved = "moved"u8.ToArray();
        for (var puts = 0; (await successor.GetAsync(moved, Timeout)).Outcome != Outcome.Ok; puts++)
        {
            Assert.True(puts < 1000, "the client stays with the demoted node");
            Assert.Null((await client.PutAsync(moved, Key, Timeout)).Reason);
        }
    }

    private async Task IsNamedAsync(string node, string settings, string words)
    {
        await using var client = _kind.Connect(Options(node, settings));
        var reason = "";
        for (var puts = 0; puts < 300 && reason?.Contains(words, StringComparison.Ordinal) == false; puts++)
        {
            reason = (await client.PutAsync(Key, Key, TimeSpan.FromSeconds(0.1))).Reason;
        }

        Assert.Contains(words, reason, StringComparison.Ordinal);
    }

    private async Task IsRefusedAsync(string nodes, string settings, string words)
    {
        var (exitCode, _, error) = await HarnessProcess.RunAsync(Command(nodes, settings, In("refused")));

        Assert.NotEqual(0, exitCode);
        Assert.Contains(words, error, StringComparison.Ordinal);
    }

    /// <summary>Runs the harness, and expects neither an anomaly nor a failed operation.</summary>
    private async Task<Summary> RunAsync(string nodes, string settings, params string[] more)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) =
            await HarnessProcess.RunAsync([.. Command(nodes, settings, results.Root), .. more]);

        Assert.True(exitCode == 0, output + error);
        var summary = results.Run.ReadSummary()!;
        Assert.True(summary.Verdict == VerdictKind.Valid, output);
        Assert.True(summary.Operations.Sum(row => row.Failed + row.Unknown) == 0, output);
        return summary;
    }

    private string[] Command(string nodes, string settings, string results) =>
    [
        "run", "--system", _store, "--cluster", "attach", "--nodes", nodes, "--results", results,
        .. "--duration 1s --warmup 0s --records 50 --timeout 10s --max-lag 10s --no-report".Split(' '),
        .. settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(each => (string[])["--client-setting", each]),
    ];

    /// <summary>Runs statements as the administrator, and returns the last response.</summary>
    private async Task<string> AdministerAsync(string node, params string[] statements)
    {
        using var queries = _kind.OpenQueries!(Options(node, ""));
        var response = "";
        foreach (var statement in statements)
        {
            response = await queries.QueryAsync(statement, Cancel).WaitAsync(2 * Timeout, Cancel);
        }

        return response;
    }

    private Task<Cluster> StartAsync(string store, string keys)
    {
        StoreContractTests.Require(store);
        File.WriteAllText(In("store.json"), $$"""{ "like": "{{store}}", {{keys}} }""");
        var system = ExternalSystems.Load(In("store.json"));
        _store = store;
        _kind = system.File.Client.Kind;
        var options = new ClusterOptions
        {
            Strategy = "store", System = system, Nodes = 2, Seed = 1, Durability = Durability.Os,
            LogDirectory = In("logs"), DataDirectory = In("data"),
        };
        return Cluster.StartAsync(options, each => new ProcessHost(each), Cancel);
    }

    /// <summary>Returns entries of start.files, because the servers cannot read this test's directory.</summary>
    private string CertificateFiles()
    {
        SecuredStoreTests.WriteCertificate(In("server"));
        string Quoted(string name) => JsonSerializer.Serialize(File.ReadAllText(In(name)));
        return $"\"crt\": {Quoted("server.crt")}, \"key\": {Quoted("server.key")}";
    }

    private string In(string name) => Path.Combine(_files.Path, name);
}
