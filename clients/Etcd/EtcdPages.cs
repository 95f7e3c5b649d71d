namespace Testbed.Clients.Etcd;

/// <summary>Reads the pages that a member serves by HTTP on its client port. They need no login.</summary>
internal static class EtcdPages
{
    private const int MaxBytes = 16 << 20;

    /// <summary>Returns null if the address does not serve the page, as behind a proxy for gRPC.</summary>
    public static async Task<string?> ReadAsync(
        string address, string path, ClientSecurity security, CancellationToken cancel)
    {
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false, AllowAutoRedirect = false, SslOptions = security.Tls(),
        });
        http.MaxResponseContentBufferSize = MaxBytes;
        try
        {
            var url = new Uri($"{(security.UsesTls ? "https" : "http")}://{address}{path}");
            return await http.GetStringAsync(url, cancel);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
