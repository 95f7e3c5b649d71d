using Testbed.Faults;
using Testbed.Harness.Clusters.Packets;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Docker;

/// <summary>The main job on clusters of containers.</summary>
[DockerLane]
public sealed class DockerRunTests
{
    private static readonly string[] Common =
    [
        "run", "--cluster", "docker", "--records", "300", "--rate", "150", "--warmup", "200ms",
        "--max-lag", "10s",
    ];

    /// <summary>
    /// Starting and removing containers takes longer than a fault, so each run sees several; two nodes end at
    /// once, which is as many as may be away. Under cgroup v1, a small node can survive its memory limit for 10 s,
    /// so ECC's nodes grow by inserts.
    /// </summary>
    [Theory]
    [InlineData(
        "raft", "--workload b --duration 20s", "kill:n0@1s for 3s", "kill:n1@1s for 3s", "pause:n2@7s for 1s",
        "oom:n3@9s for 1s")]
    [InlineData(
        "ecc", "--workload a --duration 22s -p insertproportion=0.5 --value-size 16KiB",
        "throttle:n0@1s for 2s to 0.01", "kill:n1@5s for 2s",
        "restart:n2@5s", "pause:n3@9s for 1s", "oom:n4@11s for 1s")]
    public async Task A_run_in_containers_is_valid_through_faults_with_the_resources_of_every_node(
        string strategy, string options, params string[] faults)
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        var summary = await RunFaultsAsync(results, strategy, options, faults);

        var kills = summary.Faults.Where(f => f.Kind == "kill").ToList();
        Assert.NotEmpty(kills);
        Assert.All(
            kills, f => Assert.True(f.OkWhileDown > 0, $"nothing succeeded while {f.Node} was down"));
        Assert.All(summary.Nodes,
            n => Assert.True(n.CaughtUp && n.CpuSeconds > 0 && n.MaxRssBytes > 0, $"{n.Node}: {n}"));
        foreach (var node in results.Run.ReadNodes().GroupBy(r => r.Node))
        {
            Assert.Contains(node, r => r is
            {
                CpuSeconds: > 0, WorkingSetBytes: > 0, CacheBytes: not null, InterfaceRxBytes: > 0,
                InterfaceTxBytes: > 0,
                NetworkTxBytes: > 0, DiskWriteBytes: not null,
            });
            Assert.True(File.Exists(Path.Combine(results.Run.LogDirectory, node.Key + ".log")));
        }

