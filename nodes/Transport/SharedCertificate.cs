using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Testbed.Transport;

/// <summary>
/// The single certificate that a cluster uses for mutual TLS. Every party presents it and rejects any other. There is
/// therefore no CA key to protect and no host name check, so a node can be reached at any address.
/// </summary>
internal sealed class SharedCertificate
{
    public const string CertificateFile = "cert.pem";
    public const string KeyFile = "key.pem";

    private readonly X509Certificate2 _own;
    private readonly SslStreamCertificateContext _context;

    private SharedCertificate(X509Certificate2 own)
    {
        _own = own;
        _context = SslStreamCertificateContext.Create(own, additionalCertificates: null, offline: true);
    }

    /// <summary>
    /// Loads the certificate from a directory, or returns null if the directory is null. Throws
    /// <see cref="IOException"/> with a one-line message on failure.
    /// </summary>
    public static SharedCertificate? Load(string? directory)
    {
        if (directory is null)
        {
            return null;
        }

        try
        {
            var own = X509Certificate2.CreateFromPemFile(
                Path.Combine(directory, CertificateFile), Path.Combine(directory, KeyFile));
            if (OperatingSystem.IsWindows())
            {
                // Windows cannot use an ephemeral key for TLS, so re-import the certificate.
                using var read = own;
                own = X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), null);
            }

            return new SharedCertificate(own);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new IOException(
                $"cannot load {CertificateFile} and {KeyFile} from {directory}: "
                + e.Message.ReplaceLineEndings(" "), e);
        }
    }

    /// <summary>Returns an https URL if there is a certificate, and an http URL otherwise.</summary>
    public static string Url(SharedCertificate? certificate, string address) =>
        (certificate is null ? "http://" : "https://") + address;

    /// <summary>Returns true if the peer presented exactly this certificate.</summary>
    public bool IsShownBy(X509Certificate? other) =>
        other is not null && other.GetRawCertData().AsSpan().SequenceEqual(_own.RawDataMemory.Span);

    /// <summary>Returns the TLS options for outgoing connections.</summary>
    public SslClientAuthenticationOptions ToClient() => new()
    {
        ClientCertificateContext = _context,
        CertificateChainPolicy = Alone(),
        RemoteCertificateValidationCallback = (_, shown, _, _) => IsShownBy(shown),
    };

    /// <summary>
    /// Performs the client TLS handshake, and closes the connection if it fails. Throws
    /// <see cref="AuthenticationException"/> if the peer has a different certificate.
    /// </summary>
    public Task<Stream> SecureAsync(Stream connection, CancellationToken cancel)
    {
        var options = ToClient();

        // The port also serves gRPC. A gRPC-only node responds to the preface only if ALPN offered HTTP/2.
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        return ShakeHandsAsync(connection, secured => secured.AuthenticateAsClientAsync(options, cancel));
    }

    /// <summary>Performs the server TLS handshake, and closes the connection if it fails.</summary>
    public Task<Stream> AcceptAsync(Stream connection, CancellationToken cancel)
    {
        var options = ToServer();
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        options.AllowRenegotiation = false;
        return ShakeHandsAsync(connection, secured => secured.AuthenticateAsServerAsync(options, cancel));
    }

    /// <summary>Returns the TLS options for incoming connections, which must present this certificate.</summary>
    public SslServerAuthenticationOptions ToServer() => new()
    {
        ServerCertificateContext = _context,
        ClientCertificateRequired = true,
        CertificateChainPolicy = Alone(),
        RemoteCertificateValidationCallback = (_, shown, _, _) => IsShownBy(shown),
        // Require a reconnecting client to present its certificate again.
        AllowTlsResume = false,
    };

    private static async Task<Stream> ShakeHandsAsync(Stream connection, Func<SslStream, Task> handshake)
    {
        var secured = new SslStream(connection);
        try
        {
            await handshake(secured);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Returns a chain policy that trusts only this certificate, with no downloads or revocation checks.
    /// </summary>
    private X509ChainPolicy Alone()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.Add(_own);
        return policy;
    }
}
