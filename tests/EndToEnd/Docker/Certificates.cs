using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>An authority of the test's own, and what it signs.</summary>
internal static class Certificates
{
    /// <summary>
    /// Writes <c>ca.pem</c>, and <c>cert.pem</c> with <c>key.pem</c> for a client; returns what a server
    /// called localhost shows, which only an intermediate authority has signed.
    /// </summary>
    public static SslStreamCertificateContext Write(string directory)
    {
        var until = DateTimeOffset.UtcNow.AddDays(1);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var authority = request.CreateSelfSigned(until.AddDays(-2), until);
        File.WriteAllText(Path.Combine(directory, "ca.pem"), authority.ExportCertificatePem());
        using var client = Signed("client", authority, until);
        File.WriteAllText(Path.Combine(directory, "cert.pem"), client.ExportCertificatePem());
        using var clientKey = client.GetECDsaPrivateKey()!;
        File.WriteAllText(Path.Combine(directory, "key.pem"), clientKey.ExportPkcs8PrivateKeyPem());
        var intermediate = Signed("intermediate", authority, until, isAuthority: true);
        return SslStreamCertificateContext.Create(
            Signed("localhost", intermediate, until), [intermediate], offline: true);
    }

    private static X509Certificate2 Signed(
        string name, X509Certificate2 authority, DateTimeOffset until, bool isAuthority = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        using var signed = request.Create(
            authority, until.AddDays(-1), until, RandomNumberGenerator.GetBytes(8));
        return signed.CopyWithPrivateKey(key);
    }
}
