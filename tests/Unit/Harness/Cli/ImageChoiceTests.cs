using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Docker;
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
    [InlineData("run --system postgres")]
    [InlineData("run --system redis --cluster docker --node-image mine")]
    [InlineData("run --system mine.json --cluster docker")]
    public async Task Processes_and_the_images_and_descriptions_of_users_get_no_password_and_no_pull(string line)
    {
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "mine.json"), """{ "like": "postgres", "name": "postgres" }""");

        Assert.Equal(0, await _cli.Run(line.Split(' ')));
        Assert.True(
            _cli.Captured!.System
                is { Launcher: { Image: null, PullsImage: false }, File.Secrets.Redactor.IsEmpty: true });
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

    [Fact]
    public async Task An_official_image_is_not_published_by_a_remote_engine()
    {
        await _cli.Run("run", "--system", "postgres", "--cluster", "docker");
        var cluster = _cli.Captured!.Plan().ForCluster();

        ContainerAccess.RequireLoopback("127.0.0.1", cluster);
        ContainerAccess.RequireLoopback("elsewhere", cluster with { NodeAccess = "direct" });
        Assert.Throws<ClusterStartException>(() => ContainerAccess.RequireLoopback("elsewhere", cluster));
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
}
