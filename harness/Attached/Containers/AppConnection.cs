using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Clients.Urls;
using Testbed.Harness.Options;

namespace Testbed.Harness.Attached.Containers;

/// <summary>The way to a database that an application has in the environment of its container.</summary>
/// <param name="Source">The place, such as "DATABASE_URL of web".</param>
/// <param name="Addresses">Each address names a container of the project.</param>
/// <param name="Login">Null if the environment has no password.</param>
internal sealed partial record AppConnection(string Source, IReadOnlyList<string> Addresses, FoundLogin? Login)
{
    private const int MaxLength = 4096;

    /// <summary>
    /// The settings that select the server or the data. Paths of certificates are those of a container.
    /// </summary>
    public IReadOnlyDictionary<string, string> Settings { get; private init; } = new Dictionary<string, string>();

    /// <summary>Reads connection strings, and variables such as DB_HOST with their DB_PORT and DB_PASSWORD.</summary>
    public static List<AppConnection> AllIn(IReadOnlyList<NamedContainer> all, KnownServer server, int defaultPort)
    {
        var names = new ContainerNames(all);
        return
        [
            .. from container in all
               where container.MayBeApplication
               from name in container.Variables.Select(each => each.Split('=')[0]).Distinct()
               let url = UrlIn(container, name, server, names)
               where url is not null
               let addresses = StoreUrl.WithPorts(url.Hosts, FormattableString.Invariant($"{defaultPort}"))
               where addresses.Count > 0 && addresses.All(each => Forms.IsAddress(each) && names.At(each).Count > 0)
               select Of(container, name, url, [.. addresses.Distinct()], server),
        ];
    }

    private static StoreUrl? UrlIn(NamedContainer container, string name, KnownServer server, ContainerNames names)
    {
        // Reading a string with +srv would query the DNS.
        if (container.Variable(name) is not { Length: < MaxLength } text
            || text.Contains("+srv", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        if (StoreUrl.IsConnectionString(text))
        {
            // Options that the client cannot honour are dropped, unless one of them says where the string leads.
            var url = Parse(text, server) ?? (RoutingOption().IsMatch(text) ? null : Parse(text.Split('?')[0], server));
            return url?.Scheme == server.Scheme ? url : null;
        }

        // A bare host does not say which protocol it speaks.
        var isKnown = names.Called(text.Split(':')[0]).Exists(each => each.MayLeadTo(server));
        var hosts = StoreUrl.WithPorts([text], Beside(container, name, "PORT")?.Split(',')[0]);
        return isKnown && name.EndsWith("HOST", StringComparison.Ordinal)
            ? new StoreUrl(server.Scheme, hosts, new Dictionary<string, string>()) : null;
    }

    private static StoreUrl? Parse(string text, KnownServer server)
    {
        try
        {
            return StoreUrl.Parse(text, server.Scheme.IsSql ? server.Scheme : null);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static AppConnection Of(
        NamedContainer container, string name, StoreUrl url, string[] addresses, KnownServer server)
    {
        url = url.WithDefault("user", Beside(container, name, "USER", "USERNAME") ?? "")
            .WithDefault("password", Beside(container, name, "PASSWORD", "PASS") ?? "")
            .WithDefault("database", server.NeedsDatabase ? Beside(container, name, "NAME", "DATABASE", "DB") ?? "" : "");
        var source = $"{name} of {container.ShortName}";
        var login = new FoundLogin(Setting("user"), Setting("password"), source)
        {
            Database = Setting("database"), UserDatabase = Setting("auth_database"),
        };
        string?[] kept = [server.DirectSetting, server.Sentinels?.Service, server.CatalogDatabase is null ? null : "database"];
        return new AppConnection(source, addresses, login.Password is null ? null : login)
        {
            Settings = url.Settings.Where(each => kept.Contains(each.Key)).ToDictionary(),
        };

        string? Setting(string key) => url.Settings.GetValueOrDefault(key);
    }

    /// <summary>Returns the first variable whose name differs from the given one only in its last word.</summary>
    private static string? Beside(NamedContainer container, string name, params string[] words)
    {
        var length = name.EndsWith("HOST", StringComparison.Ordinal) ? name.Length - "HOST".Length : name.LastIndexOf('_') + 1;
        return words.Select(word => container.Variable(name[..length] + word)).FirstOrDefault(text => text is not null);
    }

    [GeneratedRegex("[?&](?:host|port|directConnection|sentinel)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex RoutingOption();
}
