using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>A power failure blames a store only for its own faults. The store is tests/power/habits.py.</summary>
public sealed class PowerBlameTests : IDisposable
{
    private const string PowerOff = "power-off:n0@500ms for 100ms";

    private readonly ResultsDirectory _results = new();

    public void Dispose() => _results.Dispose();

    [Fact, ProcessLane]
    public async Task What_a_setup_step_a_sidecar_and_an_action_have_synced_is_kept()
    {
        var summary = await RunAsync("tools", "append:n0@0s", "power-off:n0@0s on start-of append after 100ms for 100ms");
        Assert.True(summary.Verdict == VerdictKind.Valid, summary.VerdictReason);
    }

    [Theory, ProcessLane]
    [InlineData("interrupted", "EINTR")]
    [InlineData("needs-ring", "blocked io_uring")]
    public async Task An_exit_after_an_error_of_the_filter_is_no_crash(string habit, string error)
    {
        var summary = await RunAsync(habit, PowerOff);

        Assert.True(summary.Verdict == VerdictKind.Void, summary.VerdictReason);
        Assert.Contains(summary.Causes, cause => cause.Kind == CauseKind.HarnessInterfered);
        Assert.Contains(error, summary.VerdictReason, StringComparison.Ordinal);
    }

    [Theory, Concurrent]
    [InlineData("crashes", false)]
    [InlineData("unsynced-removal", true)]
    public async Task A_failed_recovery_is_invalid_and_says_whether_names_were_reordered(string habit, bool isReordered)
    {
        var summary = await RunAsync(habit, PowerOff);

        Assert.True(summary.Verdict == VerdictKind.Invalid, summary.VerdictReason);
        Assert.Equal(isReordered, summary.VerdictReason.Contains("POSIX allows", StringComparison.Ordinal));
    }

    private async Task<Summary> RunAsync(string habit, params string[] faults)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "syncs are watched by seccomp");
        Installed.Program("python3");
        await using var harness = HarnessProcess.Start(
        [
            "run", "--system", Repository.Of("tests", "power", "habits.json"), "--workload", "a", "--records", "10",
            "--rate", "50", "--warmup", "0s", "--duration", "3s", "--max-lag", "10s", "--allow-outage", "--no-report",
            "--results", _results.Root, .. faults.SelectMany(fault => new[] { "--fault", fault }),
        ], ("HABIT", habit));
        _ = await harness.WaitAsync();
        return _results.Run.ReadSummary()!;
    }
}
