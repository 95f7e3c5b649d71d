using System.Net;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Clients.Urls;
using Testbed.Harness.Options;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Attached.Containers;

/// <summary>The way to a database that an application has in the environment of its container.</summary>
/// <param name="Source">The place, such as "DATABASE_URL of web".</param>
/// <param name="Login">Null if the environment has no password.</param>
internal sealed partial record AppConnection(string Source, IReadOnlyList<string> Addresses, FoundLogin? Login)
{
    /// <summary>The clause for an address that gets neither load nor login.</summary>
    public const string Outside = "is not in the project";

    private const string SeedListSuffix = "+srv://";
    private const int MaxLength = 4096;

    public required NamedContainer Container { get; init; }

    /// <summary>True if neither its name nor its value shows that the variable is meant for a database.</summary>
    public bool IsGuess { get; private init; }

    /// <summary>True if the address names DNS records, which list the servers.</summary>
    private bool IsSeedList { get; init; }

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
               where addresses.Count > 0 && addresses.All(Forms.IsAddress)
               let isKnown = addresses.Select(names.ByName).SelectMany(names.At).Any(each => each.MayLeadTo(server))
               let isMeant = isKnown || StoreUrl.IsConnectionString(container.Variable(name)!) || IsFor(name, server)
               let connection = Of(container, name, url, [.. addresses.Select(names.ByName).Distinct()], server)
               select connection with { IsGuess = !isMeant },
        ];
    }

    /// <summary>Returns why the load cannot use the addresses, or null if each is a container's or virtual.</summary>
    public async Task<string?> WhyUnusableAsync(ContainerNames names)
    {
        if (IsSeedList)
        {
            return Unused(Addresses[0], "is a name for SRV records");
        }

        foreach (var address in Addresses.Where(each => names.At(each).Count == 0))
        {
            if (await ContainerNames.WhyNotVirtualAsync(Container, address) is { } why)
            {
                return Unused(address, why);
            }
        }

        return null;
    }

    public string Unused(string address, string why) =>
        $"the load does not go to {NodePlace.HostOf(address)} ({Source}), which {why}";

    private static bool IsFor(string variable, KnownServer server) =>
        variable.Contains(server.Scheme.Name, StringComparison.OrdinalIgnoreCase)
        || (server.Scheme.IsSql && SqlVariable().IsMatch(variable));

    private static StoreUrl? UrlIn(NamedContainer container, string name, KnownServer server, ContainerNames names)
    {
        if (container.Variable(name) is not { Length: < MaxLength } text)
        {
            return null;
        }

        // Reading a string with +srv would query the DNS.
        text = text.Replace(SeedListSuffix, "://", StringComparison.OrdinalIgnoreCase);
        if (StoreUrl.IsConnectionString(text))
        {
            // Options that the client cannot honour are dropped, unless one of them says where the string leads.
            var url = Parse(text, server) ?? (RoutingOption().IsMatch(text) ? null : Parse(text.Split('?')[0], server));
            return url?.Scheme == server.Scheme ? url : null;
        }

        // A bare host does not say which protocol it speaks. An IP address that is no container's may be virtual.
        var host = text.Split(':')[0];
        var named = names.Called(host);
        var mayBeVirtual = named.Count == 0 && IPAddress.TryParse(host, out _);
        var isOtherWay = IsFor(name, server) && named.TrueForAll(each => each.MayBeApplication && each != container);
        var mayLead = named.Exists(each => each.MayLeadTo(server)) || mayBeVirtual || isOtherWay;
        var hosts = StoreUrl.WithPorts([text], Beside(container, name, "PORT")?.Split(',')[0]);
        return mayLead && name.EndsWith("HOST", StringComparison.Ordinal)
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
            Container = container,
            IsSeedList = container.Variable(name)!.Contains(SeedListSuffix, StringComparison.OrdinalIgnoreCase),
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

    [GeneratedRegex("(?:^|_)(?:DB|DATABASE|SQL|PG|MARIADB)_?HOST$")]
    private static partial Regex SqlVariable();
}
