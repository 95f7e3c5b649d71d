namespace Testbed.Clients.Urls;

/// <summary>
/// A connection string, translated into addresses and client settings. Errors never quote it, because it may contain a
/// password.
/// </summary>
/// <param name="Hosts">The hosts, each with a port if the string has one. Empty if it names none.</param>
internal sealed record StoreUrl(
    UrlScheme Scheme, IReadOnlyList<string> Hosts, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>Tells the user which options have no effect.</summary>
    public IReadOnlyList<string> Notes { get; private init; } = [];

    /// <summary>Stands for a string that <see cref="NeedsStore"/>, until the store is known.</summary>
    public static StoreUrl Unread => new(UrlScheme.Postgres, [], new Dictionary<string, string>());

    /// <summary>Returns true for a connection string of any form, and false for a count or a list of hosts.</summary>
    public static bool IsConnectionString(string text) => ConnectionForms.Of(text) is not null;

    /// <summary>Returns true if the string suits several stores, so that the user must name one.</summary>
    public static bool NeedsStore(string text) =>
        ConnectionForms.Of(text) == ConnectionForm.AdoNet && AdoNetSyntax.StoreOf(text) is null;

    /// <summary>
    /// Parses a connection string, and looks up the DNS records of <c>mongodb+srv</c>. Throws a one-line
    /// <see cref="FormatException"/> if it is invalid or has an option that the client cannot honour.
    /// </summary>
    /// <param name="store">The store that the user named, which matters only if the string does not name one.</param>
    public static StoreUrl Parse(string text, UrlScheme? store = null)
    {
        text = ConnectionForms.Unwrap(text);
        var url = ConnectionForms.Of(text) switch
        {
            ConnectionForm.AdoNet => AdoNetSyntax.Parse(text, store),
            ConnectionForm.Libpq => DriverSyntax.ParseLibpq(text),
            ConnectionForm.GoMySql => DriverSyntax.ParseGoMySql(text),
            ConnectionForm.StackExchange => DriverSyntax.ParseStackExchange(text),
            ConnectionForm.Pdo => DriverSyntax.ParsePdo(text),
            _ => UrlSyntax.Parse(text),
        };

        // After a wrong separator the password is part of a name, which the server would log and quote in its error.
        var names = url.Settings.Where(each => !each.Key.EndsWith("password", StringComparison.Ordinal))
            .Select(each => each.Value).Concat(url.Hosts);
        if (names.Any(value => value.Contains("password=", StringComparison.OrdinalIgnoreCase)))
        {
            throw new FormatException("the password is misplaced; check the separators, as in ?name=value&name=value");
        }

        return url;
    }

    /// <summary>Translates a string's parts. In SQL stores, the options host and port give addresses.</summary>
    public static StoreUrl Of(UrlScheme scheme, UrlLocation location, OptionRules? rules = null)
    {
        rules ??= scheme.Options;
        var options = location.Options.ToList();
        var hosts = location.Hosts;
        if (scheme.PrefersTls)
        {
            hosts = SqlHosts.Of(hosts, options, scheme);
            options.RemoveAll(option => option.Is("host") || option.Is("port"));
        }

        var settings = rules.Translate(options);
        var url = new StoreUrl(scheme, hosts, settings) { Notes = [.. NotesOn(options, rules)] };
        if (scheme == UrlScheme.Etcd && location.Database.Length > 0)
        {
            return url.WithDefault("prefix", "/" + location.Database);
        }

        // Rails and Sidekiq put a namespace for their keys after the number of the database.
        if (scheme == UrlScheme.Redis && location.Database.Split('/', 2) is [var number, var space]
            && number.All(char.IsAsciiDigit))
        {
            string[] notes = space.Length == 0 ? [] : ["the namespace in the URL is ignored, because a run has its own keys"];
            return url.WithDefault("database", number) with { Notes = [.. url.Notes, .. notes] };
        }

        return url.WithDefault("database", location.Database);
    }

    /// <summary>Adds a port, or one for each host, to the hosts that have none. An empty host keeps its port.</summary>
    public static IReadOnlyList<string> WithPorts(IReadOnlyList<string> hosts, string? ports)
    {
        var each = ports?.Split(',', StringSplitOptions.TrimEntries) ?? [""];
        if (hosts.Count == 0 && ports is not null)
        {
            return [":" + ports];
        }

        if (each.Length > 1 && each.Length != hosts.Count)
        {
            throw new FormatException("give one port, or one for each host");
        }

        return [.. hosts.Select((host, index) => WithPort(host.Trim(), each[index % each.Length]))];
    }

    /// <summary>Returns a copy with a setting, unless it is already set or the value is empty.</summary>
    public StoreUrl WithDefault(string setting, string value) => value.Length == 0 || Settings.ContainsKey(setting)
        ? this : this with { Settings = new Dictionary<string, string>(Settings) { [setting] = value } };

    /// <summary>Returns true if a port follows the host. An IPv6 address must be in brackets.</summary>
    public static bool HasPort(string host) => host.LastIndexOf(':') > host.LastIndexOf(']');

    private static string WithPort(string host, string port)
    {
        if (host.Count(c => c == ':') > 1 && !host.StartsWith('['))
        {
            host = $"[{host}]";
        }

        return HasPort(host) || port.Length == 0 ? host : $"{host}:{port}";
    }

    private static IEnumerable<string> NotesOn(List<UrlOption> options, OptionRules rules)
    {
        if (options.FindAll(rules.Ignores) is [_, ..] ignored)
        {
            yield return "these options only tune another driver, and are ignored: "
                + string.Join(", ", ignored.Select(option => option.Name));
        }

        foreach (var retry in (string[])["retryWrites", "retryReads"])
        {
            if (options.Exists(option => option.Is(retry) && OptionRules.Plain(option.Value) == "true"))
            {
                yield return $"{retry} is turned off, because a retry would hide a failed operation";
            }
        }
    }
}

/// <summary>The decoded parts of a connection string, except a URL's login.</summary>
internal sealed record UrlLocation(IReadOnlyList<string> Hosts, string Database, IReadOnlyList<UrlOption> Options);
