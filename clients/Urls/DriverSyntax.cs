using System.Text.RegularExpressions;

namespace Testbed.Clients.Urls;

/// <summary>Reads the forms that belong to one driver, whose own parser is not part of this program.</summary>
internal static partial class DriverSyntax
{
    /// <summary>Reads libpq's pairs (PostgreSQL's manual, "Keyword/Value Connection Strings").</summary>
    public static StoreUrl ParseLibpq(string text)
    {
        if (Libpq().Match(text) is not { Success: true, Groups: var groups })
        {
            throw new FormatException("write libpq's form as host=HOST port=PORT user=NAME, and put a value with spaces in single quotes");
        }

        var options = groups["name"].Captures.Zip(
            groups["value"].Captures, (name, value) => new UrlOption(name.Value, Escape().Replace(value.Value, "$1")));

        // An empty sslrootcert selects the default file, whatever PGSSLROOTCERT says.
        options = options.Where(each => each.Value.Length > 0 || each.Is("sslrootcert"));
        return StoreUrl.Of(UrlScheme.Postgres, new UrlLocation([], "", [.. options]));
    }

    /// <summary>Reads the data source name of PHP's PDO, in which semicolons separate the pairs.</summary>
    public static StoreUrl ParsePdo(string text)
    {
        var parts = text.Split(':', 2);
        var pairs = parts[1].Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', StringSplitOptions.TrimEntries)).ToList();

        // PHP also accepts libpq's spaces and quotes, which would be misread as parts of a value.
        if (!pairs.TrueForAll(pair => pair is [_, not ['\'', ..]]))
        {
            throw new FormatException(
                $"write PDO's form as {parts[0]}:host=HOST;dbname=NAME; a value with a quote, '=' or ';' needs a URL");
        }

        var options = UrlOption.InOrder(pairs.ConvertAll(pair => new UrlOption(pair[0], pair[1])));
        return StoreUrl.Of(UrlScheme.Find(parts[0])!, new UrlLocation([], "", options));
    }

    /// <summary>Reads the data source name of go-sql-driver/mysql, which does not decode the login.</summary>
    public static StoreUrl ParseGoMySql(string text)
    {
        if (GoMySql().Match(text) is not { Success: true, Groups: var parts })
        {
            throw new FormatException("write Go's form as user:password@tcp(host:port)/database; Unix sockets are not supported");
        }

        var options = UrlSyntax.OptionsOf(parts["query"].Value, Uri.UnescapeDataString);
        var location = new UrlLocation([parts["host"].Value], Uri.UnescapeDataString(parts["path"].Value), options);
        return StoreUrl.Of(UrlScheme.MySql, location)
            .WithDefault("user", parts["user"].Value).WithDefault("password", parts["password"].Value);
    }

    /// <summary>Reads StackExchange.Redis's list of hosts and options, which has no quotes or escapes.</summary>
    public static StoreUrl ParseStackExchange(string text)
    {
        var items = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(item => item.Split('=', 2, StringSplitOptions.TrimEntries)).ToList();
        var hosts = items.TakeWhile(item => item.Length == 1).Select(item => item[0]).ToList();
        if (items.Skip(hosts.Count).Any(item => item.Length == 1))
        {
            // It may be the rest of a password, which must not be looked up in the DNS.
            throw new FormatException("list the hosts before the options; a password with a comma needs a URL, such as rediss://:PASSWORD@host");
        }

        var options = items.Skip(hosts.Count).Select(pair => new UrlOption(pair[0], pair[1]));
        var url = StoreUrl.Of(UrlScheme.Redis, new UrlLocation(hosts, "", UrlOption.InOrder([.. options])));
        if (url.Settings.ContainsKey("service"))
        {
            return url with { Hosts = StoreUrl.WithPorts(hosts, "26379") };
        }

        return url.Settings.GetValueOrDefault("tls") == "true" ? url with { Hosts = StoreUrl.WithPorts(hosts, "6380") } : url;
    }

    [GeneratedRegex(
        @"^(?>\s*(?<name>\w+)\s*=\s*(?:'(?<value>(?:[^'\\]|\\.)*)'|(?!')(?<value>(?:[^\s\\]|\\.)*)))+$",
        RegexOptions.Singleline)]
    private static partial Regex Libpq();

    [GeneratedRegex(@"\\(.)", RegexOptions.Singleline)]
    private static partial Regex Escape();

    [GeneratedRegex(
        @"^(?:(?<user>[^:]*)(?::(?<password>.*))?@)?tcp[46]?\((?<host>[^()]*)\)/(?<path>[^?]*)(?<query>.*)$",
        RegexOptions.Singleline)]
    private static partial Regex GoMySql();
}
