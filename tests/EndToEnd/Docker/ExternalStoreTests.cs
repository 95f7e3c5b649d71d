using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>Redis has files, a line of shell and a sidecar with a port of its own.</summary>
[DockerLane]
public sealed class ExternalStoreTests
{
    [Fact]
    public async Task Sidecars_outlive_their_node_and_a_partition_of_containers_is_whole()
    {
        using var results = new ResultsDirectory();
        var summary = await RunAsync(results, "redis", "5s", "partition:n1@0s for 1500ms", "kill:n2@3s for 1s");

        Assert.True(summary.Verdict is VerdictKind.Valid or VerdictKind.Found, summary.VerdictReason);
        Assert.All(results.Run.ReadFaults(), row => Assert.NotNull(row.HealedNs));
        Assert.Contains("+monitor", File.ReadAllText(Path.Combine(results.Run.LogDirectory, "n2-sentinel.log")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_past_the_proxy_makes_the_run_void_with_the_name_of_its_port()
    {
        using var results = new ResultsDirectory();
        var description = Path.Combine(Directory.CreateDirectory(results.Root).FullName, "direct.json");
        File.WriteAllText(description, """
            { "promises": "nothing", "client": "resp",
              "start": { "program": "redis-server", "files": { "conf/a": "bind {host}" },
                "prepare": [["cp", "{data}/conf/a", "{data}/redis.conf"]],
                "arguments": ["{data}/redis.conf", "--port", "{port}", "--protected-mode", "no", "--replica-announce-ip", "{reach_host}"],
                "setup": [{ "nodes": "others", "send": "replicaof {first_host} {first_port}\r\nquit\r\n" }] } }
            """);
        var summary = await RunAsync(results, description, "2s", "isolate:n0@0s for 1s");

        Assert.Equal(VerdictKind.Void, summary.Verdict);
        Assert.Contains("dials the client port {port} of n0 directly", summary.VerdictReason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restarted_node_in_a_sandbox_omits_its_initial_arguments()
    {
        DockerEngine.Require();
        Installed.Program("redis-server");
        using var results = new ResultsDirectory();
        var description = Path.Combine(results.Root, "initial.json");
        File.WriteAllText(description, """
            { "promises": "nothing", "client": "resp", "nodes": 1,
              "start": { "program": "redis-server", "files": { "a.conf": "protected-mode no" },
                "arguments": "{data}/a.conf --port {port}", "initial_arguments": "--logfile {data}/first.log" } }
            """);

        await HarnessProcess.RunAsync(
            "run", "--cluster", "docker", "--system", description, "--records", "20", "--rate", "30", "--warmup", "0s",
            "--duration", "4s", "--max-lag", "10s", "--allow-outage", "--fault", "kill:n0@0s for 200ms", "--no-report",
            "--results", results.Root);

        var log = File.ReadLines(Path.Combine(results.Run.LogDirectory, "n0.log"));
        Assert.Single(log, line => line.Contains("Ready to accept", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_store_may_exit_with_any_code_when_its_disk_is_full()
    {
        DockerEngine.Require();
        Installed.Program("redis-server");
        using var results = new ResultsDirectory();
        var description = Path.Combine(results.Root, "always.json");
        File.WriteAllText(description, """
            { "promises": "nothing", "client": "resp", "nodes": 1,
              "start": { "program": "redis-server", "arguments": "--port {port} --dir {data} --protected-mode no" },
              "levels": { "fsync": "--appendonly yes --appendfsync always" } }
            """);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--cluster", "docker", "--system", description, "--workload", "a", "--records", "50", "--rate", "100",
            "--warmup", "0s", "--duration", "4s", "--max-lag", "10s", "--node-disk", "64MiB", "--allow-outage",
            "--fault", "disk-full:n0@1s for 2s", "--no-report", "--results", results.Root);

        Assert.True(exitCode == 0, output + error);
        Assert.Contains("had stopped with exit code 1", File.ReadAllText(results.Run.FaultsPath), StringComparison.Ordinal);
    }

    /// <summary>This machine could also reach the containers directly, but one with Docker Desktop cannot.</summary>
    [Theory]
    [InlineData("nats", "nats-server", "1")]
    [InlineData("redis", "redis-server", "1")]
    [InlineData("redis-cluster", "redis-server", "3")]
    public async Task A_store_with_several_ports_is_reached_only_through_published_ones(
        string system, string program, string nodes)
    {
        DockerEngine.Require();
        Installed.Program(program);
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            "run", "--cluster", "docker", "--node-access", "published", "--system", system, "--nodes", nodes,
            "--records", "50", "--rate", "100", "--warmup", "1s", "--duration", "2s", "--max-lag", "10s",
            "--no-report", "--results", results.Root);
        await harness.WaitForAsync("phase: warm-up");

        var direct = await Tool.MustAsync("ss", ["--tcp", "--numeric", "--processes", "dst", "172.28.0.0/14"]);

        Assert.True(await harness.WaitAsync() == 0, harness.Out + harness.Error);
        Assert.DoesNotContain($"pid={harness.Pid},", direct, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_can_write_a_data_directory_that_its_image_gives_to_another_user()
    {
        const string Image = "testbed-other-user:test";
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        await HarnessProcess.RunAsync(
            "cluster", "image", "--node-program", Installed.Program("redis-server"), "--tag", Image);
        var description = Path.Combine(results.Root, "root.json");
        File.WriteAllText(description, """
            { "promises": "nothing", "client": "resp", "nodes": 1, "levels": { "os": "--appendonly yes" },
              "start": { "program": "redis-server", "user": "0", "arguments": "--port {port} --dir {data} --protected-mode no" } }
            """);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--cluster", "docker", "--system", description, "--node-image", Image, "--records", "50",
            "--rate", "100", "--warmup", "0s", "--duration", "1s", "--max-lag", "10s", "--no-report",
            "--results", results.Root);
        await DockerEngine.LinesAsync("rmi", Image);

        Assert.True(exitCode == 0, output + error);
    }

    private static async Task<Summary> RunAsync(
        ResultsDirectory results, string system, string duration, params string[] faults)
    {
        DockerEngine.Require();
        Installed.Program("redis-server");
        await HarnessProcess.RunAsync(
        [
            "run", "--cluster", "docker", "--system", system, "--nodes", "3", "--workload", "a", "--records", "50",
            "--rate", "100", "--warmup", "0s", "--duration", duration, "--max-lag", "10s", "--no-report",
            "--results", results.Root, .. faults.SelectMany(fault => new[] { "--fault", fault }),
        ]);
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
        return results.Run.ReadSummary()!;
    }
}
