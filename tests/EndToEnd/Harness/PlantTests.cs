namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>
/// Real runs with a bug planted in real nodes and the real client: they must end invalid, and without the bug
/// valid. What the simulator finds and a run of seconds does not is in tests/Simulation.
/// </summary>
public sealed class PlantTests
{
    private const int MaxAttempts = 4;

    private const string Calm = "--duration 4s --records 20 --rate 300";

    /// <summary>So many keys that not all are written again before anybody reads what was lost.</summary>
    private const string Spread = "--duration 4s --records 300 --rate 300";

    private const string Synced = Spread + " --durability fsync --allow-outage";

    /// <summary>Reads that overlap writes of their key all the time, however fast the machine is.</summary>
    private const string Crowd = "--records 2 --rate max --clients 64";

    private const string Crowded = "--duration 4s " + Crowd;

    private static readonly string[] Defaults =
    [
        "--workload", "a", "--warmup", "1s", "--max-lag", "10s", "--no-report", "--fail-fast",
    ];

    [Theory]
    [InlineData("raft", "FollowerRead", Crowded, "")]
    [InlineData("raft", "AckBeforeQuorum", Spread, "partition:leader@1s for 3s")]
    [InlineData("ecc", "PutSkipsFinalise", Calm, "")]
    [InlineData("ecc", "MixedElementDecode", Crowded, "")]
    [InlineData("raft", "AckBeforeDurable", Synced, "power-off:all@1s for 500ms losing 1s")]
    [InlineData("ecc", "AckBeforeDurable", Synced, "power-off:all@1s for 500ms losing 1s")]
    public async Task A_run_with_a_planted_bug_is_invalid_and_shows_a_small_counterexample(
        string strategy, string bug, string load, string fault)
    {
        var attempt = 1;
        while (!await EndsInvalidAsync(strategy, bug, load, fault))
        {
            Assert.InRange(++attempt, 2, MaxAttempts);
        }
    }

    /// <summary>
    /// Returns false if a node stopped at an invariant, but the history does not show the bug. That run is void, or
    /// invalid because of the crash, and has no counterexample.
    /// </summary>
    private static async Task<bool> EndsInvalidAsync(string strategy, string bug, string load, string fault)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output) = await RunAsync(results, strategy, load, fault, "--plant", bug);
        var showsBug = exitCode == 2
            && (results.Run.ReadVerdict()!.Result == "invalid" || results.Run.ReadSummary()!.Check.CorruptReads > 0);
        if (!showsBug && output.Contains("invariant ", StringComparison.Ordinal))
        {
            return false;
        }

        Assert.True(showsBug, $"exit {exitCode}\n{output}");
        Assert.Contains("INVALID", output, StringComparison.Ordinal);
        Assert.Equal(bug, results.Run.ReadManifest()!.Options["plant"]);
        Assert.All(results.Run.ReadVerdict()!.Violations, v => Assert.InRange(v.Operations.Count, 1, 6));
        return true;
    }

    /// <summary>Under the other loads nearly every test ends valid.</summary>
    [Theory]
    [InlineData("raft")]
    [InlineData("ecc")]
    public async Task Reads_that_overlap_writes_all_the_time_are_valid_without_a_bug(string strategy)
    {
        using var results = new ResultsDirectory();
        var (exitCode, output) = await RunAsync(results, strategy, "--duration 2s " + Crowd, fault: "");
        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}");
        Assert.Equal("valid", results.Run.ReadVerdict()!.Result);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(
        ResultsDirectory results, string strategy, string load, string fault, params string[] more)
    {
        string[] faults = fault.Length == 0 ? [] : ["--fault", fault];
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
        [
            "run", "--strategy", strategy, "--results", results.Root, .. Defaults, .. load.Split(' '),
            .. faults, .. more,
        ]);
        return (exitCode, output + error);
    }
}
