using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>Servers as people run them. Each test starts its servers once, and takes them through all cases.</summary>
[Concurrent]
public sealed class AttachedNoSqlTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly ScratchDirectory _files = new();
    private readonly string[] _nodes = StartedNode.FreeAddresses(3);
    private ClientKind _kind = ClientKind.Resp;
    private string _store = "";
    private string _administrator = "";

    public AttachedNoSqlTests() => SecuredStoreTests.WriteCertificate(In("server"));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Tls => $"tls_ca={In("server.crt")}";

    private string Ann => $"{Tls} user=ann password=her-secret";

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Redis_works_with_TLS_an_ordinary_user_a_writable_replica_and_a_failover()
    {
        Use("redis");
        _administrator = $"{Tls} password=root-secret";
        using var primary = StartRedis(0);
        using var replica = StartRedis(1);
        await AwaitAsync(0, "SET theirs 1", "OK");
        await AwaitAsync(1, "PING", "PONG");
        var both = $"{_nodes[1]},{_nodes[0]}";
        await IsRefusedAsync(both, Ann, "separate primaries");
        await AdministerAsync(1, $"REPLICAOF 127.0.0.1 {Port(0)}");
        await AwaitAsync(1, "GET theirs", "1");
        await IsRefusedAsync(_nodes[1], _administrator, _nodes[0]);

        // The replica sent a PING before it logged in.
        await AdministerAsync(0, "CONFIG RESETSTAT");

        var summary = await RunAsync(both, Ann + " database=3", "--workload", "a", "--pin-clients");

        Assert.Equal(ReplicaState.Equal, summary.Replicas!.State);
        Assert.Matches(@"db0:keys=1,.*\s+db3:keys=20,", await AdministerAsync(0, "INFO keyspace"));
        Assert.DoesNotMatch("NOAUTH|WRONGPASS", await AdministerAsync(0, "INFO errorstats"));
        await IsRefusedAsync(_nodes[0], $"{Tls} user=ann password=not-hers", "rejected the login");
        await IsNamedAsync(0, $"{Tls} user=ann password=not-hers", "rejected the login");
        Assert.Matches(@"WRONGPASS:count=3\s", await AdministerAsync(0, "INFO errorstats"));
        await IsNamedAsync(0, Ann + " database=99", "DB index is out of range");
        await AdministerAsync(0, "CONFIG SET maxmemory 1");
        await IsNamedAsync(0, Ann, "OOM: command not allowed");
        await AdministerAsync(0, "CONFIG SET maxmemory 0 replica-read-only yes");
        await FollowsFailoverAsync(Ann, async () =>
        {
            await AdministerAsync(1, "REPLICAOF NO ONE");
            await AdministerAsync(0, $"REPLICAOF 127.0.0.1 {Port(1)}");
        });
        await IsNamedAsync(0, Ann, "no primary");
    }

    [Fact]
    public async Task MongoDB_works_with_TLS_an_ordinary_user_an_arbiter_and_a_failover()
    {
        Use("mongodb");
        WriteMongoKeys();
        using var primary = StartMongo(0);
        using var secondary = StartMongo(1);
        using var arbiter = StartMongo(2);
        await InitiateMongoAsync();
        var ann = $"{Ann} database=app auth_mechanism=SCRAM-SHA-256";

        var summary = await RunAsync(
            string.Join(',', Enumerable.Reverse(_nodes)), ann + " replica_set=rs", "--clean-up");

        Assert.True(summary.Replicas is { State: ReplicaState.Equal, Nodes.Count: 2 });
        var promised = summary.Promises.Where(each => each.IsPromised).Select(each => each.Promise);
        Assert.Equal([Promise.Converges], promised);
        Assert.Contains(summary.Notes, note => note.Contains("the run assumes write_concern=1", StringComparison.Ordinal));
        await IsNamedAsync(1, ann, $"{_nodes[0]} as the primary");
        await IsNamedAsync(0, Ann, "not authorized on test");
        await IsNamedAsync(0, ann + " replica_set=other", "the replica set 'rs'");
        await IsNamedAsync(0, ann + " write_concern=3", "Not enough data-bearing nodes");
        await FollowsFailoverAsync(ann, () => AdministerAsync(0, "{ replSetStepDown: 600, secondaryCatchUpPeriodSecs: 50 }"));

        // Without its secondary, the new primary keeps the write waiting. A read sees the value meanwhile.
        primary.Kill();
        await using var client = _kind.Connect(Options(_nodes[1], ann + " read_concern=local pool_size=1"));
        var waiting = "waiting"u8.ToArray();
        var put = client.PutAsync(waiting, Key, Timeout);
        await UntilAsync(async () => $"{(await client.GetAsync(waiting, Timeout)).Outcome}", nameof(Outcome.Ok));
        Assert.False(put.IsCompleted);
    }

    [Fact]
    public async Task NATS_is_attached_with_TLS_and_a_password_and_without_its_monitoring_port()
    {
        Use("nats");
        _administrator = Ann;
        using var server = new RealStore("nats-server", "--addr", "127.0.0.1", "--port", Port(0), "--jetstream",
            "--store_dir", "{data}", "--user", "ann", "--pass", "her-secret", "--log", In("log"),
            "--tls", "--tlscert", In("server.crt"), "--tlskey", In("server.key"));
        await AwaitAsync(0, "INFO", "version");

        await RunAsync(_nodes[0], Ann);

        Assert.DoesNotMatch("authentication error|not look like a TLS|handshake error: EOF", File.ReadAllText(In("log")));
        await IsNamedAsync(0, Tls, "rejected the login");
    }

    [Fact]
    public async Task ZooKeeper_keeps_only_the_parent_znode_after_a_clean_up()
    {
        Use("zookeeper");
        File.WriteAllLines(In("zoo.cfg"),
            ["dataDir=./data", "clientPortAddress=127.0.0.1", $"clientPort={Port(0)}", "admin.enableServer=false"]);
        using var server = new RealStore("java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp",
            "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar",
            "org.apache.zookeeper.server.quorum.QuorumPeerMain", In("zoo.cfg"));
        await KazooAsync("zk.create('/app', b'theirs')");

        await RunAsync(_nodes[0], "chroot=/app", "--workload", "cas", "--clean-up");

        Assert.Equal("['app', 'zookeeper'] ['testbed'] [] b'theirs'", await KazooAsync(
            "print(*[sorted(zk.get_children(path)) for path in ('/', '/app', '/app/testbed')], zk.get('/app')[0])"));
    }

    private static ExternalClientOptions Options(string node, string settings) => new()
    {
        Nodes = [node], Seed = 1,
        Settings = settings.Split(' ').Select(pair => pair.Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair[1]),
    };

    /// <summary>Polls until the response contains the words. A server that is starting may fail in any way.</summary>
    private static async Task UntilAsync(Func<Task<string>> ask, string words)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var clock = Stopwatch.StartNew();
        var response = "";
        while (!response.Contains(words, StringComparison.Ordinal) && await poll.WaitForNextTickAsync(Cancel))
        {
            var error = await Record.ExceptionAsync(async () => response = await ask());
            Assert.True(clock.Elapsed < Timeout, $"'{words}' never came: {response} {error}");
        }
    }

    private void Use(string store)
    {
        _store = store;
        _kind = StoreContractTests.Require(store).File.Client.Kind;
    }

    private RealStore StartRedis(int node) => new("redis-server",
    [
        "--save", "", "--tls-port", Port(node), "--tls-cert-file", In("server.crt"), "--tls-key-file", In("server.key"),
        "--tls-ca-cert-file", In("server.crt"),
        .. "--bind 127.0.0.1 --port 0 --tls-auth-clients no --tls-replication yes --repl-diskless-sync-delay 0".Split(' '),
        .. "--requirepass root-secret --masterauth root-secret --replica-read-only no".Split(' '),
        .. "--user ann on >her-secret ~* +get +set +select".Split(' '),
    ]);

    private RealStore StartMongo(int node) => new("mongod",
    [
        "--port", Port(node), "--keyFile", In("shared"), "--tlsCAFile", In("server.crt"),
        "--tlsCertificateKeyFile", In("server.pem"),
        .. "--bind_ip 127.0.0.1 --nounixsocket --dbpath {data} --replSet rs --oplogSize 100".Split(' '),
        .. "--wiredTigerCacheSizeGB 0.25 --tlsMode requireTLS --tlsAllowConnectionsWithoutCertificates".Split(' '),
    ]);

    private void WriteMongoKeys()
    {
        File.WriteAllLines(In("server.pem"), [File.ReadAllText(In("server.crt")), File.ReadAllText(In("server.key"))]);
        File.WriteAllText(In("shared"), "membersonly");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(In("shared"), UnixFileMode.UserRead);
        }
    }

    private async Task InitiateMongoAsync()
    {
        // Only the first node can win the first election, and it needs no timeout while it is alone.
        _administrator = Tls;
        var first = $"{{ _id: 0, host: '{_nodes[0]}' }}";
        await AwaitAsync(0, "{ ping: 1 }", "ok");
        await AdministerAsync(0, $"{{ replSetInitiate: {{ _id: 'rs', members: [{first}] }} }}");
        await AwaitAsync(0, "{ hello: 1 }", "\"isWritablePrimary\" : true");
        await AdministerAsync(0, "{ createUser: 'root', pwd: 'root-secret', roles: ['root'] }");
        _administrator = $"{Tls} user=root password=root-secret";
        await AdministerAsync(0, "{ createUser: 'ann', pwd: 'her-secret', roles: [{ role: 'readWrite', db: 'app' }] }");
        await AdministerAsync(0, "{ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 } }");
        await AdministerAsync(0, $$"""
            { replSetReconfig: { _id: 'rs', version: 2, settings: { heartbeatIntervalMillis: 500 }, members: [
              {{first}}, { _id: 1, host: '{{_nodes[1]}}' }, { _id: 2, host: '{{_nodes[2]}}', arbiterOnly: true }] },
              force: true }
            """);
        await AwaitAsync(1, "{ hello: 1 }", "\"secondary\" : true");
        await AwaitAsync(2, "{ hello: 1 }", "arbiterOnly");
    }

    private async Task<string> KazooAsync(string statement)
    {
        var script = $"from kazoo.client import KazooClient; zk = KazooClient('{_nodes[0]}'); zk.start(60); {statement}";
        var start = new ProcessStartInfo("/usr/bin/python3", ["-c", "import logging; logging.disable(); " + script]);
        start.RedirectStandardOutput = true;
        using var python = Process.Start(start)!;
        return (await python.StandardOutput.ReadToEndAsync(Cancel)).Trim();
    }

    /// <summary>Moves an address to the second node, while the connections to the first stay open.</summary>
    private async Task FollowsFailoverAsync(string settings, Func<Task> failOver)
    {
        using var address = new Relay(_nodes[0]);
        await using var client = _kind.Connect(Options(address.Address, settings));
        Assert.Null((await client.PutAsync(Key, Key, Timeout)).Reason);

        await failOver();
        address.Targets = [_nodes[1]];

        Assert.Null((await client.PutAsync(Key, Key, Timeout)).Reason);
    }

    private async Task IsNamedAsync(int node, string settings, string words)
    {
        await using var client = _kind.Connect(Options(_nodes[node], settings));
        await UntilAsync(
            async () => (await client.PutAsync(Key, Key, TimeSpan.FromSeconds(0.5))).Reason + client.Fault, words);
    }

    private async Task IsRefusedAsync(string nodes, string settings, string words)
    {
        var (exitCode, _, error) = await HarnessProcess.RunAsync(Command(nodes, settings, In("refused")));

        Assert.NotEqual(0, exitCode);
        Assert.Contains(words, error, StringComparison.Ordinal);
    }

    private async Task<Summary> RunAsync(string nodes, string settings, params string[] more)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) =
            await HarnessProcess.RunAsync([.. Command(nodes, settings, results.Root), .. more]);

        Assert.True(exitCode == 0, output + error);
        Assert.Matches(@" \d+\.\d+", results.Run.ReadManifest().ClusterFacts["store"]);
        var summary = results.Run.ReadSummary()!;
        Assert.True(summary.Operations.Sum(row => row.Failed + row.Unknown) + summary.Check.LostWrites == 0, output);
        return summary;
    }

    private string[] Command(string nodes, string settings, string results) =>
    [
        "run", "--system", _store, "--cluster", "attach", "--nodes", nodes, "--results", results,
        .. "--duration 1s --warmup 0s --records 20 --rate 50 --clients 4 --timeout 20s --max-lag 10s --no-report".Split(' '),
        .. settings.Split(' ').SelectMany(each => (string[])["--client-setting", each]),
    ];

    private Task AwaitAsync(int node, string query, string words) =>
        UntilAsync(() => AdministerAsync(node, query), words);

    private async Task<string> AdministerAsync(int node, string query)
    {
        using var queries = _kind.OpenQueries!(Options(_nodes[node], _administrator));
        return await queries.QueryAsync(query, Cancel).WaitAsync(Timeout, Cancel);
    }

    private string Port(int node) => _nodes[node].Split(':')[1];

    private string In(string name) => Path.Combine(_files.Path, name);
}
