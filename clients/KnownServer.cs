using Testbed.Clients.Urls;

namespace Testbed.Clients;

/// <summary>Describes the servers that a kind of client connects to, for runs against a user's own.</summary>
internal sealed record KnownServer
{
    public static IEnumerable<KnownServer> All => ClientKind.BuiltIn.Select(kind => kind.Server).OfType<KnownServer>();

    public required UrlScheme Scheme { get; init; }

    /// <summary>The prefixes of the server's properties in YCSB and go-ycsb, such as db in <c>db.url</c>.</summary>
    public required string[] YcsbBindings { get; init; }

    /// <summary>The names of the programs that may be a node.</summary>
    public required string[] Programs { get; init; }

    /// <summary>Captures a value that differs between any two servers.</summary>
    public required ServerRequest Self { get; init; }

    /// <summary>The first of these that matches captures a value that all nodes of one store share.</summary>
    public required ServerRequest[] Groups { get; init; }

    /// <summary>Matches only on the primary. Null if the bundled description has its own leader probe.</summary>
    public required ServerRequest? Primary { get; init; }

    /// <summary>Matches on a member that only votes. Null if the store has no such members.</summary>
    public ServerRequest? Arbiter { get; init; }

    /// <summary>Captures the host that a replica copies from. Null if <see cref="Groups"/> covers replicas.</summary>
    public ServerRequest? Source { get; init; }

    /// <summary>
    /// Matches such a server without a login. Null if the client sends no password before the server has responded.
    /// </summary>
    public ServerRequest? Greeting { get; init; }

    /// <summary>Captures the directory of the server's data. Null if the server does not report it.</summary>
    public ServerRequest? DataDirectory { get; init; }

    /// <summary>True if the store's own drivers use all members of a cluster, whichever one they were given.</summary>
    public bool ClientsFollowMembers { get; init; }

    /// <summary>
    /// The first of these that matches finds the servers that take writes. The group <c>name</c> captures the parts of
    /// a name for people, and <c>id</c> a value that survives a restart. If that may be equal for two servers,
    /// <c>process</c> and <c>uptime</c> (in seconds) distinguish a promoted replica from a restarted primary.
    /// </summary>
    public required ServerRequest[] Writer { get; init; }

    /// <summary>
    /// Names the part of the server that the client writes to, given a function that looks up a client setting.
    /// </summary>
    public required Func<Func<string, string?>, string> PlaceOf { get; init; }

    /// <summary>Adds the logins that a container configures, the most privileged first.</summary>
    public required Func<ContainerLogins, Task> ReadLoginsAsync { get; init; }

    /// <summary>A pattern for the text before the port, in a command line or in a variable as NAME=VALUE.</summary>
    public required string PortPrefix { get; init; }

    /// <summary>A pattern for the text before the data directory, in the same places.</summary>
    public required string DirectoryPrefix { get; init; }

    /// <summary>Returns the data directory for a command line that names none, or null if it is uncertain.</summary>
    public Func<string, string?> DefaultDirectoryOf { get; init; } = _ => null;

    /// <summary>The variables that name a replica's primary, for a user who may not ask <see cref="Source"/>.</summary>
    public string[] SourceVariables { get; init; } = [];

    /// <summary>Matches only on the leader of a group whose writes are <see cref="WriterLayout.Forwarded"/>.</summary>
    public ServerRequest? Leader { get; init; }

    /// <summary>
    /// A database that every user may read, on a server that has no default one to write to. Otherwise null.
    /// </summary>
    public string? CatalogDatabase { get; init; }

    /// <summary>The client setting that turns off <see cref="ClientsFollowMembers"/>, or null.</summary>
    public string? DirectSetting { get; init; }

    /// <summary>True if a primary acknowledges writes without other nodes, unless it is configured to wait.</summary>
    public bool CommitsAlone { get; init; }

    /// <summary>True if Sentinels may direct clients to the primary.</summary>
    public bool HasSentinels { get; init; }

    /// <summary>Returns true if a server with these arguments keeps no log. Null if it always keeps one.</summary>
    public Func<string, bool>? IsCache { get; init; }

    public static string PlaceIn(string container, Func<string, string?> setting, string defaultDatabase) =>
        $"the {container} testbed_kv of database '{setting(RoutingClient.DatabaseSetting) ?? defaultDatabase}'";
}

/// <summary>A request to a server and a pattern for its response. The members are those of a probe.</summary>
internal sealed record ServerRequest(
    string? Query, string Matches, string? Http = null, string? Post = null, string? Send = null)
{
    /// <summary>The nodes that accept writes in a group that this request identifies.</summary>
    public WriterLayout Writers { get; init; }

    /// <summary>Returns a pattern that captures a string in a JSON response.</summary>
    public static string JsonField(string name) => $"\"{name}\":\"([^\"]+)\"";
}

/// <summary>The nodes of one store that accept writes.</summary>
internal enum WriterLayout
{
    One,

    /// <summary>Each shard has its own primary.</summary>
    Sharded,

    All,

    /// <summary>All nodes forward writes to a leader, which is elected only when the client first writes.</summary>
    Forwarded,
}
