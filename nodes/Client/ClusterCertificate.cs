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
/// The certificate of a cluster that speaks TLS: a directory with <c>cert.pem</c> and <c>key.pem</c>. Whoever
/// has it belongs to the cluster; nodes, clients and the harness show it to each other and refuse all others.
/// </summary>
public static class ClusterCertificate
{
    private const int ValidYears = 10;
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Makes one. Only the user who did can read the directory.</summary>
    public static void Make(string directory)
    {
        var now = TimeProvider.System.GetUtcNow();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=testbed", key, HashAlgorithmName.SHA256);

        // Our own programs look at no name; those of others on this machine may.
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddDnsName("testbed");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var made = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(ValidYears));
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
        }
        else
        {
            Directory.CreateDirectory(
                directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        Write(Path.Combine(directory, SharedCertificate.KeyFile), key.ExportPkcs8PrivateKeyPem());
        Write(Path.Combine(directory, SharedCertificate.CertificateFile), made.ExportCertificatePem());
    }

    /// <summary>
    /// Connects to a part of the cluster that speaks no gRPC. Throws <see cref="SocketException"/>,
    /// <see cref="IOException"/> or <see cref="AuthenticationException"/> where that fails.
    /// </summary>
    /// <param name="address">host:port.</param>
    /// <param name="directory">Directory with the cluster's certificate; null: no TLS.</param>
    public static async Task<Stream> ConnectAsync(string address, string? directory, CancellationToken cancel)
    {
        var certificate = SharedCertificate.Load(directory);
        var socket = await DialAsync(address, cancel).ConfigureAwait(false);
        var plain = new NetworkStream(socket, ownsSocket: true);
        return certificate is null
            ? plain : await certificate.SecureAsync(plain, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// What the side that is connected to shows and wants to see. Throws <see cref="IOException"/> with one
    /// line where the directory holds no certificate.
    /// </summary>
    public static SslServerAuthenticationOptions ServerOptions(string directory) =>
        SharedCertificate.Load(directory)!.ToServer();

    /// <summary>
    /// Why a node does not speak with who has this certificate, or none, in one line; null where it does, or
    /// was not reached. For those who got no answer and wonder why.
    /// </summary>
    /// <param name="address">host:port of the node.</param>
    /// <param name="certificates">The directory; null: in plain text.</param>
    public static async Task<string?> RefusalAsync(
        string address, string? certificates, CancellationToken cancel)
    {
        var ours = SharedCertificate.Load(certificates);
        var shown = await ShownAsync(address, cancel).ConfigureAwait(false);
        return shown is null || (ours is null && !shown.Value.IsSecure) ? null
            : !shown.Value.IsSecure ? $"{address} does not use TLS: omit --certificates"
            : ours is null ? $"{address} refuses clients without its cluster's certificate: add --certificates DIR"
            : ours.IsShownBy(shown.Value.Certificate) ? null
            : $"{address} belongs to a different cluster than the certificate in {certificates}";
    }

    /// <summary>What a node shows at the begin of a connection; null: there was none.</summary>
    private static async Task<(bool IsSecure, X509Certificate? Certificate)?> ShownAsync(
        string address, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(QueryTimeout);
        X509Certificate? shown = null;
        Socket socket;
        try
        {
            socket = await DialAsync(address, limit.Token).ConfigureAwait(false);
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
                    // Seen, and that is all: nothing is said over this connection.
                    shown = certificate is null ? null
                        : X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
                    return false;
                },
            };
            await secured.AuthenticateAsClientAsync(options, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AuthenticationException or IOException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            // Refused by us, or the node does not understand.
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
            await socket.ConnectAsync(address[..colon].Trim('[', ']'), port, cancel).ConfigureAwait(false);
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
