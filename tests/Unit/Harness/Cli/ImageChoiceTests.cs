using Testbed.Faults;
using Testbed.Harness;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores.External;

namespace Testbed.Tests.Unit.Cli;

public sealed class ImageChoiceTests : IDisposable
{
    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData("postgres --cluster docker", "postgres:17.11")]
    [InlineData("mariadb --cluster docker", "mariadb:10.11.18")]
    [InlineData("galera --cluster docker", "mariadb:10.11.18")]
    [InlineData("mongodb --cluster docker", "mongo:8.0.29")]
    [InlineData("redis --image-tag mine/redis:8", "mine/redis:8")]
    [InlineData("valkey --image-tag 9", "valkey/valkey:9")]
    [InlineData("etcd --image-tag v3.6.0", "quay.io/coreos/etcd:v3.6.0")]
    [InlineData("nats --image-tag 2", "nats:2")]
    public async Task A_store_in_its_official_image_has_a_password_that_is_redacted(string options, string image)
    {
        Assert.Equal((0, ""), (await _cli.Run($"run --system {options}".Split(' ')), _cli.Error));

        var store = Assert.IsType<ExternalSystem>(_cli.Captured!.System);
        Assert.Equal((ClusterKind.Docker, image), (_cli.Captured.Place.Kind, store.Launcher.Image));
        Assert.Matches("^[0-9a-f]{32}$", store.File.CommonClientSettings()["password"]);
        Assert.Equal("{generated_password}", store.Redact(store.File.CommonClientSettings()["password"]));
    }

    [Theory]
    [InlineData("postgres", true)]
    [InlineData("patroni", true)]
    [InlineData("mariadb", true)]
    [InlineData("galera", true)]
    [InlineData("valkey", true)]
    [InlineData("redis-wait", true)]
    [InlineData("redis-cluster", true)]
    [InlineData("redis --cluster docker --node-image mine", true)]
    [InlineData("redis --cluster attach --nodes 127.0.0.1:1", false)]
    [InlineData("etcd", false)]
    public async Task A_started_store_that_can_write_files_for_a_client_has_a_password_and_no_pull(
        string options, bool hasPassword)
    {
        Assert.Equal(0, await _cli.Run($"run --system {options}".Split(' ')));

        var store = Assert.IsType<ExternalSystem>(_cli.Captured!.System);
        Assert.True(store.Launcher is { Image: null, PullsImage: false });
        Assert.Equal(hasPassword, store.File.CommonClientSettings().ContainsKey("password"));
    }

    [Theory]
    [InlineData(""" "name": "postgres" """, true)]
    [InlineData(""" "levels": { "os": [] }, "client": { "settings": { "pool_size": 3 } } """, true)]
    [InlineData(""" "start": { "arguments": ["-D", "{data}/pg"] } """, true)]
    [InlineData(""" "start": { "setup": null } """, true)]
    [InlineData(""" "start": { "environment": { "TZ": "UTC" }, "timeout": 60 } """, true)]
    [InlineData(""" "start": { "roles": { "standby": { "needed": 0 } } } """, true)]
    [InlineData(""" "start": { "roles": { "primary": { "prepare": [["initdb", "-D", "{data}/pg"]] } } } """, false)]
    [InlineData(""" "start": { "program": "mine", "arguments": ["{port}"] } """, false)]
    [InlineData(""" "client": "resp" """, false)]
    [InlineData(""" "client": { "settings": { "user": "ann" } } """, false)]
    [InlineData(""" "client": { "settings": { "password": "hers" } } """, false)]
    public async Task A_description_inherits_the_password_unless_it_has_its_own_server_or_login(
        string keys, bool inherits)
    {
        var path = Path.Combine(_cli.DirectoryPath, "mine.json");
        File.WriteAllText(path, $$"""{ "like": "postgres", {{keys}} }""");

        Assert.Equal(0, await _cli.Run("run", "--system", "mine.json", "--cluster", "docker"));

        var store = Assert.IsType<ExternalSystem>(_cli.Captured!.System);
        Assert.Equal((inherits, path, null), (store.File.HasGeneratedLogin, store.File.Path, store.Launcher.Image));
    }

    [Fact]
    public async Task The_sides_of_a_comparison_are_named_after_their_tags()
    {
        Assert.Equal(0, await _cli.Run("compare", "--systems", "postgres", "--image-tags", "16,postgres:17"));

        Assert.Equal(["postgres:16", "postgres:17"], _cli.Comparison!.Plan!.Sides);
        Assert.Equal(["postgres:16", "postgres:17"], _cli.Comparison.Cells[0].Select(run => run.System.Launcher.Image));
    }

    [Theory]
    [InlineData("run --image-tag 1", "no published image")]
    [InlineData("run --system redis --image-tag ../x", "not an image tag")]
    [InlineData("run --system redis --image-tag 7 --cluster process", "use --cluster docker")]
    [InlineData("run --system redis --image-tag 7 --node-image i", "omit --node-image")]
    [InlineData("run --system garnet --image-tag 1", "names no image")]
    [InlineData("run --system postgres --cluster kubernetes --node-image i", "use --cluster docker")]
    [InlineData("run --system mongodb --cluster kubernetes --node-image i", "use --cluster docker")]
    [InlineData("run --system patroni --cluster docker", "only loopback clients")]
    [InlineData("compare --systems redis --image-tags 7", "two tags")]
    [InlineData("compare --systems redis,etcd --image-tags 7,8", "one store")]
    [InlineData("gate --system redis --baseline redis:7", "another image")]
    public async Task A_mistake_is_refused_in_one_line(string line, string phrase)
    {
        Assert.Equal(64, await _cli.Run(line.Split(' ')));
        Assert.Contains(phrase, Assert.Single(_cli.ErrorLines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgres", "--node-access", "auto")]
    [InlineData("etcd", "--node-image", "mine")]
    [InlineData("raft", "--tls", "false")]
    public void A_run_that_a_remote_engine_would_publish_without_TLS_is_refused(string store, string flag, string value)
    {
        var spec = new RunSpec(StoreSpec.Named(store)).WithOption("--cluster", "docker").WithOption(flag, value);
        var remote = RunContext.None with { Platforms = _ => new RemotePlatform() };

        var refusal = Assert.Throws<UsageException>(() => RunResolver.Resolve(spec, remote));

        Assert.StartsWith($"a remote Docker engine would publish {store} ", refusal.Message, StringComparison.Ordinal);
        Assert.False(RunResolver.Resolve(spec.WithOption("--node-access", "direct"), remote).Place.Tls);
    }

    [Theory]
    [InlineData("raft", "auto", true)]
    [InlineData("ecc", "published", true)]
    [InlineData("raft", "direct", false)]
    public void A_built_in_store_gets_TLS_if_its_ports_are_published_beyond_loopback(
        string store, string access, bool hasTls)
    {
        var spec = new RunSpec(StoreSpec.Named(store)).WithOption("--cluster", "docker")
            .WithOption("--node-access", access);
        var remote = RunContext.None with { Platforms = _ => new RemotePlatform() };

        Assert.Equal(hasTls, RunResolver.Resolve(spec, remote).Place.Tls);
        Assert.Equal(hasTls, RunResolver.ResolveCluster(spec, remote).Place.Tls);
    }

    [Theory]
    [InlineData("postgres:16", "mirror.example/hub/postgres:16")]
    [InlineData("docker.io/valkey/valkey:9", "mirror.example/hub/valkey/valkey:9")]
    [InlineData("quay.io/coreos/etcd:v3", "mirror.example/hub/quay.io/coreos/etcd:v3")]
    [InlineData("mirror.example/hub/redis:7", "mirror.example/hub/redis:7")]
    [InlineData("localhost:5000/redis:7", "localhost:5000/redis:7")]
    public void Every_image_comes_from_the_mirror_unless_its_registry_is_local(string image, string pulled) =>
        Assert.Equal(pulled, ImageMirror.NameOf(image, "mirror.example/hub/"));

    [Theory]
    [InlineData("localhost:5000/redis", "localhost:5000/redis", null)]
    [InlineData("localhost:5000/redis:7", "localhost:5000/redis", "7")]
    [InlineData("redis:7@sha256:ab", "redis", "sha256:ab")]
    public void A_port_or_a_digest_is_not_mistaken_for_a_tag(string name, string repository, string? tag) =>
        Assert.Equal((repository, tag), ImageName.Split(name));

    private sealed class RemotePlatform : IPlatform
    {
        bool IPlatform.PublishesBeyondLoopback => true;

        INodeHost IPlatform.CreateHost(ClusterOptions options) => throw new NotSupportedException();
    }
}
