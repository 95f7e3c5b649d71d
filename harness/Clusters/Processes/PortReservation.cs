using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>
/// Reserves loopback ports so that no other run chooses them, even while their node is down. Ports are reserved in
/// blocks, by binding a UDP socket to the block's first port. This lock works across users and is released when the
/// process exits.
/// </summary>
internal sealed class PortReservation : IDisposable
{
    // Stay below the ephemeral port range. Otherwise a reconnecting client could get a stopped node's port as its
    // source port, and the node could not restart.
    private const int First = 15_000;
    private const int Last = 32_000;
    private const int BlockSize = 32;

    private readonly List<Socket> _locks = [];

    /// <summary>
    /// Returns distinct free ports. An unrelated program may still take one, in which case callers retry.
    /// </summary>
    public IReadOnlyList<int> Take(int count)
    {
        if (!RangeIsOurs())
        {
            return ChosenBySystem(count);
        }

        List<int> ports = [];
        var blocks = new Queue<int>(Shuffled(0, (Last - First) / BlockSize));
        while (ports.Count < count && blocks.TryDequeue(out var block))
        {
            ports.AddRange(Reserve(First + (block * BlockSize)));
        }

        return ports.Count >= count ? ports[..count] : ChosenBySystem(count);
    }

    public void Dispose() => _locks.ForEach(socket => socket.Dispose());

    /// <summary>Reserves a block and returns its ports, or an empty array if the block is in use.</summary>
    private int[] Reserve(int lockPort)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var ports = Shuffled(lockPort + 1, BlockSize - 1);

        // A cluster that outlives its harness holds no lock, so skip the block if any of its ports is in use.
        if (TryBind(socket, lockPort) && ports.All(Ports.IsFree))
        {
            _locks.Add(socket);
            return ports;
        }

        socket.Dispose();
        return [];
    }

    private static bool TryBind(Socket socket, int port)
    {
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static int[] Shuffled(int first, int count)
    {
        int[] numbers = [.. Enumerable.Range(first, count)];
        RandomNumberGenerator.Shuffle(numbers.AsSpan());
        return numbers;
    }

    private static IReadOnlyList<int> ChosenBySystem(int count)
    {
        // Keep all listeners open until the end, or the OS could assign the same port twice.
        var listeners = Enumerable.Range(0, count)
            .Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        try
        {
            listeners.ForEach(l => l.Start());
            return [.. listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port)];
        }
        finally
        {
            listeners.ForEach(l => l.Dispose());
        }
    }

    private static bool RangeIsOurs()
    {
        const string file = "/proc/sys/net/ipv4/ip_local_port_range";
        if (!OperatingSystem.IsLinux() || !File.Exists(file))
        {
            return true;
        }

        var words = File.ReadAllText(file).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return words.Length == 2
            && int.TryParse(words[0], CultureInfo.InvariantCulture, out var low)
            && int.TryParse(words[1], CultureInfo.InvariantCulture, out var high)
            && (low >= Last || high < First);
    }
}
