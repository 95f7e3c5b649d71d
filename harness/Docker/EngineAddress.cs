using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Testbed.Harness.Clusters.Docker;

/// <summary>Where an engine is, seen from here.</summary>
internal static class EngineAddress
{
    /// <summary>
    /// Host name under which published ports are reached: <c>127.0.0.1</c> for an engine of this machine,
    /// however its address is written.
    /// </summary>
    public static string PublishedHost(Uri endpoint) => IsHere(endpoint) ? "127.0.0.1" : endpoint.Host;

    /// <summary>
    /// Where the engine listens for them: on the loopback interface of this machine, or, since that of
    /// another machine is out of reach, on all of its interfaces.
    /// </summary>
    public static string Listen(string publishedHost) => publishedHost == "127.0.0.1" ? publishedHost : "";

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
            // A name that nobody knows: the connection will say so.
            return false;
        }
    }

    private static bool IsHere(IPAddress written)
    {
        var address = written.IsIPv4MappedToIPv6 ? written.MapToIPv4() : written;
        return IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any)
            || address.Equals(IPAddress.IPv6Any)
            || NetworkInterface.GetAllNetworkInterfaces()
                .SelectMany(card => card.GetIPProperties().UnicastAddresses)
                .Any(own => own.Address.Equals(address));
    }
}
