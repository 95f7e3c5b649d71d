using System.Text.RegularExpressions;
using Testbed.Client;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>Runs the bundled stores from stand-ins for their official images.</summary>
public sealed class OfficialImageTests : IDisposable
{
    private readonly ResultsDirectory _results = new();

    private string[] Load => ["--records", "20", "--rate", "30", "--max-lag", "10s", "--results", _results.Root];

    public void Dispose() => _results.Dispose();

    /// <summary>Published ports are all that Docker Desktop offers.</summary>
    [Theory, DockerLane]
    [InlineData("postgres", "postgres", "2")]
    [InlineData("galera", "mariadb", "1")]
    [InlineData("mongodb", "mongo", "1")]
    [InlineData("redis", "redis", "2")]
    [InlineData("etcd", "etcd", "1")]
    [InlineData("nats", "nats", "1")]
    public async Task A_store_survives_a_kill_and_serves_only_on_loopback_and_with_its_password(
        string system, string store, string nodes)
    {
        await using var harness = HarnessProcess.Start(
        [
            "run", "--system", system, "--image-tag", await StandInImage.OfAsync(store), "--nodes", nodes,
            "--node-access", "published", "--warmup", "1s", "--duration", "7s", "--timeout", "5s", "--allow-outage",
            "--fault", $"kill:{(nodes == "1" ? "n0" : "n1")}@1s for 200ms", "--no-report", .. Load,
        ]);
        await harness.WaitForAsync("phase: warm-up");

        // The stopped harness keeps its cluster. Its clock goes on, so the load must outlast these checks.
        await harness.SignalAsync("STOP");
        var ports = string.Join(' ', await DockerEngine.LinesAsync(
            "ps", "--filter", $"label=io.testbed.run={_results.Run.RunId}", "--format", "{{.Ports}}"));
        var refusal = await WriteWithoutPasswordAsync(system, Regex.Match(ports, @"([\d.]+:\d+)(-\d+)?->7000").Groups[1].Value);
        await harness.SignalAsync("CONT");

        Assert.True(await harness.WaitAsync() == 0, harness.Out + harness.Error);
        Assert.Matches("password|'user'", refusal);
        Assert.All(Regex.Matches(ports, @"(\S+):[\d-]+->"), port => Assert.Equal("127.0.0.1", port.Groups[1].Value));
        Assert.NotNull(Assert.Single(_results.Run.ReadFaults()).HealedNs);
        Assert.Empty(await DockerEngine.LeftOfAsync(_results.Run.RunId));
    }

    [Fact, DockerLane]
    public async Task A_missing_image_is_pulled_with_progress_and_a_wrong_tag_is_explained()
    {
        var standIn = await StandInImage.OfAsync("nats");
        await using var registry = await LoopbackRegistry.StartAsync(_results.Root);
        var image = registry.Address + "/nats:2";

        // The engine downloads only the layers that it lacks, so add one.
        var container = (await DockerEngine.LinesAsync("create", standIn))[0];
        await DockerEngine.LinesAsync("cp", typeof(Summary).Assembly.Location, $"{container}:/{container}");
        await DockerEngine.LinesAsync("commit", container, image);
        await DockerEngine.LinesAsync("rm", container);
        await DockerEngine.LinesAsync("push", image);
        await DockerEngine.LinesAsync("rmi", image);
        string[] run = ["run", "--system", "nats", "--nodes", "1", "--warmup", "0s", "--duration", "1s", "--no-report", .. Load];

        var pulled = await HarnessProcess.RunAsync([.. run, "--image-tag", "nats:2", "--generators", "1"], registry.Variable);
        var missing = await HarnessProcess.RunAsync([.. run, "--image-tag", "3"], registry.Variable);

        Assert.True(pulled.ExitCode == 0, pulled.Out + pulled.Error);
        Assert.Matches($@"pulling {image}: \d+ of \d+ MB[\s\S]*pulled {image} in", pulled.Out + pulled.Error);
        Assert.NotEqual(0, missing.ExitCode);
        Assert.Matches($@"cannot\s+pull\s+{registry.Address}/nats:3", missing.Out + missing.Error);
    }

    /// <summary>Valkey's image also has Redis's program names, so it serves as another version.</summary>
    [Theory, DockerLane]
    [InlineData("compare --systems redis --image-tags OLD,NEW --repeat 1", 0)]
    [InlineData("gate --system redis --baseline OLD --candidate NEW --budget 1s --soak 0s", 0, 1, 3)]
    public async Task Two_images_are_the_sides_and_the_report_names_both_versions(string command, params int[] exitCodes)
    {
        command = command.Replace("OLD", await StandInImage.OfAsync("redis"), StringComparison.Ordinal)
            .Replace("NEW", await StandInImage.OfAsync("valkey"), StringComparison.Ordinal);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [.. command.Split(' '), "--nodes", "1", "--warmup", "0s", "--duration", "1s", .. Load]);

        // The gate may find one store slower, or stay undecided after so few rounds. But every run must count.
        Assert.True(exitCodes.Contains(exitCode), $"exit code {exitCode}\n{output}{error}");
        Assert.Matches(@"stand-in-redis:\d+\W+Redis\s+\d+\.\d+", output);
        Assert.Matches(@"stand-in-valkey:\d+\W+Valkey\s+\d+\.\d+", output);
    }

    /// <summary>Returns the reason why the client is unusable, or null if it is usable.</summary>
    private static async Task<string?> WriteWithoutPasswordAsync(string system, string address)
    {
        await using var client = ExternalSystems.Find(system)!.Client
            .Connect(new KvClientOptions { Strategy = system, Nodes = [address], Seed = 1 }, SystemSettings.None);
        for (var attempt = 0; attempt < 50 && client.Fault is null; attempt++)
        {
            await client.PutAsync("stranger"u8.ToArray(), "value"u8.ToArray(), TimeSpan.FromMilliseconds(300));
        }

        return client.Fault;
    }
}
