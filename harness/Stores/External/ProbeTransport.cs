using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Testbed.Clients;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Stores.External;

/// <summary>Connects probes to nodes, using the same TLS configuration as the store's client.</summary>
internal sealed class ProbeTransport(ClientSecurity? security) : IDisposable
{
    private const int MaxRedirects = 5;

    private readonly ConcurrentDictionary<string, Lazy<INodeQueries>> _drivers = new();
    private readonly ConcurrentDictionary<string, bool> _denials = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(1), SslOptions = security?.Tls(),
        AutomaticDecompression = DecompressionMethods.All, AllowAutoRedirect = false, UseCookies = false,
    })
    {
        MaxResponseContentBufferSize = ProgramRun.MaxOutput,
    };

    public ClientSecurity? Security => security is { UsesTls: true } ? security : null;

    /// <summary>
    /// Sends a GET, or a POST if JSON is given. Follows redirects only to the same server or to those listed.
    /// </summary>
    /// <param name="others">The additional servers allowed as redirect targets, as host:port.</param>
    public async Task<HttpResponseMessage> SendAsync(
        Uri url, string? json, IReadOnlyList<string> others, CancellationToken cancel)
    {
        string[] allowed = [ServerOf(url), .. others];
        for (var redirects = 0; ; redirects++)
        {
            using var request = new HttpRequestMessage(json is null ? HttpMethod.Get : HttpMethod.Post, url);
            request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
            var response = await _http.SendAsync(request, cancel);
            var status = (int)response.StatusCode;
            if (status / 100 != 3 || response.Headers.Location is not { } location || redirects == MaxRedirects)
            {
                return response;
            }

            var next = new Uri(url, location);
            if (next.Scheme != url.Scheme || !allowed.Contains(ServerOf(next), StringComparer.OrdinalIgnoreCase))
            {
                return response;
            }

            response.Dispose();
            url = next;
            json = status is 307 or 308 ? json : null;
        }
    }

    /// <summary>Sends a query through the client's driver. Returns the response, or the error's message.</summary>
    public async Task<(string Text, string? Failure)> QueryAsync(
        NodeValues node, string query, CancellationToken cancel)
    {
        var driver = DriverOf(node);
        _denials[node.Place!.Address] = false;
        try
        {
            return (await driver.QueryAsync(query, cancel).WaitAsync(cancel), null);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            cancel.ThrowIfCancellationRequested();
            var fault = (e as StoreFaultException)?.Fault ?? driver.FaultOf(e);
            var isDenied = fault.Mistake is not null;
            _denials[node.Place.Address] = isDenied;
            return isDenied ? ("", ErrorPhrases.Printable(node.Redact("the server " + fault.Mistake)))
                : (fault.Words ?? e.GetBaseException().Message, fault.Reason);
        }
    }

    /// <summary>Returns true if the client's settings caused the last query at this address to fail.</summary>
    public bool WasDenied(string address) => _denials.GetValueOrDefault(address);

    public INodeQueries DriverOf(NodeValues node) =>
        _drivers.GetOrAdd(node.Place!.Address, _ => new Lazy<INodeQueries>(node.OpenQueries)).Value;

    public void Dispose()
    {
        _http.Dispose();
        foreach (var driver in _drivers.Values.Where(driver => driver.IsValueCreated))
        {
            driver.Value.Dispose();
        }
    }

    private static string ServerOf(Uri url) => url.GetComponents(UriComponents.HostAndPort, UriFormat.UriEscaped);
}
