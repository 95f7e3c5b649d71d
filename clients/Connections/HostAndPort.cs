using System.Net;

namespace Testbed.Clients.Connections;

internal static class HostAndPort
{
    /// <summary>Parses a host:port address. Throws <see cref="ExternalClientException"/> if it is invalid.</summary>
    public static DnsEndPoint Parse(string address, int defaultPort) =>
        Uri.TryCreate("tcp://" + address, UriKind.Absolute, out var uri) && uri.IdnHost.Length > 0
            ? new DnsEndPoint(uri.IdnHost, uri.Port < 0 ? defaultPort : uri.Port)
            : throw new ExternalClientException($"'{address}' is not a valid address; use host:port");

    public static string Format(DnsEndPoint node) => FormattableString.Invariant(
        $"{(node.Host.Contains(':', StringComparison.Ordinal) ? $"[{node.Host}]" : node.Host)}:{node.Port}");
}
