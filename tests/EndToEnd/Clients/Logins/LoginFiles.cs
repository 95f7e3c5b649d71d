using System.Net;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Clients.Logins;

/// <summary>
/// A directory with the authorities "ours" and "other", the certificate of the client "holder", and a server's
/// certificates, most of which have one defect. All but the authorities share the key in the file "key".
/// </summary>
internal sealed class LoginFiles : IDisposable
{
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    public const UnixFileMode Public = Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const string Here = "localhost 127.0.0.1 127.0.0.2";
    private const string Elsewhere = "elsewhere.example 192.0.2.1";
    private const string ClientsOnly = "1.3.6.1.5.5.7.3.2";

    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly byte[] Serial = [7];

    private readonly ScratchDirectory _directory = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public LoginFiles()
    {
        // Servers run as another user.
        SetMode(_directory.Path, Public | UnixFileMode.UserExecute | UnixFileMode.OtherExecute);
        using var ours = Authority("ours", null);
        using var other = Authority("other", null);
        using var middle = Authority("middle", ours);
        Write("key", _key.ExportPkcs8PrivateKeyPem(), Private);
        Write("open-key", _key.ExportPkcs8PrivateKeyPem());
        Write("holder", Issue(ours, "holder", ""));
        Write("right", Issue(ours, "db", Here));
        Write("chained", Issue(middle, "db", Here) + middle.ExportCertificatePem());
        Write("foreign", Issue(other, "db", Here));
        Write("misnamed", Issue(ours, "localhost", Elsewhere));
        Write("misaddressed", Issue(ours, "127.0.0.1", Elsewhere));
        Write("common-name", Issue(ours, "localhost", ""));
        Write("expired", Issue(ours, "db", Here, days: -1));
        Write("for-clients", Issue(ours, "db", Here, purpose: ClientsOnly));
        var revoked = new CertificateRevocationListBuilder();
        revoked.AddEntry(Serial);
        var list = revoked.Build(ours, BigInteger.One, Now.AddDays(1), HashAlgorithmName.SHA256, null, Now.AddDays(-1));
        Write("revoked", PemEncoding.WriteString("X509 CRL", list));
    }

    /// <summary>The names of the server's certificates.</summary>
    public static IReadOnlyList<string> OfServers { get; } =
        ["right", "chained", "foreign", "misnamed", "misaddressed", "common-name", "expired", "for-clients"];

    /// <summary>The entry of <c>start.files</c> that gives a server its own copy of the key.</summary>
    public string KeyEntry => "\"key\": " + JsonSerializer.Serialize(File.ReadAllText(this["key"]));

    public string this[string name] => Path.Combine(_directory.Path, name);

    public void Write(string name, string text, UnixFileMode mode = Public)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(this[name])!);
        File.WriteAllText(this[name], text);
        SetMode(this[name], mode);
    }

    public void Copy(string from, string to) =>
        Write(to, File.ReadAllText(this[from]), from == "key" ? Private : Public);

    public void Dispose()
    {
        _key.Dispose();
        _directory.Dispose();
    }

    private static void SetMode(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }
    }

    private X509Certificate2 Authority(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var certificate = issuer is null ? request.CreateSelfSigned(Now.AddDays(-4), Now.AddDays(4))
            : request.Create(issuer, Now.AddDays(-3), Now.AddDays(3), [1]).CopyWithPrivateKey(key);
        Write(name, certificate.ExportCertificatePem());
        return certificate;
    }

    private string Issue(X509Certificate2 issuer, string subject, string hosts, int days = 1, string? purpose = null)
    {
        var request = new CertificateRequest("CN=" + subject, _key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        if (hosts.Length > 0)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        if (purpose is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(purpose)], false));
        }

        using var certificate = request.Create(issuer, Now.AddDays(-2), Now.AddDays(days), Serial);
        return certificate.ExportCertificatePem() + "\n";
    }
}
