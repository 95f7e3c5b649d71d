using NATS.Client.Core;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Nats;

/// <summary>
/// A connection of the NATS library. It is replaced as soon as it breaks, because the library would reconnect by its
/// own rules, and send queued requests long after their deadlines.
/// </summary>
internal sealed class NatsLink(NatsConnection connection, TimeProvider time) : IConnection
{
    /// <summary>How long a reply is awaited after its request has timed out.</summary>
    private static readonly TimeSpan LatestReply = TimeSpan.FromSeconds(30);

    private static readonly NatsSubOpts Replies = new() { ThrowIfNoResponders = false };

    private long _heardAt = long.MinValue;

    public NatsConnection Connection => connection;

    public long HeardAt => Volatile.Read(ref _heardAt);

    /// <summary>Returns a line that keeps a connection to the node.</summary>
    /// <param name="watch">Wraps each login. May be null.</param>
    public static NodeLine<NatsLink> LineTo(
        string node, ExternalClientOptions options, Func<Task<NatsLink>, Task<NatsLink>>? watch = null)
    {
        var address = Uri.TryCreate("nats://" + node, UriKind.Absolute, out var uri) && uri.Port > 0 ? uri
            : throw new ExternalClientException($"'{node}' is not a valid address; use host:port");
        var security = new ClientSecurity(options);
        NodeLine<NatsLink>? line = null;
        watch ??= login => login;
        line = new NodeLine<NatsLink>(cancel => watch(LogInAsync(cancel)), options.RoundTrip, options.Time);
        return line;

        async Task<NatsLink> LogInAsync(CancellationToken cancel)
        {
            var link = new NatsLink(Create(address, security), options.Time);
            link.Connection.ConnectionDisconnected += (_, _) =>
            {
                line!.Discard(link);
                return ValueTask.CompletedTask;
            };
            try
            {
                await link.Connection.ConnectAsync().AsTask().WaitAsync(cancel);
                return link;
            }
            catch
            {
                link.Close();
                throw;
            }
        }
    }

    /// <summary>Sends a request. Its reply still counts as a sign of life after the caller has given up.</summary>
    public async Task<NatsMsg<byte[]>> AskAsync(
        string subject, byte[] data, NatsHeaders? headers, CancellationToken cancel)
    {
        var listening = new CancellationTokenSource();
        var reply = connection.RequestAsync<byte[], byte[]>(
            subject, data, headers, replyOpts: Replies, cancellationToken: listening.Token).AsTask();
        try
        {
            return await reply.WaitAsync(cancel);
        }
        finally
        {
            _ = ListenAsync(reply, listening);
        }
    }

    public async Task PingAsync() => await connection.PingAsync();

    public void Close() => _ = Task.Run(() => connection.DisposeAsync().AsTask());

    private async Task ListenAsync(Task reply, CancellationTokenSource listening)
    {
        using (listening)
        {
            await reply.WaitAsync(LatestReply, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reply.IsCompletedSuccessfully)
            {
                Volatile.Write(ref _heardAt, time.GetTimestamp());
                return;
            }

            await listening.CancelAsync();
        }
    }

    private static NatsConnection Create(Uri address, ClientSecurity security)
    {
        return new NatsConnection(new NatsOpts
        {
            Url = address.OriginalString,
            AuthOpts = security.User is null
                ? new() { Token = security.Password }
                : new() { Username = security.User, Password = security.Password },
            TlsOpts = new()
            {
                Mode = security.UsesTls ? TlsMode.Require : TlsMode.Disable,
                ConfigureClientAuthentication = tls =>
                {
                    security.Configure(tls);
                    return ValueTask.CompletedTask;
                },
            },
            RequestReplyMode = NatsRequestReplyMode.Direct,
            ConnectTimeout = ConnectionPolicy.LoginTimeout,

            // Effectively disable the library's timeout, because each operation has its own deadline.
            RequestTimeout = TimeSpan.FromMinutes(10),
        })
        {
            // Never let the library pick another server that it has discovered.
            OnConnectingAsync = _ => ValueTask.FromResult((address.IdnHost, address.Port)),
        };
    }
}
