using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Testbed.Clients.Connections;
using Testbed.Transport;

namespace Testbed.Clients.Http;

/// <summary>
/// The request for an operation. It copies the arguments, because the operation's buffers are reused.
/// </summary>
internal sealed record HttpCall(HttpEndpoint Endpoint, HttpArguments Arguments, bool IsRead)
{
    public Deadline? Deadline { get; init; }

    /// <inheritdoc cref="Client.KvOperation.IsWorkload"/>
    public bool IsWorkload { get; init; }

    /// <inheritdoc cref="Client.KvOperation.Sends"/>
    public int Sends { get; set; }
}

/// <summary>
/// Sends a request to one node, without using a proxy or following redirects. Writes are sent at most once.
/// </summary>
internal sealed class HttpTransport : IDisposable
{
    private static readonly UriCreationOptions AsWritten =
        new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly ConcurrentDictionary<DnsEndPoint, HttpLogins> _logins = new();
    private readonly ClientSecurity _security;
    private readonly HttpPools _pools;
    private readonly long _maxAnswerBytes;
    private readonly HttpClient _keeping;
    private readonly HttpClient _closing;

    // An HTTP/1.0 server closes the connection after each response, but .NET still pools it. The next write would race
    // with the close and have an unknown outcome. So writes reuse connections only once a server has shown that it
    // keeps them open. Reads do so from the start, or the first of them would discard a slow TLS handshake.
    private volatile bool _serversKeepConnections;
    private volatile bool _hasResponse;

    public HttpTransport(ClientSecurity security, HttpPools pools, long maxAnswerBytes)
    {
        _security = security;
        _pools = pools;
        _maxAnswerBytes = maxAnswerBytes;
        _keeping = NewClient(Timeout.InfiniteTimeSpan);
        _closing = NewClient(TimeSpan.Zero);
    }

    public ByteCounters Network { get; } = new();

    /// <summary>Sends a request. The response is null unless the result is <see cref="Delivery.Answered"/>.</summary>
    public async Task<(Delivery Delivery, HttpAnswer? Answer)> SendAsync(
        string node, string target, HttpCall call, CancellationToken deadline)
    {
        var origin = (_security.UsesTls ? "https://" : "http://") + node;
        using var request = RequestOf(call, new Uri(origin + target, AsWritten));
        HttpAnswer? answer = null;
        HttpPools.Lease? lease = null;
        try
        {
            lease = await _pools.EnterAsync(node, call.Deadline, deadline);
            var client = _serversKeepConnections || (call.IsRead && !_hasResponse) ? _keeping : _closing;
            using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline);
            _serversKeepConnections = response.Version >= HttpVersion.Version11;
            _hasResponse = true;
            var body = await HttpBody.ReadAsync(response, _maxAnswerBytes, deadline);
            Uri? location = null;
            if (response.Headers.Location is { } written)
            {
                _ = Uri.TryCreate(new Uri(origin + target), written, out location);
            }

            answer = new HttpAnswer((int)response.StatusCode, body, location, call.Arguments.Key);
            call.Sends++;
            return (Delivery.Answered, answer);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var isUnsent = request.Content is SingleUseContent content ? content.TryUse()
                : e is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            if (isUnsent)
            {
                return (Delivery.Unreachable, null);
            }

            call.Sends += lease is null ? 0 : 1;
            return (deadline.IsCancellationRequested ? Delivery.Late : Delivery.Broken, null);
        }
        finally
        {
            if (lease is { } held)
            {
                // A request that timed out just as its turn came says nothing against the store.
                _pools.Leave(held, isAnswered: answer is not null || call.Deadline is { EndedInQueue: true });
            }
        }
    }

    public void Dispose()
    {
        _keeping.Dispose();
        _closing.Dispose();
        foreach (var logins in _logins.Values)
        {
            logins.Dispose();
        }
    }

    private static HttpRequestMessage RequestOf(HttpCall call, Uri uri)
    {
        var request = new HttpRequestMessage(call.Endpoint.Method, uri);

        // If the server closes the connection without responding, SocketsHttpHandler resends any request that has no
        // content, regardless of its method (HttpConnection.SendAsync, _canRetry). To prevent duplicate writes, always
        // attach content to a write, even if it is empty.
        if (!call.IsRead || call.Endpoint.Body is not null)
        {
            request.Content = new SingleUseContent(call.Endpoint.Body?.Fill(call.Arguments) ?? default);
        }

        foreach (var (name, template) in call.Endpoint.Headers)
        {
            var value = template.FillText(call.Arguments);
            if (!request.Headers.TryAddWithoutValidation(name, value))
            {
                request.Content?.Headers.TryAddWithoutValidation(name, value);
            }
        }

        return request;
    }

    private ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        // As in .NET's own handshake, a Host header names the certificate that the server must present.
        var header = context.InitialRequestMessage.Headers.Host;
        var host = header is null ? context.DnsEndPoint.Host.Trim('[', ']') : HostAndPort.Parse(header, 443).Host;
        var logins = _logins.GetOrAdd(
            context.DnsEndPoint, node => new HttpLogins(limit => LogInAsync(node, host, limit), _security.Time));
        return logins.OpenAsync(cancel);
    }

    // The handler skips its own handshake if it is given an SslStream.
    private async Task<Stream> LogInAsync(DnsEndPoint node, string host, CancellationToken cancel)
    {
        var socket = await CountingStream.ConnectAsync(node, Network, cancel);
        if (!_security.UsesTls)
        {
            return socket;
        }

        var secured = new SslStream(socket);
        try
        {
            await secured.AuthenticateAsClientAsync(_security.Tls(host), cancel);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    private HttpClient NewClient(TimeSpan connectionLifetime)
    {
        var client = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectCallback = ConnectAsync,
            ConnectTimeout = ConnectionPolicy.LoginTimeout,
            MaxConnectionsPerServer = _pools.MaxConnections,
            MaxResponseDrainSize = 0,
            PooledConnectionLifetime = connectionLifetime,
        })
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };

        // Disable compression, which would add to the measured latency. A store description can override this header.
        client.DefaultRequestHeaders.AcceptEncoding.ParseAdd("identity");

        // Avoid the handler's Credentials property, which would resend the request after a challenge.
        if ((_security.User ?? _security.Password) is not null)
        {
            var login = ClientSecurity.BasicLogin(_security.User, _security.Password);
            client.DefaultRequestHeaders.Authorization = new("Basic", login);
        }

        return client;
    }

    /// <summary>
    /// Request content that can be sent only once. The handler sends nothing before it asks for the content, so unused
    /// content proves that nothing was sent.
    /// </summary>
    private sealed class SingleUseContent(ReadOnlyMemory<byte> body) : HttpContent
    {
        private bool _isUsed;

        /// <summary>Marks the content as used. Returns false if it was already used.</summary>
        public bool TryUse() => !Interlocked.Exchange(ref _isUsed, true);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            TryUse() ? stream.WriteAsync(body).AsTask() : throw new IOException("a request must not be sent twice");

        protected override bool TryComputeLength(out long length)
        {
            length = body.Length;
            return true;
        }
    }
}
