using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Testbed.Harness.Load.App;

/// <summary>Returns the address at which this machine reaches a host and port that a request names.</summary>
internal delegate DnsEndPoint AppRoute(DnsEndPoint named);

/// <summary>Makes the connections to the user's application.</summary>
internal static class AppTransport
{
    public const string TrustOption = "--app-trust";

    /// <summary>The value of <c>--app-trust</c> that accepts every certificate.</summary>
    public const string TrustAny = "any";

    /// <param name="isRelayed">True if each new connection starts a process, so that 20 a second are too many.</param>
    /// <param name="trust">The check of a server's certificate, or null for the system's.</param>
    public static HttpMessageHandler Connect(
        AppRoute route, bool isRelayed, RemoteCertificateValidationCallback? trust) => new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        AutomaticDecompression = DecompressionMethods.All,
        RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
        ConnectTimeout = AppClient.Timeout,
        SslOptions = { RemoteCertificateValidationCallback = trust },

        // A lasting connection would reach only one of the application's processes, and so only one pool. A request
        // could also fail because the server was just closing it.
        PooledConnectionLifetime = isRelayed ? AppClient.Timeout : TimeSpan.Zero,
        ConnectCallback = async (context, cancel) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(route(context.DnsEndPoint), cancel);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    };

    /// <summary>
    /// Returns a check that also accepts the certificates in a PEM file under any host name, and those that they have
    /// signed under their own. Throws <see cref="UsageException"/> if the file has none.
    /// </summary>
    public static RemoteCertificateValidationCallback Trusting(string pem)
    {
        var trusted = new X509Certificate2Collection();
        try
        {
            trusted.ImportFromPem(pem);
        }
        catch (CryptographicException)
        {
            trusted.Clear();
        }

        UsageException.ThrowIf(trusted.Count == 0, $"{TrustOption}: the file has no certificate in PEM format");
        return (_, certificate, given, errors) =>
        {
            if (certificate is not X509Certificate2 server)
            {
                return false;
            }

            if (errors == SslPolicyErrors.None
                || trusted.Any(each => each.RawDataMemory.Span.SequenceEqual(server.RawData)))
            {
                return true;
            }

            using var chain = new X509Chain();
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            chain.ChainPolicy.DisableCertificateDownloads = true;
            chain.ChainPolicy.CustomTrustStore.AddRange(trusted);
            chain.ChainPolicy.ExtraStore.AddRange(given?.ChainPolicy.ExtraStore ?? []);
            if (errors == SslPolicyErrors.RemoteCertificateChainErrors && chain.Build(server))
            {
                return true;
            }

            // The platform's message for false names only this callback, which means nothing to the user.
            throw new CryptographicException(
                $"its certificate is not in the file of {TrustOption}, nor signed for this host by one that is");
        };
    }
}
