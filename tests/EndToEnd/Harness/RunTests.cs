using System.Xml.Linq;
using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The main job on real clusters: five processes, real sockets, real signals.</summary>
public sealed class RunTests
{
    [Theory, Quick]
    [InlineData("raft", "d", "fsync", 1)]
    [InlineData("ecc", "a", "memory", 2)]
    public Task Both_stores_survive_their_kills(string strategy, string workload, string durability, int kills) =>
        A_run_survives_a_killed_leader_or_two_nodes_and_ends_with_every_file_there(
            strategy, workload, durability, kills);

    /// <summary>
    /// Each strategy at each level, with updates, inserts and scans; ECC at level os where puts have a fixed
    /// width. The other workloads and runs without a fault are those of <see cref="AttachTests"/>.
    /// </summary>
    [Theory, ProcessLane]
    [InlineData("raft", "a", "memory", 1)]
    [InlineData("raft", "e", "os", 1)]
    [InlineData("ecc", "d", "fsync", 2)]
    public async Task A_run_survives_a_killed_leader_or_two_nodes_and_ends_with_every_file_there(
        string strategy, string workload, string durability, int kills)
    {
        using var results = new ResultsDirectory();
        string[] arguments =
        [
            "run", "--strategy", strategy, "--workload", workload, "--durability", durability,
            "--kill", $"{kills}", "--kill-role", strategy == "raft" ? "leader" : "any",
            "--kill-at", "1s", "--restart-at", "4s", "--records", "400", "--rate", "200", "--duration", "5s",
            "--warmup", "200ms", "--seed", "7", "--max-lag", "10s", "--results", results.Root,
        ];
        // Most of them as people install it, with nodes built with Native AOT; some as they build it.
        var (exitCode, output, error) = durability == "fsync"
            ? await HarnessProcess.RunAsync(arguments, HarnessProcess.DefaultNodes)
            : await HarnessProcess.RunInstalledAsync(arguments, HarnessProcess.DefaultNodes);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains("VALID", output, StringComparison.Ordinal);
        var run = results.Run;
        foreach (var file in new[]
        {
            run.ManifestPath, run.SummaryPath, run.SummaryTextPath, run.WindowsPath, run.LatencyPath,
            run.HistogramsPath,
            run.HistoryPath, run.FaultsPath, run.NodesPath, run.VerdictPath,
            Path.Combine(run.In("report"), "index.html"),
            Path.Combine(run.In("report"), "timeline.png"), Path.Combine(run.LogDirectory, "n0.log"),
        })
        {
            Assert.True(File.Exists(file), $"{file} is missing");
        }

        var summary = run.ReadSummary()!;
        Assert.Equal(VerdictKind.Valid, summary.Verdict);
        Assert.True(summary.Complete);
        Assert.Equal(workload == "e", summary.Check.Scans is { Reads: > 0 });
        Assert.Equal(0, summary.Check.LostWrites);
        Assert.Equal(kills, summary.Faults.Count(f => f.AppliedNs is not null && f.HealedNs is not null));
        Assert.All(summary.Faults,
            f => Assert.True(f.OkWhileDown > 0, $"nothing succeeded while {f.Node} was down"));
        Assert.All(summary.Nodes, n => Assert.True(n.CaughtUp, $"{n.Node} did not catch up"));
        Assert.Empty(results.Orphans());
    }

