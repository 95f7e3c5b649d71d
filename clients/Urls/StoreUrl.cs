using System.Text.RegularExpressions;

namespace Testbed.Clients.Urls;

/// <summary>
/// A connection string, translated into addresses and client settings. Npgsql and MySqlConnector do not parse URLs, and
/// <see cref="Uri"/> rejects a list of hosts. Errors never quote the URL, because it may contain a password.
/// </summary>
/// <param name="Hosts">The hosts, each with a port if the URL has one.</param>
internal sealed partial record StoreUrl(
    UrlScheme Scheme, IReadOnlyList<string> Hosts, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>
    /// Matches one character before a URL's last "@". People paste passwords without escaping them, so only the start
    /// of the options or of another URL ends the search.
    /// </summary>
    public const string LoginCharacter = @"(?:(?!\?[\w.-]+=|://).)";

    public static bool IsUrl(string text) => text.Contains("://", StringComparison.Ordinal)
        || text.StartsWith("jdbc:", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Parses a URL, and looks up the DNS records of <c>mongodb+srv</c>. Throws a one-line
    /// <see cref="FormatException"/> if it is invalid or has an option that the client cannot honour.
    /// </summary>
    public static StoreUrl Parse(string text)
    {
        var parts = Syntax().Match(text.Trim()).Groups;
        var name = parts["scheme"].Value.ToLowerInvariant();
        var scheme = UrlScheme.Find(name) ?? throw new FormatException(
            "this kind of URL is not supported; use redis://, rediss://, mongodb://, mongodb+srv://, postgres://, mysql:// "
            + "or their jdbc: forms, or name the store with --system NAME --cluster attach --nodes host:port");
        RefuseSplitPassword(scheme, parts);
        var location = scheme == UrlScheme.MongoDb
            ? MongoLocation.Parse($"{name}://{parts["hosts"]}/{parts["path"]}{parts["query"]}")
            : LocationOf(parts, parts["query"].Value);
        var settings = scheme.Translate(location.Options);
        var login = parts["login"].Value.Split(':', 2);
        if (scheme == UrlScheme.Redis && login.Length == 1)
        {
            // As in redis-cli, a single word is the password.
            login = ["", login[0]];
        }

        Default("user", Uri.UnescapeDataString(login[0]));
        Default("password", Uri.UnescapeDataString(login.ElementAtOrDefault(1) ?? ""));
        Default("database", location.Database);
        if (scheme == UrlScheme.MongoDb && settings.ContainsKey("user"))
        {
            Default("auth_database", location.Database);
        }

        if (name is "rediss" or "valkeys" or "mongodb+srv")
        {
            Default("tls", "true");
        }

        // After a wrong separator the password is part of a name, which the server would log and quote in its error.
        var names = settings.Where(each => each.Key != "password").Select(each => each.Value);
        if (names.Any(value => value.Contains("password=", StringComparison.OrdinalIgnoreCase)))
        {
            throw new FormatException("the URL's password is misplaced; write the options as ?name=value&name=value");
        }

        return new StoreUrl(scheme, location.Hosts, settings);

        void Default(string setting, string value)
        {
            if (value.Length > 0)
            {
                settings.TryAdd(setting, value);
            }
        }
    }

    /// <summary>
    /// A password that contains "?x=" looks like the start of the options. So options up to the last "@" must be
    /// checked without quoting them.
    /// </summary>
    private static void RefuseSplitPassword(UrlScheme scheme, GroupCollection parts)
    {
        var query = parts["query"].Value;
        try
        {
            _ = scheme.Translate(LocationOf(parts, query[..(query.LastIndexOf('@') + 1)]).Options);
        }
        catch (FormatException)
        {
            throw new FormatException(
                "the URL has an unsupported option before an '@', or a '?' in its password; percent-encode special "
                + "characters in the password and in options: %3F for '?' and %40 for '@'");
        }
    }

    private static UrlLocation LocationOf(GroupCollection parts, string query)
    {
        var options =
            from option in query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries)
            let pair = option.Split('=', 2)
            select (pair[0], Decode(pair.ElementAtOrDefault(1) ?? "true"));
        return new UrlLocation(parts["hosts"].Value.Split(','), Decode(parts["path"].Value), [.. options]);

        // Only Java's decoder reads a plus sign as a space.
        string Decode(string value) => Uri.UnescapeDataString(parts["jdbc"].Success ? value.Replace('+', ' ') : value);
    }

    [GeneratedRegex(
        @"^(?<jdbc>jdbc:)?(?<scheme>[a-z+]+)://(?:(?<login>" + LoginCharacter
        + @"*)@)?(?<hosts>[^/?]*)/?(?<path>[^?]*)(?<query>.*)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Syntax();
}

/// <summary>The decoded parts of a URL that follow the login.</summary>
internal sealed record UrlLocation(
    IReadOnlyList<string> Hosts, string Database, IReadOnlyList<(string Name, string Value)> Options);
