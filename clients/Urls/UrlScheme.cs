namespace Testbed.Clients.Urls;

/// <summary>The connection strings of one store, and the client settings that their options stand for.</summary>
/// <param name="Name">The usual scheme, such as <c>mysql</c>.</param>
/// <param name="Title">The name of the servers that such a string may lead to.</param>
internal sealed record UrlScheme(string Name, string Title, OptionRules Options)
{
    public static UrlScheme Redis => ClientKind.Resp.Server!.Scheme;

    public static UrlScheme MongoDb => ClientKind.MongoDb.Server!.Scheme;

    public static UrlScheme Postgres => ClientKind.Postgres.Server!.Scheme;

    public static UrlScheme MySql => ClientKind.MySql.Server!.Scheme;

    public static UrlScheme Etcd => ClientKind.Etcd.Server!.Scheme;

    public static UrlScheme Nats => ClientKind.Nats.Server!.Scheme;

    /// <summary>The name of the bundled store description.</summary>
    public string Store { get; init; } = Name;

    /// <summary>True if the store's own tools use TLS whenever the server offers it.</summary>
    public bool PrefersTls { get; init; }

    /// <summary>Other schemes that mean the same store.</summary>
    public string[] Aliases { get; init; } = [];

    /// <summary>True if SQLAlchemy and ADO.NET have connection strings for the store.</summary>
    public bool IsSql { get; init; }

    /// <summary>True if <see cref="LibpqVariables"/> supply what a connection string leaves open.</summary>
    public bool ReadsLibpqVariables { get; init; }

    /// <summary>Returns the options that the JDBC driver of a scheme reads differently, or null.</summary>
    public Func<string, Dictionary<string, string>?> JdbcOptions { get; init; } = _ => null;

    /// <summary>Returns the scheme with this lowercase name, or null if there is none.</summary>
    public static UrlScheme? Find(string name)
    {
        // SQLAlchemy appends the name of a driver. Other suffixes, such as +srv, change the meaning of the host.
        var parts = name.Split('+');
        var withoutDriver = parts is [_, "srv" or "unix" or "ssh" or "tls" or "ssl"] ? name : parts[0];
        return KnownServer.All.Select(server => server.Scheme)
            .FirstOrDefault(scheme => scheme.Aliases.Append(scheme.Name).Contains(scheme.IsSql ? withoutDriver : name));
    }

    /// <summary>Returns the rules for a JDBC URL, whose drivers read some options differently.</summary>
    public OptionRules OptionsOfJdbc(string name) => JdbcOptions(name) is { } own ? Options.With(own) : Options;

    /// <summary>Returns the rules for an R2DBC URL. Its drivers verify the server unless a mode is given.</summary>
    public OptionRules OptionsOfR2dbc() => Options.With(new() { ["ssl=true"] = CommonOptions.Tls });
}
