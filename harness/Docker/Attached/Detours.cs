using System.Globalization;
using System.Net;
using Testbed.Evaluation;

namespace Testbed.Harness.Docker.Attached;

/// <summary>
/// Finds nodes that reach each other through published ports, as they do if they announce the host's address. A
/// partition cannot cut those connections, because the clients may use the same address.
/// </summary>
internal static class Detours
{
    private const string Established = "01";

    /// <summary>Throws <see cref="UsageException"/> if a node has such a connection to another.</summary>
    public static async Task RequireNoneAsync(Toolbox toolbox, IReadOnlyList<UserContainer> nodes)
    {
        foreach (var node in nodes)
        {
            var peers = nodes.Where(peer => peer != node && peer.Published.Any()).ToList();
            if (peers.Count > 0 && Find(node, await toolbox.RunAsync(node, "cat /proc/net/tcp*"), peers) is { } detour)
            {
                throw new UsageException(TableLayout.Printable(
                    $"cannot partition {node.Name}: it reaches {detour.Peer.Name} through the published port {detour.Address}, "
                    + "which a partition does not cut; let the nodes announce their own addresses, or use --failover-by pause"));
            }
        }
    }

    /// <param name="sockets">The kernel's tables of the TCP sockets in the node's network namespace.</param>
    internal static (UserContainer Peer, IPEndPoint Address)? Find(
        UserContainer node, string sockets, IReadOnlyList<UserContainer> peers)
    {
        foreach (var remote in RemotesIn(sockets).Where(remote => MayBeHost(node, remote.Address)))
        {
            if (peers.FirstOrDefault(peer => peer.Published.Any(port => Accepts(port.Outer, remote))) is { } peer)
            {
                return (peer, remote);
            }
        }

        return null;
    }

    private static bool Accepts(IPEndPoint published, IPEndPoint remote) => published.Port == remote.Port
        && new[] { IPAddress.Any, IPAddress.IPv6Any, remote.Address }.Contains(published.Address);

    /// <summary>Returns false for the container and its neighbours, whose ports may have any number.</summary>
    private static bool MayBeHost(UserContainer node, IPAddress address)
    {
        var subnets =
            from network in node.Details.NetworkSettings?.Networks?.Values ?? []
            from subnet in new (string Own, int Length, string Gateway)[]
            {
                (network.IPAddress, (int)network.IPPrefixLen, network.Gateway),
                (network.GlobalIPv6Address, (int)network.GlobalIPv6PrefixLen, network.IPv6Gateway),
            }
            where !string.IsNullOrEmpty(subnet.Own) && subnet.Gateway != address.ToString()
            select new IPNetwork(IPAddress.Parse(subnet.Own), subnet.Length);
        return !IPAddress.IsLoopback(address) && !subnets.Any(subnet => subnet.Contains(address));
    }

    /// <summary>An address is printed as 32-bit words in hexadecimal, each with its lowest byte first.</summary>
    private static IEnumerable<IPEndPoint> RemotesIn(string sockets)
    {
        foreach (var line in sockets.Split('\n'))
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, var remote, Established, ..]
                && remote.Split(':') is [var host, var port])
            {
                var bytes = Convert.FromHexString(host).Chunk(4).SelectMany(Enumerable.Reverse);
                var address = new IPAddress(bytes.ToArray());
                yield return new IPEndPoint(
                    address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address,
                    int.Parse(port, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
            }
        }
    }
}
