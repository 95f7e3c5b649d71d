using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>
/// Raw streams, on gRPC's port. HTTP/2 and gRPC take longer over a message than the store does. Connections
/// that begin otherwise are left to them, and with <c>--transport grpc</c> all are. TLS lies around both.
/// </summary>
internal sealed class RawStreams(NodeRuntime node)
{
    // A client whose machine is gone closes nothing.
    private const int SilenceSeconds = 30;

    private static readonly TimeSpan TlsTimeout = TimeSpan.FromSeconds(10);

    // Who is told why the stream ends closes the connection within this time, or does not read.
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    private readonly KvStoreService _service = new(node);

    /// <summary>Takes them out of what comes to an address of <see cref="DirectSockets"/>.</summary>
    public void TakeFrom(ListenOptions listen)
    {
        // The server does not know of the TLS around its calls.
        listen.KestrelServerOptions.AllowAlternateSchemes = node.Certificate is not null;
        listen.Use(next => connection =>
            ServeAsync(connection, next, listen.KestrelServerOptions.Limits.KeepAliveTimeout));
    }

    /// <summary>Carries a connection's stream to its end, or hands the connection on.</summary>
    /// <param name="connection">Of which nothing was read.</param>
    /// <param name="next">Who takes what is no such stream.</param>
    /// <param name="timeout">For how long it may say nothing.</param>
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan timeout)
    {
        try
        {
            var bytes = await SecuredAsync(connection.Features.GetRequiredFeature<Stream>())
                .ConfigureAwait(false);
            await using var owned = bytes.ConfigureAwait(false);
            var (cluster, said) = await OpeningAsync(bytes, timeout).ConfigureAwait(false);
            connection.Features.Set<IMemoryPoolFeature>(node.Sockets);
            await (cluster is null || node.Options.UsesGrpc
                ? HttpPipes.HandToAsync(next, connection, bytes, said)
                : CarryAsync(connection, bytes, cluster)).ConfigureAwait(false);
        }
        catch (Exception broken) when (broken is OperationCanceledException or IOException or SocketException
                                           or InvalidOperationException or AuthenticationException)
        {
            // Nobody is left who could be told. A network that is gone has an exception of its own.
        }
    }

    private async Task<Stream> SecuredAsync(Stream plain)
    {
        using var silence = Within(TlsTimeout);
        return node.Certificate is null
            ? plain : await node.Certificate.AcceptAsync(plain, silence.Token).ConfigureAwait(false);
    }

    private async Task<(string? Cluster, byte[] Said)> OpeningAsync(Stream bytes, TimeSpan timeout)
    {
        using var silence = Within(timeout);
        return await RawOpening.ReadAsync(bytes, silence.Token).ConfigureAwait(false);
    }

    private CancellationTokenSource Within(TimeSpan timeout)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping);
        limit.CancelAfter(timeout);
        return limit;
    }

    private async Task CarryAsync(ConnectionContext connection, Stream bytes, string cluster)
    {
        var gone = connection.ConnectionClosed;
        await bytes.WriteAsync(RawOpening.Line(""), gone).ConfigureAwait(false);
        using var incoming = new IncomingFrame(connection.Abort);
        var stream = new RawStream(bytes, bytes, SilenceSeconds, connection.Abort) { Incoming = incoming };
        await using var owned = stream.ConfigureAwait(false);
        try
        {
            await _service.CarryAsync(stream, new StreamCaller(cluster, gone, incoming))
                .ConfigureAwait(false);
        }
        catch (StreamEndedException ended)
        {
            using var hearing = CancellationTokenSource.CreateLinkedTokenSource(gone);
            hearing.CancelAfter(EndTimeout);
            await stream.EndAsync(ended, hearing.Token).ConfigureAwait(false);
            await bytes.CopyToAsync(Stream.Null, hearing.Token).ConfigureAwait(false);
        }
    }
}
