using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Testbed.Harness.Load.App;

namespace Testbed.Tests.Unit.App;

public sealed class AppTransportTests
{
    private const SslPolicyErrors UnknownIssuer = SslPolicyErrors.RemoteCertificateChainErrors;
    private const SslPolicyErrors OtherName = UnknownIssuer | SslPolicyErrors.RemoteCertificateNameMismatch;

    [Fact]
    public void A_certificate_in_the_file_is_trusted_under_any_name_and_another_is_refused_with_the_reason()
    {
        using var ours = Certificate("shop", issuer: null);
        using var other = Certificate("shop", issuer: null);
        var check = AppTransport.Trusting(ours.ExportCertificatePem());

        Assert.True(check(this, ours, null, OtherName));
        var refusal = Assert.Throws<CryptographicException>(() => check(this, other, null, UnknownIssuer));
        Assert.Contains("not in the file of --app-trust", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_certificate_that_an_authority_in_the_file_has_signed_is_trusted_only_under_its_own_name()
    {
        using var authority = Certificate("authority", issuer: null);
        using var signed = Certificate("shop", authority);
        var check = AppTransport.Trusting(authority.ExportCertificatePem());

        Assert.True(check(this, signed, null, UnknownIssuer));
        Assert.Throws<CryptographicException>(() => check(this, signed, null, OtherName));
    }

    private static X509Certificate2 Certificate(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, false, 0, true));
        var from = DateTimeOffset.UnixEpoch;
        var until = from.AddYears(200);
        return issuer is null ? request.CreateSelfSigned(from, until) : request.Create(issuer, from, until, [1]);
    }
}
