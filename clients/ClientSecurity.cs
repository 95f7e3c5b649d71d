using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Testbed.Clients.Connections;

namespace Testbed.Clients;

/// <summary>The credentials and TLS configuration from a client's settings.</summary>
public sealed class ClientSecurity
{
    /// <summary>The value of <c>tls_ca</c> that selects the operating system's authorities.</summary>
    internal const string SystemAuthorities = "system";

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HandshakeTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AlertTimeout = TimeSpan.FromMilliseconds(200);

    private readonly X509Certificate2Collection? _authorities;
    private readonly SslStreamCertificateContext? _identity;
    private readonly SslPolicyErrors _ignored;
    private readonly IServerAccess? _servers;

    /// <summary>
    /// Reads the settings and loads the certificates. Throws <see cref="ExternalClientException"/> if they are invalid.
    /// </summary>
    /// <param name="canNegotiate">True if the protocol lets a client ask whether the server offers TLS.</param>
    public ClientSecurity(ExternalClientOptions options, bool canNegotiate = false)
    {
        ArgumentNullException.ThrowIfNull(options);
        string? Setting(string name) =>
            options.Settings.GetValueOrDefault(name) is [_, ..] text ? text : null;
        string? FileOf(string name) =>
            Setting(name) is { } path ? Path.Combine(options.Directory, path) : null;

        Time = options.Time;
        _servers = options.Servers;
        (User, Password) = (Setting("user"), Setting("password"));
        var (authority, certificate, key) = (FileOf("tls_ca"), FileOf("tls_cert"), FileOf("tls_key"));
        var verify = Setting("tls_verify");
        var tls = Setting("tls");
        PrefersTls = canNegotiate && tls == "prefer";
        var isOn = tls is null && (authority ?? certificate ?? key ?? verify) is not null;
        if (tls is not null && !PrefersTls && !bool.TryParse(tls, out isOn))
        {
            throw new ExternalClientException(
                $"the client setting 'tls' must be 'true', 'false' or, for SQL clients, 'prefer'; got '{tls}'");
        }

        UsesTls = isOn;
        Versions = TlsVersions.Of(options.Settings);
        _ignored = (verify ?? (PrefersTls ? "none" : "full")) switch
        {
            "full" => SslPolicyErrors.None,
            "ca" => SslPolicyErrors.RemoteCertificateNameMismatch,
            "none" => SslPolicyErrors.RemoteCertificateNameMismatch | SslPolicyErrors.RemoteCertificateChainErrors,
            _ => throw new ExternalClientException(
                $"the client setting 'tls_verify' must be 'full', 'ca' or 'none'; got '{verify}'"),
        };
        if (!UsesTls && !PrefersTls)
        {
            return;
        }

        var usesSystem = authority is null || Setting("tls_ca") == SystemAuthorities;
        _authorities = usesSystem ? null : Load("tls_ca", () => Certificates(authority!));
        _identity = (certificate ?? key) is { } file ? Load("tls_cert and tls_key", () => Identity(file, key)) : null;
    }

    /// <inheritdoc cref="ExternalClientOptions.Time"/>
    public TimeProvider Time { get; }

    public static IReadOnlyList<string> Settings { get; } =
        ["user", "password", "tls", "tls_ca", "tls_cert", "tls_key", "tls_verify"];

    /// <summary>The user name, or null if it is not set.</summary>
    public string? User { get; }

    /// <summary>The password, or null if it is not set.</summary>
    public string? Password { get; }

    /// <summary>True if connections must be encrypted.</summary>
    public bool UsesTls { get; }

    /// <summary>True if connections are encrypted only if the server offers TLS.</summary>
    public bool PrefersTls { get; }

    /// <summary>The permitted versions of TLS. None leaves the choice to the operating system.</summary>
    internal SslProtocols Versions { get; }

