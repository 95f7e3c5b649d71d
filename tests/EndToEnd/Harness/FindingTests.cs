using Testbed.Results;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Findings of docs/FINDINGS.md, through the script that its readers run.</summary>
public sealed class FindingTests : IDisposable
{
    private readonly ResultsDirectory _results = new();

    public void Dispose() => _results.Dispose();

    [Fact, ProcessLane]
    public async Task Etcd_serves_values_with_flipped_bits()
    {
        await ShowAsync("etcd-flipped-bits", "etcd");

        Assert.Contains(Runs("1-showed"), run => run is { Verdict: VerdictKind.Invalid, Check.CorruptReads: > 0 });
    }

    [Fact, ProcessLane]
    public async Task Nats_loses_acknowledged_writes_when_all_replicas_lose_power()
    {
        await ShowAsync("nats-power-off", "nats-server");

        Assert.Contains(Runs("1-showed"), run => run is { Verdict: VerdictKind.Found, LostWrites: > 0 });
    }

    [Fact, ProcessLane]
    public async Task Redis_loses_acknowledged_writes_at_a_power_failure_unless_it_always_syncs()
    {
        await ShowAsync("redis-everysec", "redis-server");

        Assert.Contains(Runs("1-showed"), run => run is { Verdict: VerdictKind.Found, LostWrites: > 0 });
        Assert.Equal(VerdictKind.Valid, Assert.Single(Runs("2-passed"))?.Verdict);
    }

    [Fact, Concurrent]
    public async Task A_finding_that_does_not_show_fails_the_script()
    {
        var alwaysValid = Path.Combine(_results.Root, "harness");
        File.WriteAllText(alwaysValid, """
            #!/bin/sh
            while [ "$1" != --results ]; do shift; done
            mkdir -p "$2/latest"
            echo '{ "verdict": "valid", "lost_writes_at_least": 0 }' >"$2/latest/summary.json"
            """);
        await Tool.MustAsync(Installed.Program("chmod"), ["+x", alwaysValid]);

        var (exitCode, output, error) = await RunAsync(alwaysValid, "redis-everysec", "redis-server");

        Assert.Equal((1, ""), (exitCode, error));
        Assert.Matches("UNEXPECTED +showed in 0 of 5", output);
        Assert.Contains("1 as expected, 1 unexpected, 0 skipped", output, StringComparison.Ordinal);
    }

    private async Task ShowAsync(string finding, string program)
    {
        var (exitCode, output, error) =
            await RunAsync(Path.Combine(HarnessProcess.DirectoryPath, "harness"), finding, program);

        Assert.True(exitCode == 0, output + error);
        Assert.Empty(_results.Orphans());
    }

    private Task<(int ExitCode, string Out, string Error)> RunAsync(string harness, string finding, string program)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the findings need the faults of Linux");
        Installed.Program(program);
        Installed.Program("jq");
        var environment = new Dictionary<string, string>(HarnessProcess.FastStart)
        {
            ["HARNESS"] = harness,
            ["FINDINGS_RESULTS"] = _results.Root,
            ["TESTBED_NO_REPORT"] = "true",
        };
        return Tool.RunAsync(Repository.Of("examples", "findings", "run.sh"), [finding], environment);
    }

    private IEnumerable<Summary?> Runs(string step) =>
        RunDirectory.List(Path.Combine(Assert.Single(Directory.GetDirectories(_results.Root)), step))
            .Select(run => run.ReadSummary());
}
