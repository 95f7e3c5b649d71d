using Testbed.Client;
using Testbed.Clients.Embedded;
using Testbed.Clients.Etcd;
using Testbed.Clients.Exec;
using Testbed.Clients.Http;
using Testbed.Clients.Mongo;
using Testbed.Clients.MySql;
using Testbed.Clients.Nats;
using Testbed.Clients.Postgres;
using Testbed.Clients.Resp;
using Testbed.Clients.Sql;
using Testbed.Clients.Urls;

namespace Testbed.Clients;

/// <summary>A type of client for an external store, with all that the harness knows about it.</summary>
/// <param name="Connect">Creates a client, which connects in the background. Operations wait for the connection until
/// they time out. Throws <see cref="ExternalClientException"/> if the options are invalid.</param>
internal sealed record ClientKind(string Name, Func<ExternalClientOptions, IKvClient> Connect)
{
    /// <summary>The client for etcd's v3 API.</summary>
    public static ClientKind Etcd { get; } = new("etcd", options => new EtcdClient(options))
    {
        CanScan = true, CanTransact = true, NeedsNodes = true, SharedConnections = 1,
        Settings = [.. ClientSecurity.Settings, ExternalClientOptions.ReplicaReadsSetting, EtcdKeys.PrefixSetting],
        OpenQueries = options => new EtcdQueries(options),
        Server = new()
        {
            Scheme = UrlScheme.Etcd, YcsbBindings = [], Programs = ["etcd"], Primary = null,
            PlaceOf = setting => setting(EtcdKeys.PrefixSetting) is { } prefix ? $"the prefix '{prefix}'" : "the key space",
            Self = EtcdStatus("member_id"), Groups = [EtcdStatus("cluster_id")], ClientsFollowMembers = true,
            Writer =
            [
                EtcdStatus("leader") with { Matches = @"""leader"":\s*""(?<id>(?<name>[1-9]\d*))" },
                new(null, @"""lead"":""(?<id>(?<name>[1-9a-f]\w*))", Http: "/debug/vars"),
            ],
        },
    };

    public static ClientKind Resp { get; } = new("resp", options => new RespClient(options))
    {
        CanScan = false, CanTransact = false, NeedsNodes = true, SharedConnections = 2,
        Settings = RespClient.Settings,
        OpenQueries = options => new RespQueries(options), LoginText = RespLogin.TextOf,
        Server = new()
        {
            Scheme = UrlScheme.Redis, YcsbBindings = ["redis"], Primary = null,
            Greeting = new(null, @"^(\+PONG|-NOAUTH)", Send: "*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nQUIT\r\n"),
            PlaceOf = setting => $"database {setting(RoutingClient.DatabaseSetting) ?? "0"}",
            Programs = ["redis-server", "valkey-server", "keydb-server"], Self = new("INFO server", @"run_id:(\w+)"),

            // Each shard of a Redis Cluster has its own replication id, so the owner of slot 0 stands for the cluster.
            Groups =
            [
                new("CLUSTER NODES", @"^(\w+) .*connected 0\b") { Writers = WriterLayout.Sharded },
                new("INFO replication", @"master_replid:(\w+)"),
            ],
            DataDirectory = new("CONFIG GET dir", "^(/.*)"),
            Writer =
            [
                new("CLUSTER NODES", @"^(?<id>\w+) (?<name>[^@ ]+)\S* (myself,)?master - .*connected \d"),
                new("INFO", @"^run_id:(?<process>(?<name>\w\w\w\w\w\w)\w*)[\s\S]*^tcp_port:(?<name>\d+)[\s\S]*"
                    + @"^uptime_in_seconds:(?<uptime>\d+)[\s\S]*^role:master"),
            ],
        },
    };

    /// <summary>
    /// The NATS key-value client. It cannot read a specific replica, because the server chooses which one serves a
    /// direct get.
    /// </summary>
    public static ClientKind Nats { get; } = new("nats", options => new NatsClient(options))
    {
        CanScan = false, CanTransact = false, NeedsNodes = true, ReadsSingleNodes = false, SharedConnections = 1,
        Settings = NatsClient.Settings, OpenQueries = options => new NatsQueries(options),
        ReadyQuery = NatsQueries.Info,
        Server = new()
        {
            Scheme = UrlScheme.Nats, YcsbBindings = [], Programs = ["nats-server"], Primary = null,
            PlaceOf = _ => "the bucket 'testbed'",
            Self = NatsGreeting("server_id"), ClientsFollowMembers = true,
            Groups = [NatsGreeting("cluster") with { Writers = WriterLayout.Forwarded }],
            Writer = [],
        },
    };

    public static ClientKind Postgres { get; } = OfSql("postgres", new PostgresDialect(), new()
    {
        Scheme = UrlScheme.Postgres, YcsbBindings = ["db", "postgrenosql", "pg"], Primary = null,
        PlaceOf = setting => PlaceIn("table", setting, setting("user") ?? "postgres"),
        Programs = ["postgres", "postmaster"],
        Self = new("SELECT extract(epoch FROM pg_postmaster_start_time())::text", "(.+)"),
        Groups = [new("SELECT system_identifier FROM pg_control_system()", "(.+)")],
        DataDirectory = new("SHOW data_directory", "^(/.*)"),
        Writer =
        [
            new("SELECT coalesce(host(inet_server_addr()), 'local'), current_setting('port'), "
                + "extract(epoch FROM pg_postmaster_start_time())::text, "
                + "extract(epoch FROM clock_timestamp() - pg_postmaster_start_time())::text WHERE NOT pg_is_in_recovery()",
                @"^(?<id>(?<name>\S+) (?<name>\d+)) (?<process>\S+) (?<uptime>\S+)"),
        ],
    });

    public static ClientKind MySql { get; } = OfSql("mysql", new MySqlDialect(), new()
    {
        Scheme = UrlScheme.MySql, YcsbBindings = ["db", "mysql"], Programs = ["mysqld", "mariadbd"],
        PlaceOf = setting => PlaceIn("table", setting, "test"),

        // A replica need not be read-only. MariaDB counts its threads that apply a primary's log, even if that is down.
        Primary = new("SHOW VARIABLES LIKE 'read_only'; SHOW GLOBAL STATUS LIKE 'Slaves_running'",
            @"\Aread_only OFF(?!\s+Slaves_running [1-9])"),
        Writer =
        [
            new($"SELECT @@hostname, @@port, @@server_id FROM DUAL WHERE NOT {MySqlDialect.ReadOnly}",
                @"^(?<id>(?<name>\S+) (?<name>\d+) \d+)"),
        ],
        Self = new("SELECT @@hostname, @@port, @@server_id", "(.+)"),
        Groups = [new("SHOW STATUS LIKE 'wsrep_cluster_state_uuid'", @"uuid (\S+)") { Writers = WriterLayout.All }],
        DataDirectory = new("SELECT @@datadir", "^(/.*)"),

        // The columns after the state are the source's host, the user, the port and the retry interval.
        Source = new("SHOW REPLICA STATUS", @"(\S+) \S+ \d+ \d+ "),
    });

    public static ClientKind MongoDb { get; } = new("mongodb", options => new MongoStoreClient(options))
    {
        CanScan = true, CanTransact = false, NeedsNodes = true, Settings = MongoStoreClient.Settings,
        OpenQueries = options => new MongoNode(options.Nodes[0], options),
        CaveatsOf = (settings, nodes) => new MongoConcerns(settings).Caveats(nodes),
        Server = new()
        {
            Scheme = UrlScheme.MongoDb, YcsbBindings = ["mongodb"], Programs = ["mongod"], Primary = null,
            PlaceOf = setting => PlaceIn("collection", setting, MongoStoreClient.DefaultDatabase),
            Self = new("{ hello: 1 }", "\"processId\" : ([^,]+)"),
            Groups = [new("{ hello: 1 }", @"""hosts"" : \[([^\]]+)")], ClientsFollowMembers = true,
            DataDirectory = new("{ getCmdLineOpts: 1 }", "\"dbPath\" : \"(/[^\"]*)"),
            Writer = [new("{ hello: 1 }", @"""primary"" : ""(?<id>(?<name>[^""]+))")],
        },
    };

    /// <summary>Sends the HTTP requests defined in a store description. See docs/reference/clients.md.</summary>
    public static ClientKind Http { get; } = new("http", options => new HttpStoreClient(options))
    {
        CanScan = false, CanTransact = false, NeedsNodes = true, Settings = HttpStoreClient.Settings,
        HasDescribedRequests = true, OpenQueries = null, Server = null,
    };

    /// <summary>Runs a client program that reads requests as JSON lines. See docs/guides/write-a-client.md.</summary>
    public static ClientKind Exec { get; } = new("exec", options => new ExecClient(options))
    {
        CanScan = false, CanTransact = true, NeedsProgram = true, OpenQueries = null, Server = null,
        Settings = [ExecClient.LogSetting, "user", "password", "chroot"],
    };

    /// <summary>Sends requests as JSON lines directly to the store's only node, an embedded store.</summary>
    public static ClientKind Embedded { get; } = new("embedded", options => new EmbeddedClient(options))
    {
        CanScan = false, CanTransact = true, NeedsNodes = true, IsEmbedded = true, Settings = [],
        OpenQueries = null, Server = null,
    };

    /// <summary>The client types that a store description can select by name.</summary>
    public static IReadOnlyList<ClientKind> BuiltIn { get; } =
        [Etcd, Resp, Nats, Postgres, MySql, MongoDb, Http, Exec, Embedded];

    public required bool CanScan { get; init; }

    public required bool CanTransact { get; init; }

    /// <summary>
    /// True if a client pinned to one node can read that node's local state, which allows replicas to be compared.
    /// </summary>
    public bool ReadsSingleNodes { get; init; } = true;

    /// <summary>
    /// True if the client connects to nodes. Otherwise the client may implement the whole store itself.
    /// </summary>
    public bool NeedsNodes { get; init; }

    public bool NeedsProgram { get; init; }

    /// <summary>
    /// True if the client exists only in this process, so load generators in other processes cannot use it.
    /// </summary>
    public bool IsInProcess { get; init; }

    /// <summary>
    /// True if the store's only node reads requests from standard input, so it must be a child of the harness.
    /// </summary>
    public bool IsEmbedded { get; init; }

    /// <summary>True if the store description defines the request for each operation.</summary>
    public bool HasDescribedRequests { get; init; }

    public required IReadOnlyList<string> Settings { get; init; }

    /// <summary>The connections to each node that concurrent operations share, or 0 if they share none.</summary>
    public int SharedConnections { get; init; }

    /// <summary>Null if the client may lead to any kind of server.</summary>
    public required KnownServer? Server { get; init; }

    /// <summary>Connects probes to the only node in the options. Null if this kind cannot query one.</summary>
    public required Func<ExternalClientOptions, INodeQueries>? OpenQueries { get; init; }

    /// <summary>Replaces a readiness probe that needs an extra port of an attached node. May be null.</summary>
    public string? ReadyQuery { get; init; }

    /// <summary>Returns the anomalies that the client's settings permit in a cluster of the given size.</summary>
    public Func<IReadOnlyDictionary<string, string>, int, IEnumerable<Caveat>>? CaveatsOf { get; init; }

    /// <summary>
    /// Returns the text that logs in a probe with the given settings, or null. The server replies with one line.
    /// </summary>
    public Func<IReadOnlyDictionary<string, string>, string?>? LoginText { get; init; }

    private static ClientKind OfSql(string name, SqlDialect dialect, KnownServer server) =>
        new(name, options => new SqlClient(dialect, options))
        {
            CanScan = true, CanTransact = true, NeedsNodes = true,
            Settings = [.. SqlClient.Settings, .. dialect.Settings],
            OpenQueries = options => new SqlQueries(dialect, options), Server = server,
        };

    private static string PlaceIn(string container, Func<string, string?> setting, string defaultDatabase) =>
        $"the {container} testbed_kv of database '{setting(RoutingClient.DatabaseSetting) ?? defaultDatabase}'";

    private static ServerRequest EtcdStatus(string name) =>
        new(null, JsonField(name), Http: "/v3/maintenance/status", Post: "{}");

    // An unknown command makes the server close the connection after its greeting.
    private static ServerRequest NatsGreeting(string name) => new(null, JsonField(name), Send: "QUIT\r\n");

    private static string JsonField(string name) => $"\"{name}\":\"([^\"]+)\"";
}
