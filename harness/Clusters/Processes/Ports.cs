using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>Finds and checks loopback ports.</summary>
internal static class Ports
{
    /// <summary>
    /// Returns distinct ports that are currently free, for servers that start immediately. Servers that may be down for
    /// a while need a <see cref="PortReservation"/>.
    /// </summary>
    public static IReadOnlyList<int> Choose(int count)
    {
        using var reservation = new PortReservation();
        return reservation.Take(count);
    }

    /// <summary>
    /// Returns consecutive ports for <c>--base-port</c>. Throws <see cref="ClusterStartException"/> if one is in use.
    /// </summary>
    public static IReadOnlyList<int> From(int first, int count) =>
        Enumerable.Range(first, count).FirstOrDefault(port => !IsFree(port)) is > 0 and var taken
            ? throw new ClusterStartException(
                $"port {taken} is in use; choose another --base-port or leave it out to get free ports")
            : [.. Enumerable.Range(first, count)];

    /// <summary>Formats a loopback port as host:port.</summary>
    public static string Loopback(int port) =>
        string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");

    public static int Of(string address) => int.Parse(
        address.AsSpan(address.LastIndexOf(':') + 1), NumberStyles.None, CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns true if a server is running at the address. The kernel accepts connections even for a paused server, so
    /// this half-closes the connection and waits for a reaction, which works with any protocol. For a paused server it
    /// waits until cancelled.
    /// </summary>
    public static async Task<bool> AnswersAsync(string address, CancellationToken cancel)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address[..address.LastIndexOf(':')].Trim('[', ']'), Of(address), cancel);

            // A connection to an unused ephemeral port can end up connected to itself.
            var isItself = socket.RemoteEndPoint!.Equals(socket.LocalEndPoint);
            socket.Shutdown(SocketShutdown.Send);
            _ = await socket.ReceiveAsync(new byte[1], cancel);
            return !isItself;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionReset;
        }
    }

    /// <summary>True when a listener can be bound to the loopback port now.</summary>
    public static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.ExclusiveAddressUse = true;
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
