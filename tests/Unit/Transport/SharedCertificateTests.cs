using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Testbed.Client;
using Testbed.Transport;

namespace Testbed.Tests.Unit.Transport;

public sealed class SharedCertificateTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-unit-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void Only_the_user_who_made_a_certificate_can_read_it()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes");
        var directory = Made("own");

        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute,
            File.GetUnixFileMode(directory));
        Assert.All(
            Directory.GetFiles(directory),
            file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
    }

    [Theory]
    [InlineData("own", true)]
    [InlineData("other", false)]
    [InlineData(null, false)]
    public async Task Whoever_shows_the_same_certificate_is_taken_and_nobody_else(string? shown, bool isTaken)
    {
        var ours = SharedCertificate.Load(Made("own"))!;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var greeted = GreetAsync(listener, ours);

        using var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Cancel);
        await using var stream = new SslStream(socket.GetStream());
        var options = shown is null
            ? new SslClientAuthenticationOptions()
            : SharedCertificate.Load(Made(shown))!.ToClient();
        options.TargetHost = "anything";

        // Who is refused for what he shows must not be the one who refuses: he takes whatever comes.
        options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        try
        {
            await stream.AuthenticateAsClientAsync(options, Cancel);
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException)
        {
            Assert.False(isTaken, refused.Message);
        }

        Assert.Equal(isTaken, await greeted);
    }

    [Fact]
    public async Task Who_gets_no_answer_learns_whether_a_certificate_is_why()
    {
        var own = Made("own");
        using var secured = new TcpListener(IPAddress.Loopback, 0);
        using var plain = new TcpListener(IPAddress.Loopback, 0);
        secured.Start();
        plain.Start();
        var (there, open) = (secured.LocalEndpoint.ToString()!, plain.LocalEndpoint.ToString()!);

        Wording.Hold(await AskAsync(secured, there, null));
        Wording.Hold(await AskAsync(secured, there, Made("other")));
        Assert.Null(await AskAsync(secured, there, own));
        Wording.Hold(await AskAsync(plain, open, own));
        Assert.Null(await AskAsync(plain, open, null));

        async Task<string?> AskAsync(TcpListener listener, string address, string? certificates)
        {
            var greeted = GreetAsync(listener, listener == plain ? null : SharedCertificate.Load(own));
            var refusal = await ClusterCertificate.RefusalAsync(address, certificates, Cancel);
            Assert.False(await greeted);
            return refusal;
        }
    }

    [Fact]
    public void A_directory_without_a_certificate_is_named_with_what_it_needs()
    {
        var wrong = Assert.Throws<IOException>(() => SharedCertificate.Load(_directory));
        Wording.Hold(wrong.Message);
    }

    /// <summary>Takes one connection; true when both sides know each other, false when it ended.</summary>
    private static async Task<bool> GreetAsync(TcpListener listener, SharedCertificate? certificate)
    {
        using var socket = await listener.AcceptTcpClientAsync(Cancel);
        if (certificate is null)
        {
            return false;
        }

        await using var stream = new SslStream(socket.GetStream());
        try
        {
            await stream.AuthenticateAsServerAsync(certificate.ToServer(), Cancel);
            return true;
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException)
        {
            return false;
        }
    }

    private string Made(string name)
    {
        var directory = Path.Combine(_directory, name);
        if (!Directory.Exists(directory))
        {
            ClusterCertificate.Make(directory);
        }

        return directory;
    }
}