    [Fact, Concurrent]
    public async Task A_paused_node_is_survived_and_comes_back()
    {
        using var results = new ResultsDirectory();
        var junit = Path.Combine(results.Root, "junit.xml");
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--strategy", "raft", "--workload", "a", "--pause", "1", "--records", "400",
            "--rate", "200",
            "--duration", "5s", "--warmup", "200ms", "--max-lag", "10s", "--results", results.Root,
            "--limit", "downtime < 5s", "--limit", "write.p50 < 5s in fault", "--json", "--junit", junit);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(File.ReadAllText(results.Run.SummaryPath), output);
        Assert.Equal([true, true], results.Run.ReadSummary()!.Limits.Select(limit => limit.IsMet == true));
        Assert.Equal("3", (string?)XDocument.Load(junit).Root!.Attribute("tests"));
        var fault = Assert.Single(results.Run.ReadFaults());
        Assert.Equal("pause", fault.Kind);
        Assert.NotNull(fault.HealedNs);
    }

    [Fact, Concurrent]
    public async Task Puts_of_fixed_width_bear_the_node_that_the_code_has_to_spare()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--strategy", "ecc", "--code", "5,2", "--width", "fixed", "--workload", "e", "--kill", "1",
            "--durability", "os", "--records", "400", "--rate", "200", "--duration", "5s", "--warmup", "200ms",
            "--kill-at", "1s", "--restart-at", "4s", "--max-lag", "10s", "--results", results.Root);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains("ECC (5,2) of fixed width, tolerates 1", output, StringComparison.Ordinal);
        Assert.Equal("fixed", results.Run.ReadManifest().Options["width"]);
        var summary = results.Run.ReadSummary()!;
        Assert.Equal(0, summary.Check.LostWrites);
        Assert.True(Assert.Single(summary.Faults).OkWhileDown > 0);
        var counters = summary.ClientCounters;
        Assert.Equal((0, 0), (counters["width_steps"], counters["puts_of_width_1"]));
        Assert.True(counters["puts_of_width_2"] > 400);
    }

    /// <summary>Those of ECC; Raft's are in the next test.</summary>
    [Fact, Quick]
    public async Task Nodes_that_answer_wrongly_make_the_verdict_invalid()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--strategy", "ecc", "--workload", "a", "--records", "200", "--rate", "400",
            "--duration", "4s",
            "--warmup", "200ms", "--max-lag", "10s", "--test-lying-node", "all", "--results", results.Root);

        Assert.True(exitCode == 2, $"exit {exitCode}\n{output}\n{error}");
        Assert.Contains("INVALID", output, StringComparison.Ordinal);
        Assert.Equal("invalid", results.Run.ReadVerdict()!.Result);
    }

    [Fact, Concurrent]
    public async Task A_run_that_fails_fast_heals_and_ends_at_the_first_violation()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--strategy", "raft", "--workload", "a", "--records", "200", "--rate", "400",
            "--duration", "300s",
            "--warmup", "1s", "--fault", "pause:follower@0s for 200s", "--test-lying-node", "all",
            "--fail-fast",
            "--results", results.Root);

        Assert.True(exitCode == 2, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal("invalid", results.Run.ReadVerdict()!.Result);
        var summary = results.Run.ReadSummary()!;
        Assert.False(summary.Complete);
        Assert.Contains(summary.Notes, note => note.Contains("--fail-fast", StringComparison.Ordinal));
        Assert.All(results.Run.ReadFaults(),
            fault => Assert.True(fault.AppliedNs is null || fault.HealedNs is not null));
    }

    [Fact, Concurrent]
    public async Task A_kernel_that_no_CPU_has_is_one_line()
    {
        using var results = new ResultsDirectory();
        await using var harness = HarnessProcess.Start(
            ["run", "--strategy", "ecc", "--results", results.Root], ("TESTBED_SIMD", "abacus"));

        Assert.Equal(64, await harness.WaitAsync());
        Assert.StartsWith("TESTBED_SIMD: kernel 'abacus' is not available; this CPU supports ", harness.Error,
            StringComparison.Ordinal);
        Assert.Empty(RunDirectory.List(results.Root));
    }

    [Fact, Concurrent]
    public async Task More_kills_than_the_cluster_tolerates_are_refused_with_one_line()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "run", "--strategy", "ecc", "--workload", "b", "--kill", "3", "--results", results.Root);

        Assert.Equal(64, exitCode);
        Assert.Empty(output);
        var line = Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("--allow-outage", line, StringComparison.Ordinal);
        Assert.Empty(RunDirectory.List(results.Root));
    }

    [Fact]
    public async Task Several_sizes_of_values_are_compared_beside_what_the_design_predicts()
    {
        using var results = new ResultsDirectory();
        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "compare", "--strategies", "raft,ecc", "--value-size", "128,4KiB", "--records", "300",
            "--rate", "200",
            "--duration", "1s", "--warmup", "200ms", "--max-lag", "10s", "--no-report", "--results",
            results.Root);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.Equal(4, RunDirectory.List(results.Root).Count);
        Assert.Contains("predicted", output, StringComparison.Ordinal);
        var pages = Directory.GetFiles(results.Root, "index.html", SearchOption.AllDirectories);
        Assert.Equal(["", "128B", "4KiB"], pages.Select(page => Path.GetDirectoryName(page)!)
            .Select(
                directory => Path.GetFileName(directory) is var name
                    && name.StartsWith("compare-", StringComparison.Ordinal) ? "" : name)
            .Order(StringComparer.Ordinal));
        var csv = Directory.GetFiles(results.Root, "sweep.csv", SearchOption.AllDirectories).Single();
        var rows = File.ReadAllLines(csv).Select(line => line.Split(',')).ToList();
        foreach (var metric in new[] { "stored_payload", "stored_and_log", "sent_per_put", "sent_per_get" })
        {
            var measured = rows.Where(row => row[0] == metric).ToList();
            Assert.Equal(4, measured.Count);
            Assert.All(measured,
                row => Assert.True(Number(row[5]) > 0 && Number(row[6]) > 0, string.Join(',', row)));
        }

        // Five copies are five copies; an element may be larger than planned where a node was slow.
        Assert.All(rows.Where(row => row[0] == "stored_payload"), row => Assert.InRange(
            Number(row[5]) / Number(row[6]), 0.999, row[3] == "raft" ? 1.001 : 2));

        static double Number(string text) =>
            double.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
    }
}
