using Testbed.Client;
using Testbed.Harness.Options;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.EndToEnd.Nodes;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Runs against clusters that are up already and outlive them.</summary>
public sealed class AttachTests : IDisposable
{
    private const int Nodes = 5;

    private readonly ScratchDirectory _directory = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    /// <summary>
    /// With a workload twice, and with scans, which meet keys of others. The rest is shared out, also with
    /// <see cref="RunTests"/>: what a workload asks for is the same for both.
    /// </summary>
    [Theory, ProcessLane]
    [InlineData("raft", "a", "a", "e", "b", "c")]
    [InlineData("ecc", "a", "a", "e", "f")]
    public async Task Run_after_run_against_the_same_cluster_is_valid(
        string strategy, params string[] workloads)
    {
        await using var cluster = await RunningCluster.StartAsync(strategy, _directory);
        await using (var client = NodeTests.Connect(strategy, cluster.Addresses))
        {
            // Foreign keys all around the run's own: none of them is a record of a workload.
            foreach (var key in new[] { "", "8", "f", "user", "zzz" })
            {
                var name = System.Text.Encoding.ASCII.GetBytes(key + "mine");
                Assert.Equal(Outcome.Ok,
                    (await client.PutAsync(name, new byte[40], TimeSpan.FromSeconds(10))).Outcome);
            }
        }

        using var results = new ResultsDirectory();
        foreach (var workload in workloads)
        {
            var (exitCode, output, error) =
                await cluster.RunAsync(results, "--workload", workload, "--seed", "7", "--clean-up", "false");
            Assert.True(exitCode == 0, $"{workload}: exit {exitCode}\n{output}\n{error}");
        }

        var runs = RunDirectory.List(results.Root)
            .OrderBy(r => r.ReadManifest()!.StartedUtc, StringComparer.Ordinal).ToList();
        Assert.Equal(workloads.Length, runs.Count);
        var manifests = runs.Select(r => r.ReadManifest()!).ToList();
        Assert.Equal(workloads.Length, manifests.Select(m => m.Options["key_prefix"]).Distinct().Count());
        Assert.All(
            manifests,
            m => Assert.Equal(
                ("attach", strategy, Nodes, "fsync"), (m.Cluster, m.Strategy, m.Nodes, m.Durability)));
        Assert.All(
            manifests,
            m => Assert.Equal(NodeBuild.Kind(HarnessProcess.NodeProgram), m.NodeBuild));

        // The second run finds the records of the first, and counts only what it stored itself. An element is
        // larger than planned for a while where a node was slow.
        Assert.All(runs.Take(2).Select(r => r.ReadSummary()!.Bytes), b => Assert.InRange(
            b.StoredPerLogical!.Value, b.TheoryStoredPerLogical!.Value * 0.95,
            b.TheoryStoredPerLogical!.Value * (strategy == "ecc" ? 2 : 1.2)));
        var samples = runs[1].ReadNodes().Where(n => n.State != "unknown").ToList();
        Assert.Equal(Nodes, samples.Select(n => n.Node).Distinct().Count());
        Assert.All(samples,
            n => Assert.True(n.State == "up" && n.CpuSeconds > 0 && n.RssBytes > 0 && n.WorkingSetBytes > 0));
        await cluster.ServesAsync();
    }

    [Fact, Concurrent]
    public async Task What_does_not_fit_is_one_clear_line()
    {
        await using var cluster = await RunningCluster.StartAsync("raft", _directory);
        using var results = new ResultsDirectory();
        await RefusedAsync(
            64, "--system ecc: the cluster says raft; leave the option out", "--strategy", "ecc");
        await RefusedAsync(
            64, "--durability os: the cluster says fsync; leave the option out", "--durability", "os");
        await RefusedAsync(
            64, "--kill 1: faults cannot be injected into an attached cluster; leave faults out",
            "--kill", "1");
        await RefusedAsync(
            64,
            "--fault \"pause:n1@1s for 1s\": faults cannot be injected into an attached "
                + "cluster; leave faults out",
            "--fault", "pause:n1@1s for 1s");
        await cluster.Processes[3].KillAsync();
        await RefusedAsync(
            4, $"no testbed node answers at {cluster.Addresses[3]} within 5 s; is the cluster up?",
            "--workload", "c");
        Assert.Empty(RunDirectory.List(results.Root));

        async Task RefusedAsync(int expected, string line, params string[] words)
        {
            var (exitCode, output, error) = await cluster.RunAsync(results, words);
            Assert.Equal((expected, "", line), (exitCode, output, error.TrimEnd('\n')));
        }
    }

    [Fact, Concurrent]
    public async Task Runs_with_generators_and_scans_share_a_data_set_whose_removal_leaves_nothing()
    {
        await using var cluster = await RunningCluster.StartAsync("raft", _directory);
        string[] load = ["load", "--cluster", "attach", "--nodes", string.Join(',', cluster.Addresses), "--data-set", "d"];
        using var results = new ResultsDirectory();

        await SucceedsAsync(HarnessProcess.RunAsync([.. load, "--records", "200"]));
        await Task.WhenAll(
            SucceedsAsync(cluster.RunAsync(results, "--data-set", "d", "--workload", "a", "--generators", "2")),
            SucceedsAsync(cluster.RunAsync(results, "--data-set", "d", "--workload", "e", "-p", "updateproportion=1")));
        await SucceedsAsync(HarnessProcess.RunAsync([.. load, "--remove"]));

        await using var client = NodeTests.Connect("raft", cluster.Addresses);
        var left = await client.ScanAsync(default, 10, TimeSpan.FromSeconds(20));
        Assert.Equal(Outcome.Ok, left.Outcome);
        Assert.Empty(left.Entries!);

        static async Task SucceedsAsync(Task<(int ExitCode, string Out, string Error)> command)
        {
            var (exitCode, output, error) = await command;
            Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        }
    }

    /// <summary>Five node processes that no harness started.</summary>
    private sealed class RunningCluster(string[] addresses, StartedNode[] processes) : IAsyncDisposable
    {
        public string[] Addresses => addresses;

        public StartedNode[] Processes => processes;

        public static async Task<RunningCluster> StartAsync(string strategy, ScratchDirectory directory)
        {
            var addresses = StartedNode.FreeAddresses(Nodes);
            return new RunningCluster(addresses, await Task.WhenAll(Enumerable.Range(0, Nodes).Select(id =>
                StartedNode.StartAsync(strategy, addresses, id, directory.Of(id), "--durability", "fsync"))));
        }

        public Task<(int ExitCode, string Out, string Error)> RunAsync(
            ResultsDirectory results, params string[] words) =>
            HarnessProcess.RunAsync(
            [
                "run", "--cluster", "attach", "--nodes", string.Join(',', addresses), "--records", "200",
                "--rate", "100",
                "--duration", "1s", "--warmup", "200ms", "--timeout", "5s", "--max-lag", "10s",
                "--no-report", "--quiet",
                "--results", results.Root, .. words,
            ]);

        public async Task ServesAsync()
        {
            foreach (var address in addresses)
            {
                await StartedNode.ServingStatusAsync(address);
            }
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var process in processes)
            {
                await process.DisposeAsync();
            }
        }
    }
}
