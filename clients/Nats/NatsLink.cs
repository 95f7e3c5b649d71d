using NATS.Client.Core;
using Testbed.Clients.Connections;

namespace Testbed.Clients.Nats;

/// <summary>
/// A connection of the NATS library. It is replaced as soon as it breaks, because the library would reconnect by its
/// own rules, and send queued requests long after their deadlines.
/// </summary>
internal sealed class NatsLink(NatsConnection connection) : IConnection
{
    public NatsConnection Connection => connection;

    /// <summary>Returns a line that keeps a connection to the node.</summary>
    public static NodeLine<NatsLink> LineTo(string node, ExternalClientOptions options)
    {
        var address = Uri.TryCreate("nats://" + node, UriKind.Absolute, out var uri) && uri.Port > 0 ? uri
            : throw new ExternalClientException($"'{node}' is not a valid address; use host:port");
        var security = new ClientSecurity(options);
        NodeLine<NatsLink>? line = null;
        line = new NodeLine<NatsLink>(LogInAsync, options.RoundTrip, options.Time);
        return line;

        async Task<NatsLink> LogInAsync(CancellationToken cancel)
        {
            var link = new NatsLink(Create(address, security));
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

    public async Task PingAsync() => await connection.PingAsync();

    public void Close() => _ = Task.Run(() => connection.DisposeAsync().AsTask());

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
