using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

#if ENGINE
namespace Testbed.Harness.Clusters.Disks;
#else
namespace Testbed.Links;
#endif

/// <summary>
/// Checks whether a TCP port is listening, without the server noticing. With TCP_QUICKACK off, Linux delays the last
/// ACK of the handshake. The probe resets the connection before that ACK is sent, so the server never accepts it.
/// </summary>
internal static class PortProbe
{
    private const int TcpLevel = 6;
    private const int QuickAck = 12;
    private const int ConnectionRefused = 111;

    // A target on this machine replies during the system call, so this only limits the wait for a lost packet.
    private const int TimeoutMillis = 1;

    /// <summary>
    /// Returns whether the target is listening, or null if the probe was inconclusive, for example because the backlog
    /// is full.
    /// </summary>
    public static bool? IsListening(IPEndPoint target)
    {
        try
        {
            return Probe(target);
        }
        catch (SocketException)
        {
            // The process has run out of file descriptors.
            return null;
        }
    }

    private static bool? Probe(IPEndPoint target)
    {
        using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.LingerState = new LingerOption(true, 0);
        socket.SendTimeout = TimeoutMillis;
        socket.SetRawSocketOption(TcpLevel, QuickAck, BitConverter.GetBytes(0));

        // Socket.Connect would throw an exception for every refusal.
        var address = target.Serialize();
        if (Connect(socket.SafeHandle, ref address.Buffer.Span[0], address.Size) == 0)
        {
            return true;
        }

        return Marshal.GetLastPInvokeError() == ConnectionRefused ? false : null;
    }

    [DllImport("libc", EntryPoint = "connect", SetLastError = true)]
    private static extern int Connect(SafeSocketHandle socket, ref byte address, int bytes);
}
