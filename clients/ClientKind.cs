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

namespace Testbed.Clients;

/// <summary>A type of client for an external store, with all that the harness knows about it.</summary>
/// <param name="Connect">Creates a client, which connects in the background. Operations wait for the connection until
/// they time out. Throws <see cref="ExternalClientException"/> if the options are invalid.</param>
internal sealed record ClientKind(string Name, Func<ExternalClientOptions, IKvClient> Connect)
{
    public static ClientKind Etcd { get; } = EtcdKind.Describe();

    public static ClientKind Resp { get; } = RespKind.Describe();

    public static ClientKind Nats { get; } = NatsKind.Describe();

    public static ClientKind Postgres { get; } = PostgresKind.Describe();

    public static ClientKind MySql { get; } = MySqlKind.Describe();

    public static ClientKind MongoDb { get; } = MongoKind.Describe();

    public static ClientKind Http { get; } = HttpKind.Describe();

    public static ClientKind Exec { get; } = ExecKind.Describe();

    public static ClientKind Embedded { get; } = EmbeddedKind.Describe();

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
}
