namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>A store that advertises the address it listens on, joins once, and writes only at its leader.</summary>
public sealed class OwnAddressTests
{
    [Theory, ProcessLane]
    [InlineData("restart:n2@300ms")]
    [InlineData("kill:same@300ms on sync * for 100ms if possible")]
    public async Task It_is_partitioned_whether_its_syncs_are_watched_or_not(string otherFault)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "connections are redirected by seccomp");
        Installed.Program("python3");
        using var results = new ResultsDirectory();

        var run = await HarnessProcess.RunInAsync(
            Path.Combine(AppContext.BaseDirectory, "Harness", "Stores"), "run", "--system", "joining_store.json",
            "--nodes", "3", "--workload", "a", "--records", "10", "--rate", "50", "--pin-clients", "--warmup", "0s",
            "--duration", "3s", "--max-lag", "10s", "--timeout", "10s", "--allow-outage", "--no-report",
            "--results", results.Root, "--fault", "partition-out:n1@200ms for 1500ms", "--fault", otherFault);

        Assert.True(run.ExitCode == 0, run.Out + run.Error);
        var summary = results.Run.ReadSummary()!;
        Assert.Empty(summary.Causes);
        Assert.Contains(summary.Notes, note => note.Contains("connect fail with EINTR", StringComparison.Ordinal));
        Assert.Equal(0, summary.Check.IndefiniteWrites);
        Assert.Contains("held back", results.Run.ReadFaults()[0].Evidence, StringComparison.Ordinal);
    }
}
