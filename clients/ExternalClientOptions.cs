using Testbed.Clients.Http;

namespace Testbed.Clients;

/// <summary>The options for connecting to an external store. Placeholders are already expanded.</summary>
public sealed record ExternalClientOptions
{
    /// <summary>The environment variable that identifies the processes of a client program.</summary>
    public const string ProgramVariable = "TESTBED_CLIENT_PROCESS";

    /// <summary>
    /// The name of the setting that lets replicas serve reads. It makes the harness set
    /// <see cref="Client.KvOperation.ReadsReplica"/> on each get.
    /// </summary>
    public const string ReplicaReadsSetting = "replica_reads";

    /// <summary>The client address (host:port) of each node, in node order.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>True if the harness did not start the nodes, so its description did not configure them.</summary>
    public bool IsAttached { get; init; }

    /// <summary>The peer address (host:port) of each node, in node order. Empty if unknown.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>
    /// Alternative addresses (host:port) by which a redirect may refer to the nodes. Each list is in node order.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<string>> Aliases { get; init; } = [];

    /// <summary>
    /// Maps the name of each extra port in the store description, such as <c>sentinel</c>, to its host:port on every
    /// node.
    /// </summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Ports { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The request definitions of an HTTP client. Null for other kinds of client.</summary>
    public HttpApi? Http { get; init; }

    /// <summary>
    /// Finds the node to which an HTTP client sends writes. The client disposes it. If null, writes go to any node.
    /// </summary>
    public ILeaderProbe? Leader { get; init; }

    /// <summary>
    /// The node that the client always uses, even during faults. A request goes elsewhere only if that node rejects it
    /// because of its role. If null, the client chooses a node and fails over.
    /// </summary>
    public int? PinnedNode { get; init; }

    /// <summary>
    /// The addresses that this client uses: the pinned node if there is one, and all nodes otherwise.
    /// </summary>
    public IReadOnlyList<string> OwnNodes => PinnedNode is { } node ? [Nodes[node]] : Nodes;

    /// <summary>The name of the isolation level required for transactions, or null if the workload has none.</summary>
    public string? Isolation { get; init; }

    /// <summary>The size of the largest value that the workload writes, or null if unknown.</summary>
    public long? MaxValueBytes { get; init; }

    /// <summary>Returns true if the bytes could be a truncated copy of a value that the workload wrote.</summary>
    public Func<byte[], bool> IsIncomplete { get; init; } = _ => false;

    /// <summary>The maximum number of outstanding operations.</summary>
    public int MaxInFlight { get; init; } = 4096;

    /// <summary>
    /// The measured round trip to the nodes, or zero if it is unknown. It lengthens the client's waits.
    /// </summary>
    public TimeSpan RoundTrip { get; init; }

    /// <summary>The clock of the client's timeouts and pauses. The stores' drivers keep their own.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The size of a pool unless the setting <c>pool_size</c> is given. Null selects the default.</summary>
    public int? MaxConnections { get; init; }

    /// <summary>
    /// True if the client only writes, one write at a time over one connection, after another client has prepared the
    /// store. It never resends a write or replaces that connection. It opens no second one, since a round-robin
    /// balancer would then send each such client to the same server.
    /// </summary>
    public bool IsSingleUse { get; init; }

    /// <summary>The seed that determines which node the client contacts first.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The client program, as a path or a name on PATH. Null if this kind of client needs none.</summary>
    public string? Program { get; init; }

    public IReadOnlyList<string> Arguments { get; init; } = [];

    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>The base directory for relative certificate paths.</summary>
    public string Directory { get; init; } = ".";

    /// <summary>Removes secrets from the messages of a store or program before they are reported.</summary>
    public Func<string, string> Redact { get; init; } = text => text;

    /// <summary>Returns the address at which this machine reaches one that the store announces, or null.</summary>
    internal Func<string, string>? ReachAnnounced { get; init; }

    internal IServerAccess? Servers { get; init; }
}

/// <summary>
/// Thrown when the client options are invalid. The message is a single line that says how to fix them.
/// </summary>
public sealed class ExternalClientException(string message) : Exception(message);
