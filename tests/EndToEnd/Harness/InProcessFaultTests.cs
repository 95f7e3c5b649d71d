using Testbed.Results;
using Testbed.Tests.EndToEnd.Docker;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>What goes wrong within nodes, done to real ones: disks, clocks, CPUs and power.</summary>
public sealed class InProcessFaultTests
{
    private static readonly string[] s_faults =
    [
        "slow-disk:n0@1s for 2s", "clock:n1@1s for 2s by -1h", "starve:n2@1s for 2s to 0.3",
        "disk-error:n3@1s for 1s", "power-off:all@6s for 500ms tearing 50%",
    ];

    [Theory, ProcessLane]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task Nothing_acknowledged_is_lost_and_each_fault_shows_what_it_did(string strategy)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", strategy, "--durability", "fsync", "--workload", "a", "--records", "300",
            "--rate", "200", "--warmup", "200ms", "--duration", "8s", "--max-lag", "10s", "--no-report",
            "--allow-outage", "--results", results.Root, .. s_faults.SelectMany(fault => new[] { "--fault", fault }),
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var rows = results.Run.ReadFaults();
        Assert.Equal(9, rows.Count);
        Assert.All(rows, row =>
        {
            Assert.Matches(EvidenceOf(row.Kind), row.Evidence);
            Assert.True(row.HealedNs is not null, $"{row.Kind} of {row.Node}: {row.HealEvidence}");
        });
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(VerdictKind.Valid, summary.Verdict);
        Assert.Equal(0, summary.Check.LostWrites);
        Assert.Empty(results.Orphans());
    }

    [Fact, DockerLane]
    public async Task In_containers_a_node_does_it_to_itself()
    {
        DockerEngine.Require();
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--cluster", "docker", "--nodes", "1", "--durability", "fsync", "--workload", "a", "--records", "100",
            "--rate", "200", "--warmup", "0s", "--duration", "3s", "--max-lag", "10s", "--no-report", "--allow-outage",
            "--strategy", "raft", "--fault", "slow-disk:n0@0s for 500ms", "--fault", "power-off:n0@2s for 1ms",
            "--results", results.Root);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(2, results.Run.ReadFaults().Count(row => row.HealedNs is not null));
        Assert.Null(results.Run.ReadSummary()!.Syncs);
    }

    [Theory, ProcessLane]
    [InlineData("lease", 2, VerdictKind.Invalid)]
    [InlineData("index", 0, VerdictKind.Valid)]
    public async Task A_leader_that_is_cut_off_while_its_clock_is_slow_gives_stale_reads_only_by_lease(
        string reads, int expected, VerdictKind verdict)
    {
        using var results = new ResultsDirectory();

        // An election can take longer than the lease lasts; so there are several chances.
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", "raft", "--reads", reads, "--workload", "a", "--records", "1", "--rate", "200",
            "--connections", "64", "--warmup", "200ms", "--duration", "13s", "--max-lag", "10s", "--no-report",
            "--fail-fast", "--results", results.Root,
            "--fault", "clock:leader@0s for 2500ms every 3s drift -50%",
            "--fault", "partition:leader@1s for 1500ms every 3s",
        ]);

        Assert.True(exitCode == expected, $"exit {exitCode}\n{output}\n{error}");
        var summary = results.Run.ReadSummary()!;
        Assert.Equal((verdict, reads == "lease"), (summary.Verdict, summary.Check.StaleReads > 0));
    }

    private static string EvidenceOf(string kind) => kind switch
    {
        "slow-disk" => @"^\d+ syncs per second are delayed; each takes \d+\.\d ms; before: .* ms; requested: delay 20ms$",
        "clock" => @"^-3(600|599)\.\d+ s ahead \(requested: -3600 s\), 0\.00 % faster \(requested: 0 %\)$",
        "starve" => @"^it ran \d+\.\d % of \d+\.\d s \(requested: 30 %\)$",
        "disk-error" => @"^exit code 74; syncs failed with EIO: \d+; its log ends with: ",
        _ => @"^\d+ B were never synced and are lost.*; syncs held: \d+; exit code 137",
    };
}
