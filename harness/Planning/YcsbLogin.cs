using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Clients.Urls;
using Testbed.Harness.Options;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Planning;

/// <summary>The server and login that the properties of one database binding of YCSB or go-ycsb name.</summary>
/// <param name="Prefix">The binding's prefix of property names, such as <c>db</c> in <c>db.url</c>.</param>
/// <param name="Schemes">The kinds of store that the binding connects to.</param>
internal sealed partial record YcsbLogin(
    string Prefix, UrlScheme[] Schemes, IReadOnlyDictionary<string, string> Properties)
{
    private const string SslMode = "sslmode";

    private static readonly string[] OfServer = ["url", "addr", "host", "port"];

    private static readonly ILookup<string, UrlScheme> Bindings = KnownServer.All
        .SelectMany(server => server.YcsbBindings, (server, prefix) => (Prefix: prefix, server.Scheme))
        .OrderBy(binding => binding.Prefix, StringComparer.Ordinal)
        .ToLookup(binding => binding.Prefix, binding => binding.Scheme);

    private static readonly Dictionary<string, string> SettingOf = new()
    {
        ["user"] = "user", ["username"] = "user", ["passwd"] = "password", ["password"] = "password",
        ["db"] = "database", ["database"] = "database", ["authdb"] = "auth_database", ["ssl"] = "tls",
        ["tls_ca"] = "tls_ca", ["tls_cert"] = "tls_cert", ["tls_key"] = "tls_key",
    };

    public bool NamesServer => (this["url"] ?? this["addr"] ?? this["host"] ?? this["port"]) is not null;

    public IEnumerable<string> ServerProperties => OfServer.Select(name => $"{Prefix}.{name}");

    public IEnumerable<string> SettingProperties => SettingOf.Keys.Append(SslMode).Select(name => $"{Prefix}.{name}");

    private IEnumerable<KeyValuePair<string, string>> Settings =>
        from each in SettingOf
        where this[each.Key] is not null
        select KeyValuePair.Create(each.Value, this[each.Key]!);

    private string? this[string name] => Properties.GetValueOrDefault($"{Prefix}.{name}") is [_, ..] text ? text : null;

    public static IEnumerable<YcsbLogin> AllIn(IReadOnlyDictionary<string, string> properties) => Bindings
        .Select(binding => new YcsbLogin(binding.Key, [.. binding], properties))
        .Where(login => login.NamesServer || login.Settings.Any() || login[SslMode] is not null);

    public static bool HasPassword(IReadOnlyDictionary<string, string> properties) => AllIn(properties).Any(login =>
        login.Settings.Any(each => each.Key == "password") || (login["url"] is { } url && Passwords.Hide(url) != url));

    /// <summary>
    /// Returns the client settings that accompany a URL, or a list of hosts if it is null. Throws
    /// <see cref="FormatException"/> if the TLS mode cannot be honoured.
    /// </summary>
    public IEnumerable<KeyValuePair<string, string>> SettingsBeside(StoreUrl? url)
    {
        RefuseComments(SettingOf.Where(each => each.Value != "password").Select(each => each.Key).Append(SslMode));
        if (this[SslMode] is not { } mode)
        {
            return Settings;
        }

        var option = new UrlOption(SslMode, mode) { Label = $"{Prefix}.{SslMode}" };
        var tls = (url?.Scheme ?? Schemes[0]).Options.Translate([option]);
        UsageException.ThrowIf(tls.Any(each => (url?.Settings.GetValueOrDefault(each.Key) ?? each.Value) != each.Value),
            $"'{Prefix}.{SslMode}={mode}' contradicts the URL's TLS options; keep the stricter one");
        return Settings.Concat(tls);
    }

    /// <summary>Parses the server's address. Throws <see cref="UsageException"/> if it is invalid.</summary>
    public NodeChoice Server()
    {
        RefuseComments(OfServer);
        var quoted = Array.Find(OfServer, name => this[name] is ['"' or '\'', ..]);
        UsageException.ThrowIf(quoted is not null,
            $"the value of {Prefix}.{quoted} is in quotes, which a property file keeps as part of the value; write it without them");
        var url = this["url"];
        if (url is null)
        {
            UsageException.ThrowIf(Schemes.Length > 1, $"the properties do not say which database they mean; set {Prefix}.url");

            // go-ycsb assumes the local host.
            var hosts = this["addr"]?.Replace(';', ',') ?? StoreUrl.WithPorts([this["host"] ?? "127.0.0.1"], this["port"])[0];
            url = $"{Schemes[0].Name}://{hosts}";
        }

        UsageException.ThrowIf(ConnectionForms.Of(url) != ConnectionForm.Url, $"{Prefix}.url must be a URL, such as {Schemes[0].Name}://host:port");
        return (NodeChoice)Flags.Nodes.Read(url, "", ServerProperties.First(Properties.ContainsKey));
    }

    /// <summary>By Java's rule, a comment after a value is part of the value. YCSB's manual has such lines.</summary>
    private void RefuseComments(IEnumerable<string> names)
    {
        var name = names.FirstOrDefault(each => this[each] is { } value && Comment().IsMatch(value));
        UsageException.ThrowIf(name is not null,
            $"the comment after {Prefix}.{name} would be part of its value; move the comment to a line of its own");
    }

    [GeneratedRegex(@"\s(#|//)")]
    private static partial Regex Comment();
}
