using System.Net;
using System.Text;

namespace Testbed.Transport;

/// <summary>
/// How a connection begins that carries a <see cref="RawStream"/>: the opener says a line that ends with the
/// name of its cluster, the node says it back without a name, and then both speak in frames.
/// </summary>
internal static class RawOpening
{
    private const int MaxLineBytes = 1024;

    // A frozen or unplugged node keeps its connection.
    private const int SilenceSeconds = 3;

    // No shorter than the 24 bytes with which HTTP/2 begins: its servers wait for them before they answer.
    private static readonly byte[] s_line = "testbed messages, version 1:"u8.ToArray();

    /// <summary>The line, with the name of a cluster or without.</summary>
    public static byte[] Line(string cluster) => [.. s_line, .. Encoding.UTF8.GetBytes(cluster), (byte)'\n'];

    /// <summary>
    /// Opens a stream to a node; null if it speaks gRPC alone. Cancel <paramref name="end"/> in the end, also
    /// where this throws: it closes the connection.
    /// </summary>
    public static async Task<RawStream?> OpenAsync(
        DnsEndPoint node, SharedCertificate? certificate, string cluster, ByteCounters network,
        CancellationToken end)
    {
        var connection = await CountingStream.ConnectAsync(node, network, onEventThread: true, end)
            .ConfigureAwait(false);
        var socket = (CountingStream)connection;
        end.UnsafeRegister(static ended => ((Stream)ended!).Dispose(), connection);
        if (certificate is not null)
        {
            connection = await certificate.SecureAsync(connection, end).ConfigureAwait(false);
            end.UnsafeRegister(static ended => ((Stream)ended!).Dispose(), connection);
        }

        await connection.WriteAsync(Line(cluster), end).ConfigureAwait(false);
        if (await ReadAsync(connection, end).ConfigureAwait(false) is (null, _))
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            return null;
        }

        var stream = new RawStream(connection, connection, SilenceSeconds, connection.Dispose)
        {
            HasUnread = socket.HasUnread,
        };
        end.UnsafeRegister(static ended => ((RawStream)ended!).Dispose(), stream);
        return stream;
    }

    /// <summary>
    /// Reads the line and returns the name in it, empty if there is none, or null as soon as something else
    /// comes; and all that was read. Byte by byte, since what follows is somebody else's.
    /// </summary>
    public static async Task<(string? Cluster, byte[] Said)> ReadAsync(Stream input, CancellationToken cancel)
    {
        var said = new byte[MaxLineBytes];
        for (var at = 0; at < said.Length; at++)
        {
            await input.ReadExactlyAsync(said.AsMemory(at, 1), cancel).ConfigureAwait(false);
            if (at < s_line.Length && said[at] != s_line[at])
            {
                return (null, said[..(at + 1)]);
            }

            if (said[at] == '\n')
            {
                return (Encoding.UTF8.GetString(said.AsSpan(s_line.Length..at)), said[..(at + 1)]);
            }
        }

        throw new IOException("the first line is too long");
    }
}
