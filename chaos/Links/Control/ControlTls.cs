using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Testbed.Links;

/// <summary>
/// Takes commands only from who shows the certificate that the proxy has, too, as the nodes of the cluster do
/// among each other. What the links carry is theirs, and passes as it is.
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
    /// With cert.pem and key.pem of a directory; null for no directory. Throws <see cref="LinkOptionsException"/>.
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
                // As in the nodes: Windows shows no certificate whose key was never in one of its stores.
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

    /// <summary>The connection once both sides know each other; throws <see cref="IOException"/>.</summary>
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
            await secured.AuthenticateAsServerAsync(options, cancel).ConfigureAwait(false);
            return secured;
        }
        catch (AuthenticationException stranger)
        {
            throw new IOException(stranger.Message, stranger);
        }
    }
}
