using Testbed.Clients.Urls;
using Testbed.Harness.Runs.Specs;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Runs.Planning;

/// <summary>The server and login that the properties of one database binding of YCSB or go-ycsb name.</summary>
/// <param name="Prefix">The binding's prefix of property names, such as <c>db</c> in <c>db.url</c>.</param>
/// <param name="Schemes">The kinds of store that the binding connects to.</param>
internal sealed record YcsbLogin(string Prefix, UrlScheme[] Schemes, IReadOnlyDictionary<string, string> Properties)
{
    private static readonly string[] OfServer = ["url", "addr", "host", "port", "sslmode"];

    private static readonly (string Prefix, UrlScheme[] Schemes)[] Bindings =
    [
        ("db", [UrlScheme.Postgres, UrlScheme.MySql]), ("postgrenosql", [UrlScheme.Postgres]),
        ("pg", [UrlScheme.Postgres]), ("mysql", [UrlScheme.MySql]),
        ("mongodb", [UrlScheme.MongoDb]), ("redis", [UrlScheme.Redis]),
    ];

    private static readonly Dictionary<string, string> SettingOf = new()
    {
        ["user"] = "user", ["username"] = "user", ["passwd"] = "password", ["password"] = "password",
        ["db"] = "database", ["database"] = "database", ["authdb"] = "auth_database", ["ssl"] = "tls",
        ["tls_ca"] = "tls_ca", ["tls_cert"] = "tls_cert", ["tls_key"] = "tls_key",
    };

    public bool NamesServer => (this["url"] ?? this["addr"] ?? this["host"]) is not null;

    public IEnumerable<KeyValuePair<string, string>> Settings =>
        from each in SettingOf
        where this[each.Key] is not null
        select KeyValuePair.Create(each.Value, this[each.Key]!);

    public IEnumerable<string> ServerProperties => OfServer.Select(name => $"{Prefix}.{name}");

    public IEnumerable<string> SettingProperties => SettingOf.Keys.Select(name => $"{Prefix}.{name}");

    private string? this[string name] => Properties.GetValueOrDefault($"{Prefix}.{name}") is [_, ..] text ? text : null;

    public static IEnumerable<YcsbLogin> AllIn(IReadOnlyDictionary<string, string> properties) => Bindings
        .Select(binding => new YcsbLogin(binding.Prefix, binding.Schemes, properties))
        .Where(login => login.NamesServer || login.Settings.Any());

    public static bool HasPassword(IReadOnlyDictionary<string, string> properties) => AllIn(properties).Any(login =>
        login.Settings.Any(each => each.Key == "password") || (login["url"] is { } url && Passwords.Hide(url) != url));

    /// <summary>Parses the server's address. Throws <see cref="UsageException"/> if it is invalid.</summary>
    public NodeChoice Server()
    {
        var url = this["url"];
        if (url is null)
        {
            UsageException.ThrowIf(Schemes.Length > 1, $"the properties do not say which database they mean; set {Prefix}.url");
            var host = this["host"] is { } bare && bare.Count(c => c == ':') > 1 ? $"[{bare.Trim('[', ']')}]" : this["host"];
            var hosts = this["addr"]?.Replace(';', ',') ?? $"{host}:{this["port"]}".TrimEnd(':');
            var options = this["sslmode"] is { } mode ? "?sslmode=" + mode : "";
            url = $"{Schemes[0].Store}://{hosts}{options}";
        }

        UsageException.ThrowIf(!StoreUrl.IsUrl(url), $"{Prefix}.url must be a URL, such as {Schemes[0].Store}://host:port");
        return (NodeChoice)Flags.Nodes.Read(url, "", ServerProperties.First(Properties.ContainsKey));
    }
}
