using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Faults at events, settings and actions, on the small Raft store of the examples.</summary>
public sealed class EventFaultTests
{
    [Fact, ProcessLane]
    public async Task A_node_is_killed_exactly_before_a_rename_and_again_while_it_starts()
    {
        using var results = new ResultsDirectory();

        var (exitCode, output) = await RunAsync(
            results, "--setting", "snapshot-count=50", "--fault", "kill:same@0s on rename snapshot.tmp nth 2 for 100ms",
            "--fault", "kill:same@0s on node-start for 100ms");

        Assert.True(exitCode == 0, output);
        var run = RunDirectory.Open(Path.Combine(results.Root, "latest"));
        var log = File.ReadAllLines(run.In("logs", "n0.log")).ToList();
        var restart = log.FindLastIndex(line => line.Contains("recovered term", StringComparison.Ordinal));
        var begun = log.Take(restart).Where(line => line.Contains("taking a snapshot", StringComparison.Ordinal)).ToList();

        // The snapshot that it was about to rename is not the one that it recovers, but the one before.
        Assert.Contains($"snapshot at index {begun[^2].Split(' ')[^1]},", log[restart], StringComparison.Ordinal);
        Assert.Contains("the next fault hit before it was ready", File.ReadAllText(run.FaultsPath), StringComparison.Ordinal);
    }

    [Fact, Concurrent]
    public async Task An_action_makes_the_log_line_that_a_fault_waits_for_and_a_rerun_has_both()
    {
        using var results = new ResultsDirectory();

        var (exitCode, output) = await RunAsync(
            results, "--fault", "snapshot:n0@1s", "--fault", "pause:same@0s on log 'taking a snapshot' for 100ms");
        var again = await HarnessProcess.RunAsync("rerun", Path.Combine(results.Root, "latest"), "--results", results.Root);

        Assert.True(exitCode == 0, output);
        Assert.Contains("snapshot was requested on n0", output, StringComparison.Ordinal);
        Assert.True(again.ExitCode == 0, again.Out + again.Error);
        Assert.Contains("when n0 logged", again.Error, StringComparison.Ordinal);
    }

    [Fact, Concurrent]
    public async Task A_run_whose_event_never_came_is_void_and_says_so()
    {
        using var results = new ResultsDirectory();

        var (exitCode, output) = await RunAsync(results, "--fault", "kill:same@0s on removal nothing for 100ms");

        Assert.True(exitCode == 4, output);
        Assert.Contains("its event did not occur", output, StringComparison.Ordinal);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(ResultsDirectory results, params string[] options)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "file events need Linux");
        Installed.Program("python3");
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--system", Repository.Of("examples", "miniraft", "miniraft.json"), "--nodes", "1", "--workload", "set",
            "--rate", "200", "--warmup", "0s", "--duration", "3s", "--max-lag", "10s", "--allow-outage", "--no-report",
            "--results", results.Root, .. options,
        ]);
        return (exitCode, output + error);
    }
}
