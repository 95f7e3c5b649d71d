using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Testbed.Node.Server;

/// <summary>
/// Adapts a connection to pipes for HTTP/2, with reads and writes on the thread pool. HTTP/2 does too much work per
/// call to run on the socket event thread. It also flushes after every response, so queueing the send lets several
/// responses share one write.
/// </summary>
internal sealed class HttpPipes : IDuplexPipe
{
    // How long to wait for the client to read the remaining output before closing.
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(1);

    private static readonly PipeOptions s_options = new(
        readerScheduler: PipeScheduler.ThreadPool, writerScheduler: PipeScheduler.ThreadPool,
        minimumSegmentSize: 32 * 1024, useSynchronizationContext: false);

    private readonly Pipe _read = new(s_options);
    private readonly Pipe _written = new(s_options);

    public PipeReader Input => _read.Reader;

    public PipeWriter Output => _written.Writer;

    /// <summary>Runs the HTTP handler on a connection until it closes.</summary>
    public static async Task HandToAsync(
        ConnectionDelegate http, ConnectionContext connection, Stream bytes, byte[] said)
    {
        var pipes = new HttpPipes();
        var (read, written) = (pipes._read.Writer, pipes._written.Reader);
        await read.WriteAsync(said);
        connection.Transport = pipes;
        var reading = PumpAsync(bytes.CopyToAsync(read), read.Complete);
        var sending = PumpAsync(written.CopyToAsync(bytes), written.Complete);
        await http(connection);
        await pipes.Output.CompleteAsync();
        await sending.WaitAsync(EndTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.Abort();
        await pipes.Input.CompleteAsync();
        await Task.WhenAll(reading, sending);

        // Closes the connection when either direction ends, for any reason.
        async Task PumpAsync(Task copying, Action<Exception?> complete)
        {
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            complete(null);
            connection.Abort();
        }
    }
}
