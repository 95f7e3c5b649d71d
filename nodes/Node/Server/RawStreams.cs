using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>
/// Serves raw (non-HTTP) streams on the gRPC port, because HTTP/2 and gRPC cost more per message than the store itself.
/// Connections without the raw preamble go to HTTP/2, as do all connections with <c>--transport grpc</c>. If TLS is
/// enabled, it applies to both raw and HTTP/2 connections.
/// </summary>
internal sealed class RawStreams(NodeRuntime node)
{
    // An idle timeout is needed because a client whose machine fails never closes its connection.
    private const int SilenceSeconds = 30;

    private static readonly TimeSpan TlsTimeout = TimeSpan.FromSeconds(10);

    // How long a client has to read the closing status and disconnect.
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    private readonly KvStoreService _service = new(node);

    /// <summary>
    /// Installs the middleware that intercepts raw streams on a <see cref="DirectSockets"/> listener.
    /// </summary>
    public void TakeFrom(ListenOptions listen)
    {
        // Kestrel is unaware of the TLS layer, so it must be told to accept the https scheme.
        listen.KestrelServerOptions.AllowAlternateSchemes = node.Certificate is not null;
        listen.Use(next => connection =>
            ServeAsync(connection, next, listen.KestrelServerOptions.Limits.KeepAliveTimeout));
    }

    /// <summary>Serves the connection as a raw stream, or passes it to the next handler.</summary>
    /// <param name="connection">A new connection from which nothing has been read.</param>
    /// <param name="next">The handler for connections that are not raw streams.</param>
    /// <param name="timeout">How long to wait for the client's opening bytes.</param>
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan timeout)
    {
        try
        {
            var bytes = await SecuredAsync(connection.Features.GetRequiredFeature<Stream>());
            await using var owned = bytes;
            var (cluster, said) = await OpeningAsync(bytes, timeout);
            connection.Features.Set<IMemoryPoolFeature>(node.Sockets);
            await (cluster is null || node.Options.UsesGrpc
                ? HttpPipes.HandToAsync(next, connection, bytes, said)
                : CarryAsync(connection, bytes, cluster));
        }
        catch (Exception broken) when (broken is OperationCanceledException or IOException or SocketException
                                           or InvalidOperationException or AuthenticationException)
        {
            // The client has disconnected or the network is down, so the error cannot be reported. These cases raise
            // different exception types.
        }
    }

    private async Task<Stream> SecuredAsync(Stream plain)
    {
        using var silence = Within(TlsTimeout);
        return node.Certificate is null ? plain : await node.Certificate.AcceptAsync(plain, silence.Token);
    }

    private async Task<(string? Cluster, byte[] Said)> OpeningAsync(Stream bytes, TimeSpan timeout)
    {
        using var silence = Within(timeout);
        return await RawOpening.ReadAsync(bytes, silence.Token);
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
        await bytes.WriteAsync(RawOpening.Line(""), gone);
        using var incoming = new IncomingFrame(connection.Abort);
        var stream = new RawStream(bytes, bytes, SilenceSeconds, connection.Abort) { Incoming = incoming };
        await using var owned = stream;
        try
        {
            await _service.CarryAsync(stream, new StreamCaller(cluster, gone, incoming));
        }
        catch (StreamEndedException ended)
        {
            using var hearing = CancellationTokenSource.CreateLinkedTokenSource(gone);
            hearing.CancelAfter(EndTimeout);
            await stream.EndAsync(ended, hearing.Token);
            await bytes.CopyToAsync(Stream.Null, hearing.Token);
        }
    }
}
