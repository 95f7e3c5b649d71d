using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Testbed.Transport;

namespace Testbed.Node.Server;

/// <summary>
/// Streams that come without HTTP, on the same port. HTTP/2 and gRPC would take longer over a message than
/// the store does. Connections that begin otherwise are left to them. TLS lies around both.
/// </summary>
internal sealed class BareStreams(NodeRuntime node, SharedCertificate? certificate)
{
    // Seconds. A client whose machine is gone closes nothing.
    private const int Patience = 30;

    private static readonly TimeSpan TlsPatience = TimeSpan.FromSeconds(10);

    // Who is told why the stream ends closes the connection within this time, or does not read.
    private static readonly TimeSpan HearingPatience = TimeSpan.FromSeconds(1);

    private readonly KvStoreService _service = new(node);

    /// <summary>Takes them out of what comes to an address of <see cref="DirectSockets"/>.</summary>
    public void TakeFrom(ListenOptions listen)
    {
        // The server does not know of the TLS around its calls.
        listen.KestrelServerOptions.AllowAlternateSchemes = certificate is not null;
        listen.Use(next => connection =>
            ServeAsync(connection, next, listen.KestrelServerOptions.Limits.KeepAliveTimeout));
    }

    /// <summary>Carries a connection's stream to its end, or hands the connection on.</summary>
    /// <param name="connection">Of which nothing was read.</param>
    /// <param name="next">Who takes what is no such stream.</param>
    /// <param name="patience">For how long it may say nothing.</param>
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan patience)
    {
        try
        {
            var bytes = await SecuredAsync(connection.Features.GetRequiredFeature<Stream>())
                .ConfigureAwait(false);
            await using var owned = bytes.ConfigureAwait(false);
            var (cluster, said) = await OpeningAsync(bytes, patience).ConfigureAwait(false);
            connection.Features.Set<IMemoryPoolFeature>(node.Sockets);
            await (cluster is null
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
        using var silence = Within(TlsPatience);
        return certificate is null
            ? plain : await certificate.AcceptAsync(plain, silence.Token).ConfigureAwait(false);
    }

    private async Task<(string? Cluster, byte[] Said)> OpeningAsync(Stream bytes, TimeSpan patience)
    {
        using var silence = Within(patience);
        return await BareOpening.ReadAsync(bytes, silence.Token).ConfigureAwait(false);
    }

    private CancellationTokenSource Within(TimeSpan patience)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping);
        limit.CancelAfter(patience);
        return limit;
    }

    private async Task CarryAsync(ConnectionContext connection, Stream bytes, string cluster)
    {
        var gone = connection.ConnectionClosed;
        await bytes.WriteAsync(BareOpening.Line(""), gone).ConfigureAwait(false);
        var stream = new BareStream(bytes, bytes, Patience, connection.Abort);
        await using var owned = stream.ConfigureAwait(false);
        try
        {
            await _service.CarryAsync(stream, stream, new StreamCaller(cluster, gone, connection.Abort))
                .ConfigureAwait(false);
        }
        catch (RpcException ended)
        {
            using var hearing = CancellationTokenSource.CreateLinkedTokenSource(gone);
            hearing.CancelAfter(HearingPatience);
            await stream.EndAsync(ended.Status, hearing.Token).ConfigureAwait(false);
            await bytes.CopyToAsync(Stream.Null, hearing.Token).ConfigureAwait(false);
        }
    }
}
