using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Faults that nobody wrote one by one, on real clusters.</summary>
public sealed class ChaosTests
{
    private static readonly string[] Defaults =
    [
        "--workload", "a", "--records", "300", "--rate", "200", "--max-lag", "10s", "--no-report",
    ];

    [Fact, Concurrent]
    public async Task A_run_under_drawn_faults_is_valid_and_its_plan_runs_in_the_simulator()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", "raft", "--durability", "os", "--chaos", "rough", "--seed", "7",
            "--duration", "12s", "--warmup", "1s", "--results", results.Root, .. Defaults,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var run = results.Run;
        Assert.Contains(run.ReadFaults(), fault => fault.AppliedNs is not null);
        Assert.All(run.ReadFaults(), fault => Assert.Equal(fault.AppliedNs is null, fault.HealedNs is null));
        Assert.Equal(0, run.ReadSummary()!.Check.LostWrites);

        (exitCode, output, error) = await HarnessProcess.RunAsync(
            "simulate", "--strategy", "raft", "--seeds", "1..3", "--plan", run.FullPath);
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
    }

    [Fact, ProcessLane]
    public async Task Faults_come_again_and_in_load_warm_up_and_drain()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", "ecc", "--durability", "os", "--fault", "pause:any@0s for 300ms in load",
            "--fault", "kill:any@100ms for 300ms in warm-up", "--fault", "kill:any@1s for 500ms every 2s",
            "--fault", "pause:any@0s for 300ms in drain", "--duration", "5s", "--warmup", "2s",
            "--results", results.Root, .. Defaults,
        ]);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        var faults = results.Run.ReadFaults();
        Assert.Equal(["pause", "kill", "kill", "kill", "pause"], faults.Select(fault => fault.Kind));
        Assert.All(faults, fault => Assert.NotNull(fault.HealedNs));
        var phases = results.Run.ReadSummary()!.Phases;
        Assert.True(faults[0].AppliedNs < phases.First(phase => phase.Name == PhaseNames.WarmUp).StartNs);
        Assert.True(faults[1].AppliedNs < phases.First(phase => phase.Name == PhaseNames.Steady).StartNs);
        Assert.True(faults[4].AppliedNs >= phases.First(phase => phase.Name == PhaseNames.Drain).StartNs);
    }

    [Fact, ProcessLane]
    public async Task A_run_that_needs_no_fault_to_be_wrong_is_found_to_need_none()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", "raft", "--test-lying-node", "all", "--fault", "pause:any@1s for 500ms",
            "--duration", "3s", "--warmup", "500ms", "--results", results.Root, .. Defaults,
        ]);
        Assert.True(exitCode == 2, $"exit {exitCode}\n{output}\n{error}");

        (exitCode, output, error) = await HarnessProcess.RunAsync(
            "shrink", results.Run.FullPath, "--tries", "1");
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith(
            "wrong answers: seen with 0 of 1 faults, in 1 of 1 runs\nagain: harness rerun ", output,
            StringComparison.Ordinal);
        var directory = Assert.Single(Directory.GetDirectories(results.Root, "shrink-*"));
        var kept = Assert.Single(RunDirectory.List(directory));
        Assert.Equal(kept.FullPath, RunDirectory.Open(Path.Combine(directory, RunDirectory.LatestName)).FullPath);
        Assert.Equal(VerdictKind.Invalid, kept.ReadSummary()!.Verdict);
    }
}
