using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>The harness as a container: nodes and results in it, and nothing else installed.</summary>
[DockerLane]
public sealed class HarnessImageTests
{
    private const string Image = "testbed-harness:test";

    [Fact]
    public async Task A_run_in_the_image_of_the_harness_leaves_its_directory_to_whoever_started_it()
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        if (Environment.UserName == "root")
        {
            await Tool.MustAsync("chown", ["12345:23456", results.Root]);
        }

        var (exitCode, output, error) = await HarnessProcess.RunAsync("image", "--tag", Image);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains(
            $"docker run --rm -v \"$PWD:/results\" {Image} run --kill 2", output, StringComparison.Ordinal);

        var said = await DockerEngine.LinesAsync(
            "run", "--rm", "-v", $"{results.Root}:/results", Image, "run", "--kill", "2", "--records", "300",
            "--rate", "150", "--duration", "4s", "--warmup", "200ms", "--max-lag", "10s");

        Assert.Contains(said, line => line.Contains("VALID", StringComparison.Ordinal));
        var run = Assert.Single(RunDirectory.List(Path.Combine(results.Root, "results", "runs")));
        Assert.Equal(VerdictKind.Valid, run.ReadSummary()!.Verdict);
        Assert.True(File.Exists(Path.Combine(run.In("report"), "timeline.png")));
        Assert.Equal(await OwnerAsync(results.Root), await OwnerAsync(run.SummaryPath));
    }

    [Fact]
    public async Task A_harness_in_a_container_with_the_socket_of_the_engine_reaches_its_nodes()
    {
        const string Socket = "/var/run/docker.sock";
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        Assert.Equal(0, (await HarnessProcess.RunAsync("image", "--tag", Image)).ExitCode);
        var user = await OwnerAsync(results.Root);
        var group = await Tool.MustAsync("stat", ["-c", "%g", Socket]);

        await DockerEngine.LinesAsync(
            "run", "--rm", "--hostname", "job", "--user", user.Trim(), "--group-add", group.Trim(),
            "-v", $"{Socket}:{Socket}", "-v", $"{results.Root}:/results", Image,
            "run", "--cluster", "docker", "--node-access", "published", "--strategy", "raft", "--nodes", "1",
            "--durability", "os", "--records", "50", "--rate", "100", "--duration", "2s", "--warmup", "0s",
            "--max-lag", "10s", "--no-report", "--results", "/results");

        Assert.Equal(VerdictKind.Valid, results.Run.ReadSummary()!.Verdict);
        Assert.Contains(results.Run.ReadNodes(), row => row.DiskWriteBytes >= 50_000);
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task Faults_and_metrics_reach_a_node_that_a_start_script_does_not_exec()
    {
        const string Wrapped = "testbed-wrapped:test";
        const string Entrypoint = """
            ENTRYPOINT ["/bin/sh", "-c", "p=/app/node/testbed-node; [ -x $p ] || p=\"/dotnet/dotnet $p.dll\"; $p \"$@\"; exit", "sh"]
            """;
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        Assert.Equal(0, (await HarnessProcess.RunAsync("image", "--tag", Image)).ExitCode);
        var container = Assert.Single(await DockerEngine.LinesAsync("create", Image));
        await DockerEngine.LinesAsync("commit", "--change", Entrypoint, container, Wrapped);
        await DockerEngine.LinesAsync("rm", container);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--cluster", "docker", "--node-image", Wrapped, "--strategy", "raft", "--nodes", "1",
            "--records", "50", "--rate", "100", "--warmup", "0s", "--duration", "4s", "--max-lag", "10s",
            "--fault", "pause:n0@1s for 2s", "--allow-outage", "--no-report", "--results", results.Root);
        await DockerEngine.LinesAsync("rmi", Wrapped);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(0, Assert.Single(summary.Faults).OkWhileDown);
        // The shell alone has 2 MB.
        Assert.True(Assert.Single(summary.Nodes).MaxRssBytes > 8_000_000, $"{summary.Nodes[0]}");
    }

    private static Task<string> OwnerAsync(string path) => Tool.MustAsync("stat", ["-c", "%u:%g", path]);
}
