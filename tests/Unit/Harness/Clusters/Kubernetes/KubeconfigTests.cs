using Testbed.Harness.Clusters.Kubernetes;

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

        var (read, proxy) = Kubeconfig.Read(variable, context);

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

        var (read, proxy) = Kubeconfig.Read(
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

        var (read, _) = Kubeconfig.Read(
            string.Join(Path.PathSeparator, user, Write("a", Contexts), Write("b", Rest)), null);

        Assert.Equal("<my profile><><aBQbQ><cB>", read.AccessToken);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
