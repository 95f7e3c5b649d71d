using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Testbed.Harness.Docker;

/// <summary>Chooses the addresses for published ports, depending on whether the engine is local or remote.</summary>
internal static class EngineAddress
{
    /// <summary>
    /// Returns the host name for connecting to published ports. This is <c>127.0.0.1</c> for a local engine, however
    /// its address is written.
    /// </summary>
    public static string PublishedHost(Uri endpoint) => IsHere(endpoint) ? "127.0.0.1" : endpoint.Host;

    /// <summary>
    /// Returns the address to bind published ports to: loopback for a local engine, and all interfaces for a remote
    /// one, whose loopback is unreachable.
    /// </summary>
    public static string Listen(string publishedHost) => IsLoopback(publishedHost) ? publishedHost : "";

    public static bool IsLoopback(string publishedHost) => publishedHost == "127.0.0.1";

    /// <summary>Converts Docker's spelling of a named pipe to the one that the client library understands.</summary>
    public static Uri Normalize(Uri endpoint) =>
        new(endpoint.OriginalString.Replace("npipe:////", "npipe://", StringComparison.Ordinal));

    private static bool IsHere(Uri endpoint) =>
        endpoint.Scheme is "unix" or "npipe" || IsHere(endpoint.DnsSafeHost);

    private static bool IsHere(string host)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return IsHere(address);
        }

        if (host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            || host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase))
        {
            return true;
        }

        try
        {
            return Dns.GetHostAddresses(host).Any(IsHere);
        }
        catch (SocketException)
        {
            // The name does not resolve. Connecting will report the error.
            return false;
        }
    }

    /// <summary>Returns true if the address belongs to an interface of this machine.</summary>
    public static bool IsHere(IPAddress written)
    {
        var address = written.IsIPv4MappedToIPv6 ? written.MapToIPv4() : written;
        return IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any)
            || address.Equals(IPAddress.IPv6Any)
            || NetworkInterface.GetAllNetworkInterfaces()
                .SelectMany(card => card.GetIPProperties().UnicastAddresses)
                .Any(own => own.Address.Equals(address));
    }
}
