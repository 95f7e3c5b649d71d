using Testbed.Harness.Clusters.Processes;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Docker;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Compose;

/// <summary>The guide's etcd of examples/compose, under names and ports that nobody else has.</summary>
[DockerLane]
public sealed class FaultCommandTests
{
    [Fact]
    public async Task A_compose_cluster_gets_faults_by_commands_and_is_whole_again_after_Ctrl_C()
    {
        Installed.Program("docker-compose");
        DockerEngine.Require();
        var (_, image, _) = await HarnessProcess.RunAsync("cluster", "image", "--node-program", Installed.Program("etcd"));
        using var directory = new ResultsDirectory();
        using var results = new ResultsDirectory();
        var (name, ports) = ("testbed-e2e-" + Guid.NewGuid().ToString("N")[..8], Ports.Choose(3));
        Directory.CreateDirectory(directory.Root);
        foreach (var file in Directory.GetFiles(Repository.Of("examples", "compose")))
        {
            File.WriteAllText(Path.Combine(directory.Root, Path.GetFileName(file)), ports.Index().Aggregate(
                File.ReadAllText(file).Replace("mystore", name, StringComparison.Ordinal),
                (text, port) => text.Replace($":2379{port.Index}", $":{port.Item}", StringComparison.Ordinal)));
        }

        try
        {
            await ComposeAsync("up", "-d");
            await using var harness = HarnessProcess.Start(
                "run", "--system", Path.Combine(directory.Root, "etcd.json"), "--cluster", "attach", "--nodes",
                string.Join(',', ports.Select(Ports.Loopback)), "--workload", "a", "--records", "50", "--rate", "50",
                "--warmup", "0s", "--duration", "120s", "--max-lag", "10s", "--no-report", "--results", results.Root,
                "--fault", "kill:n0@0s for 1s", "--fault", "slow-cpu:n1@0s for 1s", "--fault", "partition:n2@3s");
            await harness.WaitForAsync($"partition {Ports.Loopback(ports[2])}: no longer ready");
            await harness.SignalAsync("INT");

            Assert.Equal(130, await harness.WaitAsync());
            Assert.Equal(VerdictKind.Unchecked, results.Run.ReadSummary()!.Verdict);
            var rows = results.Run.ReadFaults();
            Assert.Equal(["kill", "slow-cpu", "partition"], rows.Select(row => row.Kind));
            Assert.All(rows, row => Assert.True(row is { ObservedNs: not null, HealedNs: not null }, $"{row}"));
            Assert.Equal(3, (await DockerEngine.LinesAsync("ps", "--quiet", "--filter", $"network={name}-peers")).Count);
        }
        finally
        {
            await ComposeAsync("down", "--timeout", "0");
        }

        Task ComposeAsync(params string[] words) => Tool.MustAsync(
            "docker-compose", ["--project-name", name, "--file", "compose.yml", .. words],
            new Dictionary<string, string> { ["ETCD_IMAGE"] = image.Split(' ')[0] }, directory.Root);
    }
}
