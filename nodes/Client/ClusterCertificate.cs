using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Testbed.Transport;

namespace Testbed.Client;

/// <summary>
/// Manages a cluster's TLS certificate, stored in a directory as <c>cert.pem</c> and <c>key.pem</c>. Holding these
/// files proves membership: nodes, clients and the harness all present this certificate and reject any other.
/// </summary>
public static class ClusterCertificate
{
    private const int ValidYears = 10;
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Creates a self-signed certificate, and returns it and its private key in PEM format.</summary>
    public static (string Certificate, string Key) Create()
    {
        var now = TimeProvider.System.GetUtcNow();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=testbed", key, HashAlgorithmName.SHA256);

        // Testbed does not check host names, but third-party tools on this machine may.
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddDnsName("testbed");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var made = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(ValidYears));
        return (made.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Creates a self-signed certificate in a directory that only the current user can read.</summary>
    public static void Make(string directory)
    {
        var (certificate, key) = Create();
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
        }
        else
        {
            Directory.CreateDirectory(
                directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        Write(Path.Combine(directory, SharedCertificate.KeyFile), key);
        Write(Path.Combine(directory, SharedCertificate.CertificateFile), certificate);
    }

    /// <summary>
    /// Connects to a non-gRPC endpoint of the cluster. Throws <see cref="SocketException"/>, <see cref="IOException"/>
    /// or <see cref="AuthenticationException"/> on failure.
    /// </summary>
    /// <param name="address">The endpoint's address, as host:port.</param>
    /// <param name="directory">The directory with the cluster's certificate, or null to disable TLS.</param>
    public static async Task<Stream> ConnectAsync(string address, string? directory, CancellationToken cancel)
    {
        var certificate = SharedCertificate.Load(directory);
        var socket = await DialAsync(address, cancel);
        var plain = new NetworkStream(socket, ownsSocket: true);
        return certificate is null ? plain : await certificate.SecureAsync(plain, cancel);
    }

    /// <summary>
    /// Returns the server options for mutual TLS. Throws <see cref="IOException"/> if the directory contains no
    /// certificate.
    /// </summary>
    public static SslServerAuthenticationOptions ServerOptions(string directory) =>
        SharedCertificate.Load(directory)!.ToServer();

    /// <summary>
    /// Diagnoses a failed connection. Returns a one-line explanation if the node's TLS setup does not match the
    /// client's, or null if it matches or the node is unreachable.
    /// </summary>
    /// <param name="address">The node's address, as host:port.</param>
    /// <param name="certificates">The client's certificate directory, or null for plaintext.</param>
    public static async Task<string?> RefusalAsync(
        string address, string? certificates, CancellationToken cancel)
    {
        var ours = SharedCertificate.Load(certificates);
        var shown = await ShownAsync(address, cancel);
        return shown is null || (ours is null && !shown.Value.IsSecure) ? null
            : !shown.Value.IsSecure ? $"{address} does not use TLS: omit --certificates"
            : ours is null ? $"{address} requires the cluster's TLS certificate: add --certificates DIR"
            : ours.IsShownBy(shown.Value.Certificate) ? null
            : $"{address} belongs to a different cluster than the certificate in {certificates}";
    }

    /// <summary>
    /// Returns whether a node uses TLS and which certificate it presents. Returns null if it is unreachable.
    /// </summary>
    private static async Task<(bool IsSecure, X509Certificate? Certificate)?> ShownAsync(
        string address, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(QueryTimeout);
        X509Certificate? shown = null;
        Socket socket;
        try
        {
            socket = await DialAsync(address, limit.Token);
        }
        catch (Exception e) when (
            e is SocketException || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            return null;
        }

        try
        {
            using var secured = new SslStream(new NetworkStream(socket, ownsSocket: true));
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = "testbed",
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                {
                    // Only capture the certificate. No data is sent over this connection.
                    shown = certificate is null ? null
                        : X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
                    return false;
                },
            };
            await secured.AuthenticateAsClientAsync(options, limit.Token);
        }
        catch (Exception e) when (e is AuthenticationException or IOException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // Expected: either the callback rejected the certificate, or the node does not use TLS.
        }

        return (shown is not null, shown);
    }

    private static async Task<Socket> DialAsync(string address, CancellationToken cancel)
    {
        var colon = address.LastIndexOf(':');
        var port = int.Parse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address[..colon].Trim('[', ']'), port, cancel);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void Write(string path, string text)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new StreamWriter(path, options);
        file.Write(text);
    }
}
