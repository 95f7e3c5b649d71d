using System.Text.RegularExpressions;

namespace Testbed.Clients.Urls;

/// <summary>Reads URLs. Npgsql and MySqlConnector do not, and <see cref="Uri"/> rejects a list of hosts.</summary>
internal static partial class UrlSyntax
{
    /// <summary>
    /// Matches one character before a URL's last "@". People paste passwords without escaping them, so only the start
    /// of the options or of another URL ends the search.
    /// </summary>
    public const string LoginCharacter = @"(?:(?!\?[\w.-]+=|://).)";

    public static StoreUrl Parse(string text)
    {
        var urls = NextUrl().Split(text).Select(ParseOne).ToList();
        var first = urls[0];

        // The tools of NATS and etcd take a URL for each node. YCSB spreads its keys over several JDBC URLs.
        var isOneCluster = urls.TrueForAll(
            url => url.Scheme == first.Scheme && !url.Settings.Except(first.Settings).Any());
        if (urls.Count > 1 && !(isOneCluster && (first.Scheme == UrlScheme.Nats || first.Scheme == UrlScheme.Etcd)))
        {
            throw new FormatException("there are several URLs, but a run tests one store; "
                + $"list its nodes in one URL, as in {first.Scheme.Name}://host1,host2");
        }

        return first with { Hosts = [.. urls.SelectMany(url => url.Hosts)] };
    }

    public static List<UrlOption> OptionsOf(string query, Func<string, string> decode) =>
    [
        .. from option in query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries)
           let pair = option.Split('=', 2)
           select new UrlOption(pair[0], decode(pair.ElementAtOrDefault(1) ?? "true")),
    ];

    private static StoreUrl ParseOne(string text)
    {
        // Lettuce names the Sentinels' service after a '#'.
        var parts = Syntax().Match(LettuceService().Replace(text, AsOption)).Groups;
        var name = parts["scheme"].Value.ToLowerInvariant();
        var scheme = UrlScheme.Find(name) ?? throw new FormatException(
            "this kind of URL is not supported; use redis://, mongodb://, postgres://, mysql://, etcd:// or nats://, "
            + "or name the store with --system NAME --cluster attach --nodes host:port");
        var rules = parts["jdbc"].Success ? scheme.OptionsOfJdbc(name) : scheme.Options;
        rules = parts["r2dbc"].Success ? scheme.OptionsOfR2dbc() : rules;
        RefuseSplitPassword(scheme, rules, parts);
        var location = LocationOf(parts, parts["query"].Value);
        if (scheme == UrlScheme.MongoDb)
        {
            var query = parts["query"].Value.Replace("@", "%40", StringComparison.Ordinal);
            location = MongoLocation.Parse($"{name}://{parts["hosts"]}/{parts["path"]}{query}");
        }

        var login = parts["login"].Value.Split(':', 2);
        if (login.Length == 1 && (scheme == UrlScheme.Redis || scheme == UrlScheme.Nats))
        {
            // As in redis-cli, a single word is the password. NATS calls it a token.
            login = ["", login[0]];
        }

        var url = StoreUrl.Of(scheme, location, rules)
            .WithDefault("user", Uri.UnescapeDataString(login[0]))
            .WithDefault("password", Uri.UnescapeDataString(login.ElementAtOrDefault(1) ?? ""));
        if (scheme == UrlScheme.MongoDb && url.Settings.ContainsKey("user"))
        {
            url = url.WithDefault("auth_database", location.Database);
        }

        if (name.EndsWith("-sentinel", StringComparison.Ordinal))
        {
            url = url with { Hosts = StoreUrl.WithPorts(url.Hosts, "26379") };
        }

        var isSecure = name is "rediss" or "valkeys" or "rediss-sentinel";
        if (isSecure && url.Settings.GetValueOrDefault("tls") == "false")
        {
            throw new FormatException($"'ssl=false' contradicts {name}://; keep the stricter one");
        }

        return isSecure || name == "mongodb+srv" ? url.WithDefault("tls", "true") : url;

        static string AsOption(Match service) =>
            $"{service.Groups["url"]}{(service.Groups["query"].Success ? '&' : '?')}sentinelMasterId={service.Groups["name"]}";
    }

    /// <summary>
    /// A password that contains "?x=" looks like the start of the options. So options up to the last "@" must be
    /// checked without quoting them, unless a whole login and a path precede them.
    /// </summary>
    private static void RefuseSplitPassword(UrlScheme scheme, OptionRules rules, GroupCollection parts)
    {
        if (parts["login"].Value.Contains(':', StringComparison.Ordinal) && parts["slash"].Success)
        {
            return;
        }

        var query = parts["query"].Value;
        try
        {
            _ = StoreUrl.Of(scheme, LocationOf(parts, query[..(query.LastIndexOf('@') + 1)]), rules);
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
        var options = OptionsOf(query, Decode);
        if (options.Exists(option => option.Is("sslaccept")))
        {
            // Only Prisma has that option, and its sslcert is the server's authority.
            var authority = parts["scheme"].Value.StartsWith("mysql", StringComparison.OrdinalIgnoreCase) ? "ssl-ca" : "sslrootcert";
            options = options.ConvertAll(option => option.Is("sslcert") ? option with { Name = authority } : option);
        }

        // golang-migrate puts Go's form of an address into a URL.
        var listed = GoAddress().Replace(parts["hosts"].Value, "$1");
        var hosts = listed.Length == 0 ? [] : listed.Split(',');
        return new UrlLocation(hosts, Decode(parts["path"].Value), options);

        string Decode(string value)
        {
            if (!parts["jdbc"].Success)
            {
                return Uri.UnescapeDataString(value);
            }

            // MariaDB's driver decodes nothing. The others use Java's decoder, which reads a plus sign as a space.
            return parts["scheme"].Value.Equals("mariadb", StringComparison.OrdinalIgnoreCase)
                ? value : Uri.UnescapeDataString(value.Replace('+', ' '));
        }
    }

    // The wrappers and modes around the scheme add tracing, a pool or a failover to the next host.
    [GeneratedRegex(
        @"^(?:(?:(?<jdbc>jdbc:)|(?<r2dbc>r2dbc:))(?:(?:aws-wrapper|p6spy|log4jdbc|otel|pool):)?)?"
        + @"(?<scheme>[\w+-]+)(?::sequential)?://(?:(?<login>" + LoginCharacter
        + @"*)@)?(?<hosts>[^/?]*)(?<slash>/)?(?<path>[^?]*)(?<query>.*)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Syntax();

    [GeneratedRegex(@"^(?<url>rediss?-sentinel://.*?(?<query>\?[^@]*)?)#(?<name>[^@#]+)$")]
    private static partial Regex LettuceService();

    [GeneratedRegex(@"^tcp[46]?\((.*)\)$")]
    private static partial Regex GoAddress();

    [GeneratedRegex(@"\s*[,;]\s*(?=(?:jdbc:)?[a-z+]+://)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NextUrl();
}
