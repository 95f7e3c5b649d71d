using System.Net;
using MongoDB.Driver;
using MongoDB.Driver.Core.Configuration;

namespace Testbed.Clients.Urls;

/// <summary>Reads a MongoDB URL with the driver's parser, which also resolves SRV and TXT records.</summary>
internal static class MongoLocation
{
    public static UrlLocation Parse(string url)
    {
        ConnectionString parsed;
        try
        {
            parsed = new ConnectionString(url);
        }
        catch (Exception e) when (e is MongoConfigurationException or ArgumentException or FormatException)
        {
            // The driver quotes the URL, which holds a part of the password if that was not escaped.
            var why = url.Contains('@', StringComparison.Ordinal)
                ? "percent-encode the special characters in its password" : e.Message.TrimEnd('.');
            throw new FormatException("MongoDB's driver rejects the URL: " + why, e);
        }

        // Every URL from Atlas has this option.
        if (parsed.RetryWrites is true)
        {
            throw new FormatException(
                "change retryWrites=true to retryWrites=false in the URL, because a retry would hide a failed write");
        }

        // Refuse unsupported options before waiting for DNS.
        _ = UrlScheme.MongoDb.Translate(OptionsOf(parsed));
        var resolved = Resolve(parsed);
        return new UrlLocation([.. resolved.Hosts.Select(TextOf)], resolved.DatabaseName ?? "", OptionsOf(resolved));
    }

    private static ConnectionString Resolve(ConnectionString parsed)
    {
        try
        {
            return parsed.Resolve();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new FormatException(
                $"cannot look up the URL's SRV records: {e.Message.TrimEnd('.')}; check the host name", e);
        }
    }

    private static List<(string, string)> OptionsOf(ConnectionString url)
    {
        // Accepting any certificate includes accepting any host name, and people often ask for both.
        var comparer = StringComparer.OrdinalIgnoreCase;
        var acceptsAny = comparer.Equals(url.GetOption("tlsAllowInvalidCertificates"), "true");
        var names = url.AllOptionNames.Where(name => !acceptsAny || !comparer.Equals(name, "tlsAllowInvalidHostnames"));
        return [.. names.Select(name => (name, url.GetOption(name)))];
    }

    private static string TextOf(EndPoint host) =>
        host is DnsEndPoint named ? FormattableString.Invariant($"{named.Host}:{named.Port}") : host.ToString()!;
}
