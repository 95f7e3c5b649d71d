using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Docker.DotNet.Handler.Abstractions;
using Docker.DotNet.X509;

namespace Testbed.Harness.Docker;

/// <summary>
/// Configures TLS like the docker CLI. TLS is enabled if <c>DOCKER_TLS_VERIFY</c> is not empty. <c>ca.pem</c>,
/// <c>cert.pem</c> and <c>key.pem</c> are read from <c>DOCKER_CERT_PATH</c>, or else from Docker's configuration
/// directory.
/// </summary>
internal static class EngineTls
{
    /// <summary>Returns the credentials for mutual TLS, or null if TLS is not enabled.</summary>
    public static IAuthProvider? FromEnvironment()
    {
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable("DOCKER_TLS_VERIFY")))
        {
            return null;
        }

        var directory = new[] { "DOCKER_CERT_PATH", "DOCKER_CONFIG" }.Select(Environment.GetEnvironmentVariable)
            .FirstOrDefault(value => !string.IsNullOrEmpty(value))
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker");
        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPemFile(Path.Combine(directory, "ca.pem"));
            return new CertificateCredentials(DockerTlsCertificates.LoadCertificateFromPemFiles(
                Path.Combine(directory, "cert.pem"), Path.Combine(directory, "key.pem")))
            {
                ServerCertificateValidationCallback = (_, certificate, sent, errors) =>
                    !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                    && certificate is not null && IsSignedBy(authorities, certificate, sent),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new EngineException(
                $"DOCKER_TLS_VERIFY is set, but ca.pem, cert.pem and key.pem in {directory} cannot be read: "
                    + $"{e.Message.ReplaceLineEndings(" ")}; set DOCKER_CERT_PATH to their directory");
        }
    }

    private static bool IsSignedBy(
        X509Certificate2Collection authorities, X509Certificate certificate, X509Chain? sent)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);

        // Include the intermediate certificates that the server sent in the handshake.
        chain.ChainPolicy.ExtraStore.AddRange(sent?.ChainPolicy.ExtraStore ?? []);
        using var server = X509CertificateLoader.LoadCertificate(certificate.GetRawCertData());
        return chain.Build(server);
    }
}
