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

namespace Testbed.Clients;

/// <summary>
/// A type of client for an external store. Library users can define their own and pass it to a store description.
/// </summary>
/// <param name="Connect">Creates a client, which connects in the background. Operations wait for the connection until
/// they time out. Throws <see cref="ExternalClientException"/> if the options are invalid.</param>
public sealed record ClientKind(string Name, Func<ExternalClientOptions, IKvClient> Connect)
{
    /// <summary>The client for etcd's v3 API.</summary>
    public static ClientKind Etcd { get; } = new("etcd", options => new EtcdClient(options))
    {
        CanScan = true, CanTransact = true, NeedsNodes = true, Multiplexes = true,
        Settings = [.. ClientSecurity.Settings, ExternalClientOptions.ReplicaReadsSetting],
        OpenQueries = options => new EtcdQueries(options),
    };

    public static ClientKind Resp { get; } = new("resp", options => new RespClient(options))
    {
        NeedsNodes = true, Multiplexes = true, SeparatesWrites = true, Settings = RespClient.Settings,
        OpenQueries = options => new RespQueries(options), LoginText = RespLogin.TextOf,
    };

    /// <summary>
    /// The NATS key-value client. It cannot read a specific replica, because the server chooses which one serves a
    /// direct get.
    /// </summary>
    public static ClientKind Nats { get; } = new("nats", options => new NatsClient(options))
    {
        NeedsNodes = true, ReadsSingleNodes = false, Multiplexes = true, Settings = NatsClient.Settings,
        OpenQueries = options => new NatsQueries(options), ReadyQuery = NatsQueries.Info,
    };

    public static ClientKind Postgres { get; } = OfSql("postgres", new PostgresDialect());

    public static ClientKind MySql { get; } = OfSql("mysql", new MySqlDialect());

    public static ClientKind MongoDb { get; } = new("mongodb", options => new MongoStoreClient(options))
    {
        CanScan = true, NeedsNodes = true, Settings = MongoStoreClient.Settings,
        OpenQueries = options => new MongoNode(options.Nodes[0], options),
        CaveatsOf = (settings, nodes) => new MongoConcerns(settings).Caveats(nodes),
    };

    /// <summary>Sends the HTTP requests defined in a store description. See docs/reference/clients.md.</summary>
    public static ClientKind Http { get; } = new("http", options => new HttpStoreClient(options))
    {
        NeedsNodes = true, Settings = HttpStoreClient.Settings,
    };

    /// <summary>Runs a client program that reads requests as JSON lines. See docs/guides/write-a-client.md.</summary>
    public static ClientKind Exec { get; } = new("exec", options => new ExecClient(options))
    {
        CanTransact = true, NeedsProgram = true, Settings = [ExecClient.LogSetting, "user", "password", "chroot"],
    };

    /// <summary>Sends requests as JSON lines directly to the store's only node, an embedded store.</summary>
    public static ClientKind Embedded { get; } = new("embedded", options => new EmbeddedClient(options))
    {
        CanTransact = true, NeedsNodes = true,
    };

    /// <summary>The client types that a store description can select by name.</summary>
    public static IReadOnlyList<ClientKind> BuiltIn { get; } =
        [Etcd, Resp, Nats, Postgres, MySql, MongoDb, Http, Exec, Embedded];

    public bool CanScan { get; init; }

    public bool CanTransact { get; init; }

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

    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>True if concurrent operations share one connection to each node.</summary>
    public bool Multiplexes { get; init; }

    /// <summary>True if writes have a second connection beside the one that <see cref="Multiplexes"/>.</summary>
    internal bool SeparatesWrites { get; init; }

    /// <summary>Connects probes to the only node in the options. Null if this kind cannot query one.</summary>
    internal Func<ExternalClientOptions, INodeQueries>? OpenQueries { get; init; }

    /// <summary>Replaces a readiness probe that needs an extra port of an attached node. May be null.</summary>
    internal string? ReadyQuery { get; init; }

    /// <summary>Returns the anomalies that the client's settings permit in a cluster of the given size.</summary>
    internal Func<IReadOnlyDictionary<string, string>, int, IEnumerable<Caveat>>? CaveatsOf { get; init; }

    /// <summary>
    /// Returns the text that logs in a probe with the given settings, or null. The server replies with one line.
    /// </summary>
    internal Func<IReadOnlyDictionary<string, string>, string?>? LoginText { get; init; }

    private static ClientKind OfSql(string name, SqlDialect dialect) =>
        new(name, options => new SqlClient(dialect, options))
        {
            CanScan = true, CanTransact = true, NeedsNodes = true,
            Settings = [.. SqlClient.Settings, .. dialect.Settings],
            OpenQueries = options => new SqlQueries(dialect, options),
        };
}
