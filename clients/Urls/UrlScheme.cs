namespace Testbed.Clients.Urls;

/// <summary>The URLs of one store, and the client settings that their options stand for.</summary>
/// <param name="Name">The usual scheme, such as <c>mysql</c>.</param>
/// <param name="Title">The name of the servers that such a URL may lead to.</param>
/// <param name="Renamed">Maps an option to the setting that takes its value. Keys are in <see cref="Plain"/>
/// form.</param>
/// <param name="Fixed">Maps an option with a certain value to settings. They are empty if the client always behaves as
/// the option asks.</param>
internal sealed record UrlScheme(
    string Name, string Title, Dictionary<string, string> Renamed, Dictionary<string, string> Fixed)
{
    private const string NoTls = "tls=false";
    private const string Tls = "tls=true";
    private const string TlsIfOffered = "tls=prefer";
    private const string AnyCertificate = "tls=true tls_verify=none";
    private const string AnyHostName = "tls=true tls_verify=ca";
    private const string Verified = "tls=true tls_verify=full";

    public static UrlScheme Redis { get; } = new(
        "redis", "Redis",
        new()
        {
            ["db"] = "database", ["username"] = "user", ["password"] = "password",
            ["sslcacerts"] = "tls_ca", ["sslcertfile"] = "tls_cert", ["sslkeyfile"] = "tls_key",
        },
        new() { ["sslcertreqs=none"] = AnyCertificate, ["sslcertreqs=required"] = Tls, ["protocol=2"] = "" });

    public static UrlScheme MongoDb { get; } = new(
        "mongodb", "MongoDB",
        new()
        {
            ["authsource"] = "auth_database", ["authmechanism"] = "auth_mechanism", ["replicaset"] = "replica_set",
            ["w"] = "write_concern", ["journal"] = "journal", ["j"] = "journal", ["wtimeoutms"] = "write_timeout_ms",
            ["readconcernlevel"] = "read_concern", ["maxpoolsize"] = "pool_size", ["appname"] = "application_name",
            ["tlscafile"] = "tls_ca", ["tlscertificatekeyfile"] = "tls_cert",
        },
        new()
        {
            ["tls=true"] = Tls, ["ssl=true"] = Tls, ["tls=false"] = NoTls, ["ssl=false"] = NoTls,
            ["tlsinsecure=true"] = AnyCertificate, ["tlsinsecure=false"] = "",
            ["tlsallowinvalidcertificates=true"] = AnyCertificate, ["tlsallowinvalidcertificates=false"] = "",
            ["tlsallowinvalidhostnames=true"] = AnyHostName, ["tlsallowinvalidhostnames=false"] = "",
            ["readpreference=primary"] = "", ["directconnection=true"] = "",
            ["retrywrites=false"] = "", ["retryreads=false"] = "",
        });

    public static UrlScheme Postgres { get; } = new(
        "postgres", "PostgreSQL",
        new()
        {
            ["user"] = "user", ["password"] = "password", ["dbname"] = "database", ["options"] = "options",
            ["currentschema"] = "schema", ["schema"] = "schema", ["applicationname"] = "application_name",
            ["sslrootcert"] = "tls_ca", ["sslcert"] = "tls_cert", ["sslkey"] = "tls_key",
        },
        new()
        {
            ["sslmode=disable"] = NoTls, ["sslmode=prefer"] = TlsIfOffered, ["sslmode=require"] = AnyCertificate,
            ["sslmode=verifyca"] = AnyHostName, ["sslmode=verifyfull"] = Verified, ["sslrootcert=system"] = Verified,
            ["ssl=true"] = Tls, ["ssl=false"] = NoTls, ["gssencmode=disable"] = "", ["channelbinding=prefer"] = "",
            ["preparethreshold=0"] = "prepare=false", ["pgbouncer=true"] = "prepare=false",
            ["targetsessionattrs=any"] = "", ["targetsessionattrs=readwrite"] = "", ["targetsessionattrs=primary"] = "",
            ["targetservertype=any"] = "", ["targetservertype=primary"] = "", ["targetservertype=master"] = "",
        })
    { PrefersTls = true };

    public static UrlScheme MySql { get; } = new(
        "mysql", "MySQL or MariaDB",
        new()
        {
            ["user"] = "user", ["password"] = "password", ["sessionvariables"] = "session",
            ["sslca"] = "tls_ca", ["serversslcert"] = "tls_ca", ["sslcert"] = "tls_cert", ["sslkey"] = "tls_key",
        },
        new()
        {
            ["sslmode=disabled"] = NoTls, ["sslmode=disable"] = NoTls, ["sslmode=preferred"] = TlsIfOffered,
            ["sslmode=required"] = AnyCertificate, ["sslmode=trust"] = AnyCertificate,
            ["sslmode=verifyca"] = AnyHostName, ["sslmode=verifyidentity"] = Verified, ["sslmode=verifyfull"] = Verified,
            ["usessl=true"] = Tls, ["usessl=false"] = NoTls, ["requiressl=true"] = Tls,
            ["verifyservercertificate=false"] = "tls_verify=none", ["verifyservercertificate=true"] = AnyHostName,
            ["allowpublickeyretrieval=true"] = "", ["autoreconnect=true"] = "",
        })
    { Store = "mariadb", PrefersTls = true };

    /// <summary>The name of the bundled store description.</summary>
    public string Store { get; private init; } = Name;

    /// <summary>True if the store's own tools use TLS whenever the server offers it.</summary>
    public bool PrefersTls { get; private init; }

    /// <summary>Returns the scheme with this lowercase name, or null if there is none.</summary>
    public static UrlScheme? Find(string name) => name switch
    {
        "redis" or "rediss" or "valkey" or "valkeys" => Redis,
        "mongodb" or "mongodb+srv" => MongoDb,
        "postgres" or "postgresql" => Postgres,
        "mysql" or "mariadb" => MySql,
        _ => null,
    };

    /// <summary>
    /// Translates options into client settings. Throws <see cref="FormatException"/> if options are unsupported or
    /// contradict each other.
    /// </summary>
    public Dictionary<string, string> Translate(IEnumerable<(string Name, string Value)> options)
    {
        Dictionary<string, string> settings = [];
        List<string> refused = [];
        foreach (var (name, value) in options)
        {
            if (Fixed.TryGetValue(Plain($"{name}={value}"), out var pairs))
            {
                foreach (var pair in pairs.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                {
                    Set(name, pair.Split('=')[0], pair.Split('=')[1]);
                }
            }
            else if (Renamed.TryGetValue(Plain(name), out var setting))
            {
                Set(name, setting, value);
            }
            else
            {
                // The value of an unknown option may be a secret.
                var isKnown = Fixed.Keys.Any(key => key.StartsWith(Plain(name) + "=", StringComparison.Ordinal));
                refused.Add(isKnown ? $"'{name}={value}'" : $"'{name}'");
            }
        }

        return refused.Count == 0 ? settings : throw new FormatException(
            $"the client cannot honour {string.Join(", ", refused)}; remove {(refused.Count == 1 ? "it" : "them")} from "
            + "the URL (docs/guides/your-database.md lists the supported options)");

        void Set(string option, string setting, string value)
        {
            if (!settings.TryAdd(setting, value) && settings[setting] != value)
            {
                throw new FormatException($"the URL's option '{option}' contradicts an earlier one; remove one of them");
            }
        }
    }

    /// <summary>Removes case and separators, in which drivers differ: ssl-mode, sslMode and ssl_mode.</summary>
    private static string Plain(string text) =>
        string.Concat(text.Where(c => c is not ('-' or '_'))).ToLowerInvariant();
}
