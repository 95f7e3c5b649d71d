using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s;
using Testbed.Harness.Kubernetes;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>What kubectl takes is taken here.</summary>
public sealed class KubeconfigTests : IDisposable
{
    private const string Contexts = """
        current-context: one
        contexts:
        - {name: one, context: {cluster: c, user: u, namespace: first}}
        - {name: two, context: {cluster: c, user: u, namespace: second}}
        """;

    private const string Rest = """
        current-context: two
        clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
        users: [{name: u, user: {token: secret}}]
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("testbed-kubeconfig-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(null, "first")]
    [InlineData("two", "second")]
    public void Files_are_merged_and_empty_and_missing_ones_are_passed_over(string? context, string space)
    {
        var variable = string.Join(
            Path.PathSeparator, "", Write("empty", ""), Write("unset", "current-context: \"\"\nclusters: null"),
            Write("a", Contexts), Path.Combine(_directory, "none"), Write("b", Rest));

        var (read, proxy, _) = Kubeconfig.Read(variable, context);

        Assert.Equal(("https://127.0.0.1:1", "secret", space), (read.Host, read.AccessToken, read.Namespace));
        Assert.Null(proxy);
    }

    [Fact]
    public void The_first_entry_of_a_name_counts_with_its_proxy_and_paths_relative_to_its_own_file()
    {
        var other = Write("other/b", """
            clusters: [{name: c, cluster: {server: "https://127.0.0.1:2", proxy-url: "socks5://127.0.0.1:3"}}]
            users: [{name: u, user: {client-certificate: me.crt, client-key: me.key}}]
            """);

        var (read, proxy, _) = Kubeconfig.Read(
            string.Join(Path.PathSeparator, Write("a", Contexts), other, Write("b", Rest)), null);

        Assert.Equal(("https://127.0.0.1:2", new Uri("socks5://127.0.0.1:3")), (read.Host, proxy?.Address));
        Assert.Equal(Path.Combine(_directory, "other", "me.key"), read.ClientKeyFilePath);
    }

    [Fact]
    public void A_credential_plugin_gets_its_arguments_as_they_were_written()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the plugin is a shell script");
        var plugin = Write("plugin", """
            printf '{"apiVersion":"v1","status":{"token":"%s"}}' "$(printf '<%s>' "$@" | tr '"\\' 'QB')"
            """);
        var user = Write("user", $$"""
            users:
            - name: u
              user:
                exec: {apiVersion: v1, command: sh, args: ['{{plugin}}', 'my profile', '', 'a\"b"', 'c\']}
            """);

        var (read, _, _) = Kubeconfig.Read(
            string.Join(Path.PathSeparator, user, Write("a", Contexts), Write("b", Rest)), null);

        Assert.Equal("<my profile><><aBQbQ><cB>", read.AccessToken);
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("exec")]
    [InlineData("forward")]
    public async Task Every_kind_of_request_carries_the_identity_and_the_server_name(string kind)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the server's key exists only in memory");
        var cancel = TestContext.Current.CancellationToken;
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        _ = Write("token", "from-file\n");
        using var client = Kubeconfig.Open(Before($$"""
            clusters:
            - name: c
              cluster: {server: "https://{{server.LocalEndpoint}}", tls-server-name: api.test, insecure-skip-tls-verify: true}
            users:
            - name: u
              user: {tokenFile: token, as: viewer, as-uid: "007", as-groups: [readers]}
            """), null).Client;

        Task request = kind switch
        {
            "plain" => client.Version.GetCodeAsync(cancel),
            "exec" => client.WebSocketNamespacedPodExecAsync("p", "n", "sh", cancellationToken: cancel),
            _ => client.WebSocketNamespacedPodPortForwardAsync("p", "n", [1], cancellationToken: cancel),
        };
        var seen = await RefuseAsync(server, cancel).WaitAsync(TimeSpan.FromMinutes(1), cancel);

        _ = await Assert.ThrowsAnyAsync<Exception>(() => request);
        string[] expected =
        [
            "api.test", "Authorization: Bearer from-file", "Impersonate-User: viewer", "Impersonate-Uid: 007",
            "Impersonate-Group: readers",
        ];
        Assert.Empty(expected.Except(seen));
    }

    [Theory]
    [InlineData("as: me, as-groups: [a, b]")]
    [InlineData("as: me, as-user-extra: {scopes: [view]}")]
    [InlineData("as-groups: [a]")]
    [InlineData("as-uid: '7'")]
    [InlineData("as: ' '")]
    public void An_identity_that_cannot_be_sent_is_refused_only_if_the_context_uses_it(string keys)
    {
        var user = "user: {token: admin, " + keys + "}}]";

        _ = Assert.Throws<KubeException>(() => Kubeconfig.Read(Before("users: [{name: u, " + user), null));
        Assert.Empty(Kubeconfig.Read(Before("users: [{name: other, " + user), null).Headers);
    }

    [Theory]
    [InlineData("users: [{name: U, user: {token: admin}}]")]
    [InlineData("users: [{name: a, user: {token: admin}}]\ncontexts: [{name: ONE, context: {cluster: c, user: a}}]")]
    [InlineData("users: [{name: u, user: {token: secret, exec: {apiVersion: v1, command: ./admin}}}]")]
    public void Credentials_that_kubectl_would_not_choose_are_not_used(string first) =>
        Assert.Equal("secret", Kubeconfig.Read(Before(first), null).Configuration.AccessToken);

    [Theory]
    [InlineData("127.0.0.1", "", true)]
    [InlineData("localhost", "", true)]
    [InlineData("192.0.2.7", "a.test, 192.0.2.0/24", true)]
    [InlineData("[2001:db8::1]", "2001:db8::/32", true)]
    [InlineData("api.test", "*", true)]
    [InlineData("api.test", "api.test:6443", true)]
    [InlineData("192.0.2.7", "192.0.2.128/25,2001:db8::/32", false)]
    [InlineData("api.test", "", false)]
    public void Loopback_and_excluded_servers_are_reached_without_the_proxy(string host, string noProxy, bool direct) =>
        Assert.Equal(direct, Kubeconfig.BypassesProxy(new Uri($"https://{host}:6443"), noProxy));

    /// <summary>Rejects one request, and returns the name in its TLS handshake and its header lines.</summary>
    private static async Task<List<string>> RefuseAsync(TcpListener server, CancellationToken cancel)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=api.test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        using var connection = await server.AcceptTcpClientAsync(cancel);
        await using var tls = new SslStream(connection.GetStream());
        await tls.AuthenticateAsServerAsync(new() { ServerCertificate = certificate }, cancel);
        using var reader = new StreamReader(tls);
        List<string> seen = [tls.TargetHostName];
        while (await reader.ReadLineAsync(cancel) is { Length: > 0 } line)
        {
            seen.Add(line);
        }

        await tls.WriteAsync("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"u8.ToArray(), cancel);
        return seen;
    }

    /// <summary>Returns a <c>KUBECONFIG</c> in which the text takes precedence over a complete configuration.</summary>
    private string Before(string text) =>
        string.Join(Path.PathSeparator, Write("first", text), Write("a", Contexts), Write("b", Rest));

    private string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