    /// <summary>Says how much of the server's certificate is checked.</summary>
    internal string Verification => _ignored switch
    {
        SslPolicyErrors.None => "verified",
        SslPolicyErrors.RemoteCertificateNameMismatch => "issuer verified",
        _ => "not verified",
    };

    /// <summary>True once a server has shown its certificate to <see cref="Trusts"/>.</summary>
    internal bool HasSeenCertificate { get; private set; }

    /// <summary>The client's certificate, if it has one.</summary>
    internal X509Certificate[] ClientCertificates => _identity is null ? [] : [_identity.TargetCertificate];

    /// <summary>Returns true if the settings say whether to use TLS, be it only by naming a file or a check.</summary>
    internal static bool DecideTls(IReadOnlyDictionary<string, string> settings) => Settings.Any(
        name => name.StartsWith("tls", StringComparison.Ordinal) && settings.GetValueOrDefault(name) is [_, ..]);

    /// <summary>Encodes credentials for HTTP basic authentication.</summary>
    internal static string BasicLogin(string? user, string? password) =>
        Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));

    public SslClientAuthenticationOptions Tls(string? host = null)
    {
        var tls = new SslClientAuthenticationOptions { TargetHost = host };
        Configure(tls);
        return tls;
    }

    /// <summary>
    /// Applies the TLS settings to options that a client library created. The library's own check of the certificate is
    /// removed, because it may trust further authorities.
    /// </summary>
    internal void Configure(SslClientAuthenticationOptions tls)
    {
        tls.ClientCertificateContext = _identity;
        tls.EnabledSslProtocols = Versions;
        tls.RemoteCertificateValidationCallback = PrefersTls || _ignored != SslPolicyErrors.None ? Trusts : Require;
        if (_authorities is not null)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(_authorities);
        }
    }

    /// <summary>Verifies a server's certificate, for libraries that accept only a callback.</summary>
    internal bool Trusts(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        HasSeenCertificate = true;
        errors = (errors | AddressErrors(sender, certificate)) & ~_ignored;
        if (_ignored.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            || Tls().CertificateChainPolicy is not { } policy || certificate is not X509Certificate2 server)
        {
            return errors == SslPolicyErrors.None;
        }

        policy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        policy.ExtraStore.AddRange(chain?.ChainPolicy.ExtraStore ?? []);
        using var own = new X509Chain { ChainPolicy = policy };
        return !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && own.Build(server);
    }

    /// <summary>
    /// Explains why the TLS settings do not match the server's. Returns null if there is no proof of a mismatch. It
    /// performs its own handshake, because client libraries report every mismatch as a broken connection.
    /// </summary>
    public Task<string?> TlsMismatchAsync(string address, CancellationToken cancel) =>
        TlsMismatchAsync(address, hasFailed: false, cancel);

    /// <param name="hasFailed">True if the client has already tried in vain. MongoDB answers a plain HTTP request even
    /// if it requires TLS, so that test is then skipped.</param>
    internal async Task<string?> TlsMismatchAsync(string address, bool hasFailed, CancellationToken cancel)
    {
        if (_servers is not null)
        {
            return _servers.TlsMismatch(address, this);
        }

        using var timeout = new TimeLimit(CheckTimeout, Time, cancel);
        var (hasCertificate, isAgreed) = (false, false);
        try
        {
            var server = new Uri("tcp://" + address);

            // Begin as the client does, because the other protocol leaves a misleading error in the server's log.
            if (!UsesTls && !hasFailed && await AnswersPlainTextAsync(server, timeout.Token))
            {
                return null;
            }

            using var socket = new TcpClient();
            await socket.ConnectAsync(server.IdnHost, server.Port, timeout.Token);
            using var stream = new SslStream(socket.GetStream());
            var tls = Tls(server.IdnHost);
            if (!UsesTls)
            {
                tls.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                {
                    hasCertificate = certificate is not null;
                    return false;
                };
            }

            var handshake = stream.AuthenticateAsClientAsync(tls, timeout.Token);
            await handshake.WaitAsync(HandshakeTime, Time, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (UsesTls && !handshake.IsCompletedSuccessfully
                && await AnswersPlainTextAsync(server, timeout.Token))
            {
                return $"{address} does not speak TLS, which the client setting 'tls' requires; check the port, or enable TLS on the server";
            }

            await handshake;

            // In TLS 1.3 a server rejects the client's certificate only after the handshake.
            isAgreed = true;
            timeout.Restart(AlertTimeout);
            _ = await stream.ReadAsync(new byte[1], timeout.Token);
            return null;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or SocketException
            or OperationCanceledException or UriFormatException or ArgumentException)
        {
            var cause = e.GetBaseException().Message.TrimEnd('.');
            return e switch
            {
                _ when hasCertificate => $"{address} expects TLS; set the client setting 'tls' or 'tls_ca'",
                AuthenticationException when UsesTls =>
                    $"the TLS handshake with {address} failed: {cause}; check the client settings 'tls_ca' and 'tls_verify'",
                IOException { InnerException: not (null or SocketException) } when isAgreed =>
                    $"{address} rejected the TLS client: {cause}; check the client settings 'tls_cert' and 'tls_key'",
                _ => null,
            };
        }
    }

    /// <summary>Verifies a certificate fully. Throws instead of returning false, so that the cause is kept.</summary>
    private static bool Require(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        errors |= AddressErrors(sender, certificate);
        if (errors == SslPolicyErrors.None)
        {
            return true;
        }

        var causes = (chain?.ChainStatus ?? []).Select(status => $"{status.Status}").Prepend($"{errors}");
        throw new AuthenticationException("the server's certificate is invalid: " + string.Join(", ", causes));
    }

    /// <summary>
    /// Finds a certificate that lists only other IP addresses. .NET accepts it if its common name matches, but libpq
    /// and Go do not.
    /// </summary>
    private static SslPolicyErrors AddressErrors(object sender, X509Certificate? certificate)
    {
        if (!IPAddress.TryParse((sender as SslStream)?.TargetHostName, out var address))
        {
            return SslPolicyErrors.None;
        }

        var listed = (certificate as X509Certificate2)?.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateIPAddresses()).ToList();
        var isOther = listed is [_, ..] && !listed.Contains(address);
        return isOther ? SslPolicyErrors.RemoteCertificateNameMismatch : SslPolicyErrors.None;
    }

    /// <summary>
    /// Returns true if the server responds without TLS. A plaintext server may simply ignore a TLS handshake, so this
    /// sends an HTTP request instead. Without TLS, Redis replies with an error and etcd with status 404. A Go server
    /// that expects TLS replies with status 400.
    /// </summary>
    private static async Task<bool> AnswersPlainTextAsync(Uri server, CancellationToken cancel)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(server.IdnHost, server.Port, cancel);
        var (stream, answer) = (socket.GetStream(), new byte[12]);
        try
        {
            await stream.WriteAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray(), cancel);
            await stream.ReadExactlyAsync(answer, cancel);
            return answer[0] is (byte)'-' or (byte)'H' && !answer.AsSpan().EndsWith(" 400"u8);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static X509Certificate2Collection Certificates(string path)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPemFile(path);
        return all.Count > 0 ? all : throw new CryptographicException($"{path} contains no PEM certificate");
    }

    private static SslStreamCertificateContext Identity(string certificate, string? key)
    {
        // Windows cannot use an in-memory key, such as one loaded from a PEM file.
        using var pair = X509Certificate2.CreateFromPemFile(certificate, key);
        return SslStreamCertificateContext.Create(
            X509CertificateLoader.LoadPkcs12(pair.Export(X509ContentType.Pkcs12), null),
            Certificates(certificate), offline: true);
    }

    private static T Load<T>(string settings, Func<T> load)
    {
        try
        {
            return load();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException)
        {
            throw new ExternalClientException($"cannot read the client's {settings}: {e.Message}");
        }
    }
}
