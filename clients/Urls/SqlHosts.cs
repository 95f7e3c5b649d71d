namespace Testbed.Clients.Urls;

/// <summary>
/// Finds the servers of a SQL connection string. As in libpq, the hosts and the ports are two lists, and the options
/// <c>host</c> and <c>port</c> each replace only their own.
/// </summary>
internal static class SqlHosts
{
    private const string LibpqPort = "5432";

    /// <param name="listed">The hosts before a URL's path, with or without ports.</param>
    public static IReadOnlyList<string> Of(IReadOnlyList<string> listed, List<UrlOption> options, UrlScheme scheme)
    {
        var parts = StoreUrl.WithPorts(listed, null).Select(Split).ToList();
        var hosts = HostsIn(options) ?? [.. parts.Select(part => part.Host)];
        var ports = options.FindLast(option => option.Is("port"))?.Value.Split(',')
            ?? [.. parts.Select(part => part.Port)];
        if (ports is [] or [""])
        {
            return StoreUrl.WithPorts(hosts, null);
        }

        // PGPORT does not fill the gaps in a list of ports.
        var gap = scheme == UrlScheme.Postgres ? LibpqPort : "";
        return StoreUrl.WithPorts(hosts, string.Join(',', ports.Select(port => port.Length > 0 ? port : gap)));
    }

    private static string[]? HostsIn(List<UrlOption> options)
    {
        var values = options.Where(option => option.Is("host")).Select(option => option.Value).ToList();

        // SQLAlchemy repeats the option for each server, but libpq, which allows no port in it, takes the last one.
        if (values.Count > 1 && !StoreUrl.WithPorts(values, null).Any(StoreUrl.HasPort))
        {
            throw new FormatException("drivers disagree about a repeated 'host'; list the servers as host=A,B");
        }

        return values.Count == 0 ? null : string.Join(',', values).Split(',');
    }

    private static (string Host, string Port) Split(string address) => StoreUrl.HasPort(address)
        ? (address[..address.LastIndexOf(':')], address[(address.LastIndexOf(':') + 1)..]) : (address, "");
}
