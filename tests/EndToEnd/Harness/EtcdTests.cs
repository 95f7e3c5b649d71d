using Testbed.Harness.Stores.External;
using Testbed.Tests.EndToEnd.Clients;
using Testbed.Tests.EndToEnd.Docker;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>A store that is not ours, under the same load, faults and checks.</summary>
public sealed class EtcdTests
{
    private static readonly string[] Load =
    [
        "--system", "etcd", "--workload", "a", "--records", "300", "--rate", "200", "--warmup", "200ms",
        "--max-lag", "10s",
    ];

    private static readonly string[] Defaults = [.. Load, "--durability", "os"];

    [Fact, DockerLane]
    public async Task In_containers_it_runs_from_an_image_that_is_made_of_the_installed_program()
    {
        RequireEtcd();
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", .. Defaults, "--cluster", "docker", "--nodes", "3", "--duration", "6s", "--no-report",
            "--fault", "kill:leader@1s for 3s", "--results", results.Root,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith("VALID", output, StringComparison.Ordinal);
        Assert.Contains("exit code 137", results.Run.ReadFaults()[0].Evidence, StringComparison.Ordinal);
        Assert.All(results.Run.ReadSummary()!.Nodes, node => Assert.True(
            node is { CaughtUp: true, CpuSeconds: > 0, MaxRssBytes: > 0 }, node.ToString()));
    }

    [Fact, DockerLane]
    public async Task In_a_container_it_keeps_at_a_power_off_only_what_it_synced()
    {
        RequireEtcd();
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        var (_, output, error) = await HarnessProcess.RunAsync(
        [
            "run", .. Load, "--cluster", "docker", "--nodes", "1", "--duration", "2s", "--no-report",
            "--durability", "fsync", "--timeout", "5s",
            "--allow-outage", "--fault", "power-off:n0@1s losing 900ms", "--results", results.Root,
        ]);

        Assert.True(results.Run.ReadSummary() is { ExitCode: 0, Syncs.Count: > 0 }, output + error);
        Assert.Matches(@"\.wal: \d+ k?B written, sync still in progress", results.Run.ReadFaults()[0].Evidence);
        Assert.False(Directory.Exists(results.Run.In("data")));
    }

    [Theory, Concurrent]
    [InlineData("\"--name\"", "\"--nmae\"", "n0 did not start: exit code ")]
    [InlineData("\"program\": \"etcd\"", "\"program\": \"ectd\"", "the cluster did not start: there is no program 'ectd' on the PATH")]
    public async Task A_store_that_does_not_start_is_one_line_with_its_own_last_words(
        string right, string wrong, string line)
    {
        RequireEtcd();
        using var results = new ResultsDirectory();
        var path = Path.Combine(results.Root, "mine.json");
        var text = ExternalSystems.TextOf("etcd")!;
        await File.WriteAllTextAsync(
            path, text.Replace(right, wrong, StringComparison.Ordinal),
            TestContext.Current.CancellationToken);
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--system", path, "--nodes", "1", "--no-report", "--results", results.Root);

        Assert.Equal(4, exitCode);
        Assert.Contains(line, (output + error).ReplaceLineEndings(" ").Replace("  ", " ", StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.Empty(results.Orphans());
    }

    private static void RequireEtcd()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "what servers use is read from /proc");
        RealStore.Require("etcd", "etcd-server");
    }
}
