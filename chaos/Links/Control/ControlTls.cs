using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Testbed.Links;

/// <summary>
/// Secures the control port with mutual TLS. A client must present the proxy's own certificate, which is also how the
/// nodes authenticate each other. Traffic on the links is forwarded unchanged.
/// </summary>
internal sealed class ControlTls
{
    private readonly X509Certificate2 _own;
    private readonly SslStreamCertificateContext _context;

    private ControlTls(X509Certificate2 own)
    {
        _own = own;
        _context = SslStreamCertificateContext.Create(own, additionalCertificates: null, offline: true);
    }

    /// <summary>
    /// Loads cert.pem and key.pem from a directory. Returns null if the directory is null. Throws
    /// <see cref="LinkOptionsException"/> if the files cannot be read.
    /// </summary>
    public static ControlTls? Load(string? directory)
    {
        if (directory is null)
        {
            return null;
        }

        try
        {
            var own = X509Certificate2.CreateFromPemFile(
                Path.Combine(directory, "cert.pem"), Path.Combine(directory, "key.pem"));
            if (OperatingSystem.IsWindows())
            {
                // Windows cannot use an in-memory key for TLS, so import the certificate again, as the nodes do.
                using var read = own;
                own = X509CertificateLoader.LoadPkcs12(read.Export(X509ContentType.Pkcs12), null);
            }

            return new ControlTls(own);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new LinkOptionsException($"--certificates {directory}: {e.Message.ReplaceLineEndings(" ")}");
        }
    }

    /// <summary>Performs the mutual TLS handshake. Throws <see cref="IOException"/> if it fails.</summary>
    public async Task<Stream> SecureAsync(Stream connection, CancellationToken cancel)
    {
        var secured = new SslStream(connection);
        try
        {
            var options = new SslServerAuthenticationOptions
            {
                ServerCertificateContext = _context,
                ClientCertificateRequired = true,
                AllowTlsResume = false,
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null
                    && shown.GetRawCertData().AsSpan().SequenceEqual(_own.RawDataMemory.Span),
            };
            await secured.AuthenticateAsServerAsync(options, cancel);
            return secured;
        }
        catch (AuthenticationException stranger)
        {
            throw new IOException(stranger.Message, stranger);
        }
    }
}