        var events = await File.ReadAllTextAsync(
            Path.Combine(results.Run.LogDirectory, "engine-events.log"), TestContext.Current.CancellationToken);
        Assert.All(
            kills, f => Assert.Contains($"{f.Node} die exitCode=137", events, StringComparison.Ordinal));
    }

    /// <summary>
    /// A full disk matters only where something is written to it, also after filling it took some seconds.
    /// </summary>
    [Theory]
    [InlineData(
        "raft", "--workload a --duration 18s --durability os", "isolate:leader@1s for 2s",
        "slow-link:follower@4s for 2s delay 30ms", "disk-full:any@7s for 4s")]
    [InlineData(
        "raft", "--workload a --duration 5s --nodes 3 --durability os --node-disk 64MiB", "replace:n1@1s")]
    [InlineData("ecc", "--workload a --duration 6s", "lossy-link:any@1s for 3s loss 10%")]
    public async Task Faults_of_links_and_disks_are_applied_to_containers_with_evidence_and_undone(
        string strategy, string options, params string[] faults)
    {
        DockerEngine.Require();
        var lack = faults[0].StartsWith("lossy", StringComparison.Ordinal)
            ? TrafficControl.Missing(ClusterKind.Docker) : null;
        Assert.SkipWhen(lack is not null, lack ?? "");
        using var results = new ResultsDirectory();
        await RunFaultsAsync(results, strategy, options, faults);
    }

    [Fact]
    public async Task Limits_published_ports_TLS_and_a_kernel_that_is_forced_are_honoured_through_faults()
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        string[] faults = ["partition-in:any@1s for 2s", "kill:1@5s for 1s"];
        await using var harness = HarnessProcess.Start(
            [
                .. Common, "--strategy", "ecc", "--node-cpus", "0.75", "--node-memory", "300MiB",
                "--node-disk", "64MiB", "--node-access", "published", "--tls", "--workload", "a", "--duration", "7s",
                "--fault", faults[0], "--fault", faults[1], "--results", results.Root,
            ],
            ("TESTBED_SIMD", "portable"));
        await harness.WaitForAsync("phase: warm-up");
        var containers = await DockerEngine.LinesAsync(
            "ps", "--quiet", "--filter", $"label=io.testbed.run={results.Run.RunId}",
            "--filter", "label=io.testbed.node=n0");
        var limits = await DockerEngine.LinesAsync("inspect", "--format",
            "{{.HostConfig.CpuQuota}} {{.HostConfig.Memory}} {{.Config.User}} {{(index (index "
                + ".NetworkSettings.Ports \"7000/tcp\") 0).HostIp}}",
            Assert.Single(containers));

        Assert.Equal("75000 314572800 65532:65532 127.0.0.1", Assert.Single(limits));
        Assert.True(await harness.WaitAsync() == 0, $"{harness.Out}\n{harness.Error}");
        // Nodes with another one would be named beside it.
        Assert.Equal("portable", results.Run.ReadManifest().CodecKernel);
        AssertFaultsShown(results, faults);
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task Processes_and_containers_get_the_same_operations_and_give_the_same_columns()
    {
        DockerEngine.Require();
        using var processes = new ResultsDirectory();
        using var containers = new ResultsDirectory();
        string[] arguments =
        [
            "--strategy", "raft", "--workload", "a", "--duration", "3s", "--kill", "1", "--seed", "11",
            "--arrival", "constant",
            "--timeout", "10s",
        ];
        await RunAsync(containers, arguments);
        string[] process = [.. Common.Where(w => w is not ("--cluster" or "docker")), .. arguments,
            "--results", processes.Root];
        var (exitCode, output, error) = await HarnessProcess.RunAsync(process);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(await OperationsAsync(processes.Run), await OperationsAsync(containers.Run));
        Assert.Equal(
            processes.Run.ReadFaults().Select(f => (f.Kind, f.Node)),
            containers.Run.ReadFaults().Select(f => (f.Kind, f.Node)));
        foreach (var file in new[] { "nodes.csv", "faults.csv", "windows.csv", "latency.csv" })
        {
            Assert.Equal(await HeaderAsync(processes.Run, file), await HeaderAsync(containers.Run, file));
        }

        Assert.Equal(Files(processes.Run.In("report")), Files(containers.Run.In("report")));
    }

    [Theory]
    [InlineData("phase: start")]
    [InlineData("phase: fault")]
    public async Task Ctrl_C_leaves_nothing_in_the_engine(string phase)
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        await using var harness = Start(results, "--strategy", "ecc", "--pause", "1", "--duration", "5s");
        await harness.WaitForAsync(phase);

        await harness.SignalAsync("INT");

        Assert.Equal(130, await harness.WaitAsync());
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task Nodes_without_enough_memory_make_the_run_void_and_leave_nothing()
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        // The smallest memory a node may be given. Where .NET comes up in it, the values are too much.
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [
                "run", "--cluster", "docker", "--strategy", "raft", "--workload", "a", "--max-lag", "10s",
                "--node-memory", "32MiB", "--node-disk", "16MiB", "--value-size", "128KiB",
                "--nodes", "3", "--records", "20", "--rate", "300", "--warmup", "0s", "--duration", "2s",
                "--results", results.Root,
            ],
            HarnessProcess.DefaultNodes);
        Assert.True(exitCode == 4, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains("VOID", output, StringComparison.Ordinal);
        Assert.Contains("OOM", output, StringComparison.Ordinal);
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task What_a_killed_harness_left_is_found_by_label_and_removed()
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        // What others left on this machine would be counted too.
        await HarnessProcess.RunAsync("cluster", "prune");
        await using var harness = Start(
            results, "--strategy", "raft", "--pause", "1", "--pause-at", "500ms", "--duration", "60s",
            "--node-disk", "64MiB");
        await harness.WaitForAsync("phase: fault");
        await harness.SignalAsync("KILL");
        await harness.WaitAsync();
        var runId = results.Run.RunId;
        Assert.NotEmpty(await DockerEngine.LeftOfAsync(runId));

        var (exitCode, output, error) = await HarnessProcess.RunAsync("cluster", "prune");

        Assert.True(exitCode == 0, error);
        Assert.Contains("6 containers, 1 networks, 5 volumes", output, StringComparison.Ordinal);
        Assert.Empty(await DockerEngine.LeftOfAsync(runId));
    }

    private static HarnessProcess Start(ResultsDirectory results, params string[] arguments) =>
        HarnessProcess.Start([.. Common, .. arguments, "--results", results.Root]);

    private static async Task RunAsync(ResultsDirectory results, params string[] arguments)
    {
        await using var harness = Start(results, arguments);
        var exitCode = await harness.WaitAsync();
        Assert.True(exitCode == 0, $"exit {exitCode}\n{harness.Out}\n{harness.Error}");
        Assert.Empty(await DockerEngine.LeftOfAsync(results.Run.RunId));
    }

    private static async Task<Summary> RunFaultsAsync(
        ResultsDirectory results, string strategy, string options, string[] faults)
    {
        await RunAsync(results,
        [
            "--strategy", strategy, .. options.Split(' '),
            .. faults.SelectMany(fault => new[] { "--fault", fault }),
        ]);
        return AssertFaultsShown(results, faults);
    }

    /// <summary>Asserts that the run is valid, and that each fault shows what it did and that it is undone.</summary>
    private static Summary AssertFaultsShown(ResultsDirectory results, string[] faults)
    {
        var rows = results.Run.ReadFaults();
        Assert.Equal(faults.Select(fault => fault.Split(':')[0]), rows.Select(row => row.Kind));
        Assert.All(rows, row =>
        {
            var (applied, undone) = EvidenceOf(row.Kind);
            Assert.Contains(applied, row.Evidence, StringComparison.Ordinal);
            Assert.Contains(undone, row.HealEvidence, StringComparison.Ordinal);
        });
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(VerdictKind.Valid, summary.Verdict);
        Assert.Equal(0, summary.Check.LostWrites);
        return summary;
    }

    private static (string Applied, string Undone) EvidenceOf(string kind) => kind switch
    {
        "kill" => ("exit code 137", "serving after"),
        "restart" => ("exit code 0", "serving after"),
        "replace" => ("data removed", "serving after"),
        "pause" => ("paused (freezer)", "running"),
        "oom" => ("killed for memory (OOM)", "memory limit restored, serving after"),
        "throttle" => ("limited to 0.01 CPUs, throttled after", "limit lifted; throttled in"),
        "disk-full" => (
            "no space left on device", "volume freed; the node had stopped with exit code 74, serving after"),
        "slow-link" => ("requested: delay 30ms", "the delay was"),
        "lossy-link" => ("were lost", "netem removed"),
        _ => ("held back", "bytes flow"),
    };

    private static async Task<IReadOnlyList<string>> OperationsAsync(RunDirectory run)
    {
        using var text = new StreamReader(new System.IO.Compression.GZipStream(
            File.OpenRead(run.HistoryPath), System.IO.Compression.CompressionMode.Decompress));
        var all = await text.ReadToEndAsync(TestContext.Current.CancellationToken);
        // Which of the clients gets an operation depends on who is free; what is asked for does not.
        return [.. all.Split('\n').Where(l => l.Contains("\"invoke\"", StringComparison.Ordinal))
            .Select(
                l => l[l.IndexOf("\"f\"", StringComparison.Ordinal)..l.IndexOf(
                    ",\"time\"", StringComparison.Ordinal)])
            .Order(StringComparer.Ordinal)];
    }

    private static async Task<string> HeaderAsync(RunDirectory run, string file) =>
        (await File.ReadAllLinesAsync(
            Path.Combine(run.FullPath, file), TestContext.Current.CancellationToken))[0];

    private static IEnumerable<string?> Files(string directory) =>
        Directory.EnumerateFiles(directory).Select(Path.GetFileName).Order(StringComparer.Ordinal);
}
