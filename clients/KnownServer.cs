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

    /// <summary>The names of the programs that pass requests on to the nodes, and are part of the store.</summary>
    public string[] Routers { get; init; } = [];

    /// <summary>Asks a server about itself, and interprets its answers. It has no other input or effect.</summary>
    public required Func<AskServer, Detail, Task<ServerDescription>> DescribeAsync { get; init; }

    /// <summary>True if a run polls the description of a user's node, instead of the bundled leader probe.</summary>
    public bool PollsDescription { get; init; } = true;

    /// <summary>True if the bundled description has no leader probe for a user's description to inherit.</summary>
    public bool LacksLeaderProbe { get; init; }

    /// <summary>False if <see cref="ServerDescription.Primaries"/> is always empty.</summary>
    public bool NamesPrimaries { get; init; } = true;

    /// <summary>True if the client sends its password before the server has shown its protocol.</summary>
    public bool SendsPasswordFirst { get; init; }

    /// <summary>True if the store's own drivers use all members of a cluster, whichever one they were given.</summary>
    public bool ClientsFollowMembers { get; init; }

    /// <summary>
    /// Names the part of the server that the client writes to, given a function that looks up a client setting.
    /// </summary>
    public required Func<Func<string, string?>, string> PlaceOf { get; init; }

    /// <summary>Adds the logins that a container configures, the most privileged first.</summary>
    public required Func<ContainerLogins, Task> ReadLoginsAsync { get; init; }

    public required Companions Companions { get; init; }

    /// <summary>A pattern for the text before the port in the server's command line.</summary>
    public required string PortPrefix { get; init; }

    /// <summary>The spellings of an option with which the server founds a new cluster at every start.</summary>
    public string[] BootstrapOptions { get; init; } = [];

    /// <summary>The variables from which the server or its image takes the port. A value may be a URL.</summary>
    public string[] PortVariables { get; init; } = [];

    /// <summary>A pattern for the text before the data directory in the server's command line.</summary>
    public required string DirectoryPrefix { get; init; }

    public string? DirectoryVariable { get; init; }

    /// <summary>Returns the data directory for a command line that names none, or null if it is uncertain.</summary>
    public Func<string, string?> DefaultDirectoryOf { get; init; } = _ => null;

    /// <summary>The variables that name a replica's primary, for a user who may not ask the replica.</summary>
    public string[] SourceVariables { get; init; } = [];

    /// <summary>
    /// A database that every user may read, on a server that has no default one to write to. Otherwise null.
    /// </summary>
    public string? CatalogDatabase { get; init; }

    /// <summary>True if a user may have access to only some databases, none of which is the client's default.</summary>
    public bool NeedsDatabase { get; init; }

    /// <summary>The client setting that turns off <see cref="ClientsFollowMembers"/>, or null.</summary>
    public string? DirectSetting { get; init; }

    /// <summary>True if a primary acknowledges writes without other nodes, unless it is configured to wait.</summary>
    public bool CommitsAlone { get; init; }

    /// <summary>True if the store's usual drivers stay with a deposed primary until it ends the connection.</summary>
    public bool DriversStayConnected { get; init; }

    /// <summary>The writes per second that a primary admits while only an arbiter supports it, or null.</summary>
    public int? WritesBesideArbiter { get; init; }

    /// <summary>The default operations per second in a run of failovers, or null if the usual rate suits.</summary>
    public int? FailoverRate { get; init; }

    /// <summary>Null unless Sentinels may direct clients to the primary.</summary>
    public SentinelSettings? Sentinels { get; init; }

    /// <summary>Guesses from its arguments whether a silent server keeps no log. Null if all keep one.</summary>
    public Func<string, bool>? IsCache { get; init; }

    /// <summary>Returns true if a client with these settings lets Sentinels choose its server.</summary>
    public bool FollowsSentinels(IReadOnlyDictionary<string, string> settings) =>
        Sentinels is not null && settings.ContainsKey(Sentinels.Addresses);

    public static string PlaceIn(string container, Func<string, string?> setting, string defaultDatabase) =>
        $"the {container} testbed_kv of database '{setting(RoutingClient.DatabaseSetting) ?? defaultDatabase}'";
}
