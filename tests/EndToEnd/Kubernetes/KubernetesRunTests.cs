using Testbed.Results;
using Testbed.Tests.EndToEnd.Harness;

namespace Testbed.Tests.EndToEnd.Kubernetes;

/// <summary>The main job on a real Kubernetes, where one is named.</summary>
[OnKubernetes]
public sealed class KubernetesRunTests
{
    private static readonly string[] Common =
    [
        "run", "--cluster", "kubernetes", "--node-access", KubeCluster.Access, "--workload", "a",
        "--records", "300", "--rate", "150", "--warmup", "1s", "--max-lag", "10s",
    ];

    [Theory]
    [InlineData("raft", "kill:leader@1s for 3s", "after SIGKILL, Pod", " ms, Pod ")]
    [InlineData("ecc", "pause:any@1s for 2s", "process state T (stopped)", "process state")]
    [InlineData("ecc", "isolate:any@1s for 2s", "held back", "bytes flow")]
    public async Task A_fault_on_Kubernetes_is_applied_with_evidence_and_undone_and_nothing_is_left(
        string strategy, string fault, string evidence, string undone)
    {
        KubeCluster.Require();
        using var results = new ResultsDirectory();

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [.. Common, "--strategy", strategy, "--fault", fault, "--duration", "8s", "--results", results.Root],
            Kubeconfig);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.Equal((VerdictKind.Valid, 0), (summary.Verdict, summary.Check.LostWrites));
        var row = Assert.Single(results.Run.ReadFaults());
        Assert.Contains(evidence, row.Evidence, StringComparison.Ordinal);
        Assert.Contains(undone, row.HealEvidence, StringComparison.Ordinal);
        Assert.All(summary.Nodes, n => Assert.True(n.CaughtUp && n.CpuSeconds > 0 && n.MaxRssBytes > 0, $"{n}"));
        Assert.Empty(await KubeCluster.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task A_pause_in_a_Pod_reaches_every_process_of_the_nodes_container()
    {
        KubeCluster.Require();
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            [
                .. Common, "--nodes", "3", "--fault", "pause:n0@8s for 1s", "--duration", "10s",
                "--results", results.Root,
            ],
            Kubeconfig);
        await harness.WaitForAsync("phase: warm-up");
        var pod = await KubeCluster.LinesAsync(
            "get", "pods", "--output", "name", "--selector",
            $"io.testbed.run={results.Run.RunId},io.testbed.node=n0");

        // An orphan in a session of its own, which waits at a terminal where nobody types.
        await KubeCluster.LinesAsync(
            "exec", Assert.Single(pod), "--container", "node", "--", "/bin/sh", "-c",
            "setsid cat /dev/ptmx >/dev/null 2>&1 &");

        Assert.True(await harness.WaitAsync() == 0, $"{harness.Out}\n{harness.Error}");
        Assert.Equal("process state T, T (stopped)", Assert.Single(results.Run.ReadFaults()).Evidence);
    }

    [Fact]
    public async Task Load_comes_from_Pods_that_reach_the_nodes_within_the_cluster_and_nothing_is_left()
    {
        KubeCluster.Require();
        using var results = new ResultsDirectory();

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            [.. Common, "--nodes", "3", "--generators", "2", "--duration", "5s", "--results", results.Root],
            Kubeconfig);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains("the load came from 2 generators", output, StringComparison.Ordinal);
        Assert.Equal(VerdictKind.Valid, results.Run.ReadSummary()!.Verdict);
        Assert.Empty(await KubeCluster.LeftOfAsync(results.Run.RunId));
    }

    [Fact]
    public async Task What_a_killed_harness_left_on_Kubernetes_is_removed_by_prune()
    {
        KubeCluster.Require();
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            [.. Common, "--nodes", "3", "--duration", "60s", "--results", results.Root], Kubeconfig);
        await harness.WaitForAsync("phase: warm-up");
        await harness.SignalAsync("KILL");
        await harness.WaitAsync();
        var runId = results.Run.RunId;
        Assert.Equal(7, (await KubeCluster.LeftOfAsync(runId)).Count);

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            ["cluster", "prune", "--cluster", "kubernetes"], Kubeconfig);

        Assert.True(exitCode == 0, error);
        Assert.Contains("3 Pods, 4 Services, volumes and Secrets", output, StringComparison.Ordinal);
        Assert.Empty(await KubeCluster.LeftOfAsync(runId));
    }

    [Fact]
    public async Task An_image_that_the_machines_cannot_have_is_named_in_one_line_and_nothing_is_left()
    {
        KubeCluster.Require();
        using var results = new ResultsDirectory();

        // Machines refuse capitals in a name before they ask any registry.
        var (exitCode, output, _) = await HarnessProcess.RunAsync(
            [.. Common, "--harness-image", "Nothing:1", "--results", results.Root], Kubeconfig);

        Assert.Equal(4, exitCode);
        Assert.Contains("the image Nothing:1 cannot be pulled", output, StringComparison.Ordinal);
        Assert.Empty(await KubeCluster.LeftOfAsync(results.Run.RunId));
    }

    private static (string Name, string Value) Kubeconfig =>
        ("KUBECONFIG", Environment.GetEnvironmentVariable(KubeCluster.Variable)!);
}
