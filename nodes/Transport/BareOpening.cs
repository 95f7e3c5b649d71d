using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Grpc.Core;

namespace Testbed.Transport;

/// <summary>
/// How a connection begins that carries a <see cref="BareStream"/>: the opener says a line that ends with the
/// name of its cluster, the node says it back without a name, and then both speak in frames.
/// </summary>
internal static class BareOpening
{
    private const int MostLineBytes = 1024;

    // A whole frame is one write, and one read.
    private const int BufferBytes = 64 * 1024;

    // Seconds. A frozen or unplugged node keeps its connection.
    private const int Patience = 3;

    // No shorter than the 24 bytes with which HTTP/2 begins: its servers wait for them before they answer.
    private static readonly byte[] s_line = "testbed messages, version 1:"u8.ToArray();

    /// <summary>The line, with the name of a cluster or without.</summary>
    public static byte[] Line(string cluster) => [.. s_line, .. Encoding.UTF8.GetBytes(cluster), (byte)'\n'];

    /// <summary>
    /// Opens a stream to a node, in the form of a gRPC call. Null if the node answers otherwise: those of the
    /// first release speak gRPC alone. Cancel <paramref name="end"/> in the end, also where this throws: it
    /// closes the connection.
    /// </summary>
    public static async Task<AsyncDuplexStreamingCall<StreamFrame, StreamFrame>?> OpenAsync(
        DnsEndPoint node, SharedCertificate? certificate, string cluster, ByteCounters network,
        CancellationToken end)
    {
        var connection = await CountingStream.ConnectAsync(node, network, onEventThread: true, end)
            .ConfigureAwait(false);
        end.UnsafeRegister(static ended => ((Stream)ended!).Dispose(), connection);
        if (certificate is not null)
        {
            connection = await certificate.SecureAsync(connection, end).ConfigureAwait(false);
            end.UnsafeRegister(static ended => ((Stream)ended!).Dispose(), connection);
        }

        var input = PipeReader.Create(connection, new StreamPipeReaderOptions(bufferSize: BufferBytes));
        var output = PipeWriter.Create(
            connection, new StreamPipeWriterOptions(minimumBufferSize: BufferBytes));
        await output.WriteAsync(Line(cluster), end).ConfigureAwait(false);
        if (await ReadAsync(input, end).ConfigureAwait(false) is null)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            return null;
        }

        var stream = new BareStream(input, output, Patience, connection.Dispose);
        return new AsyncDuplexStreamingCall<StreamFrame, StreamFrame>(
            stream, stream, Task.FromResult(new Metadata()), () => Status.DefaultSuccess,
            () => new Metadata(), stream.Dispose);
    }

    /// <summary>
    /// Reads the line and returns the name in it, empty if there is none. Null if something else comes: then
    /// nothing is taken.
    /// </summary>
    public static async Task<string?> ReadAsync(PipeReader input, CancellationToken cancel)
    {
        var looked = 0L;
        while (true)
        {
            var read = await input.ReadAsync(cancel).ConfigureAwait(false);
            var said = read.Buffer;
            var start = said.Slice(0, Math.Min(said.Length, s_line.Length)).ToArray();
            var isOurs = start.AsSpan().SequenceEqual(s_line.AsSpan(0, start.Length));
            if (isOurs && said.PositionOf((byte)'\n') is { } end)
            {
                var cluster = Encoding.UTF8.GetString(said.Slice(s_line.Length, end));
                input.AdvanceTo(said.GetPosition(1, end));
                return cluster;
            }

            if (isOurs && (read.IsCompleted || said.Length > MostLineBytes))
            {
                throw new IOException("the first line does not end");
            }

            // Who reads next gets all of it at once. What was looked at before cannot be taken back.
            input.AdvanceTo(said.Start, isOurs ? said.End : said.GetPosition(looked));
            if (!isOurs)
            {
                return null;
            }

            looked = said.Length;
        }
    }
}
