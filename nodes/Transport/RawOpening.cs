using System.Net;
using System.Text;

namespace Testbed.Transport;

/// <summary>
/// Implements the connection preface of a <see cref="RawStream"/>. The initiator sends a line that ends with its
/// cluster name, the node echoes the line without the name, and then both switch to frames.
/// </summary>
internal static class RawOpening
{
    private const int MaxLineBytes = 1024;

    // A frozen or unplugged node does not close its connection, so time out after this much silence.
    private const int SilenceSeconds = 3;

    // Must be at least as long as HTTP/2's 24-byte preface, because HTTP/2 servers read that much before responding.
    private static readonly byte[] s_line = "testbed messages, version 1:"u8.ToArray();

    /// <summary>Returns the preface line. The cluster name may be empty.</summary>
    public static byte[] Line(string cluster) => [.. s_line, .. Encoding.UTF8.GetBytes(cluster), (byte)'\n'];

    /// <summary>
    /// Opens a stream to a node, or returns null if the node supports only gRPC. The caller must eventually cancel
    /// <paramref name="end"/> to close the connection, even if this method throws.
    /// </summary>
    public static async Task<RawStream?> OpenAsync(
        DnsEndPoint node, SharedCertificate? certificate, string cluster, ByteCounters network,
        CancellationToken end)
    {
        var connection = await CountingStream.ConnectAsync(node, network, onEventThread: true, end);
        var socket = (CountingStream)connection;
        end.UnsafeRegister(static ended => ((Stream)ended!).Dispose(), connection);
        if (certificate is not null)
        {
            connection = await certificate.SecureAsync(connection, end);
            end.UnsafeRegister(static ended => ((Stream)ended!).Dispose(), connection);
        }

        await connection.WriteAsync(Line(cluster), end);
        if (await ReadAsync(connection, end) is (null, _))
        {
            await connection.DisposeAsync();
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
    /// Reads the preface and returns its cluster name, which may be empty, and the bytes consumed. The name is null if
    /// the input is not a preface. Reads one byte at a time to avoid consuming the data that follows.
    /// </summary>
    public static async Task<(string? Cluster, byte[] Said)> ReadAsync(Stream input, CancellationToken cancel)
    {
        var said = new byte[MaxLineBytes];
        for (var at = 0; at < said.Length; at++)
        {
            await input.ReadExactlyAsync(said.AsMemory(at, 1), cancel);
            if (at < s_line.Length && said[at] != s_line[at])
            {
                return (null, said[..(at + 1)]);
            }

            if (said[at] == '\n')
            {
                return (Encoding.UTF8.GetString(said.AsSpan(s_line.Length..at)), said[..(at + 1)]);
            }
        }

        throw new IOException("the connection preface is too long");
    }
}
