using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

[ProcessLane]
public sealed class ComparisonTests
{
    [Fact]
    public async Task The_comparison_of_the_README_kills_real_nodes_and_gives_each_workload_its_rows()
    {
        using var results = new ResultsDirectory();

        var (exitCode, output, error) = await HarnessProcess.RunAsync(
            "compare", "--systems", "raft,ecc", "--workload", "a,b", "--kill", "2", "--budget", "90s", "--soak", "0s",
            "--records", "2000", "--rate", "500", "--clients", "16", "--max-lag", "10s", "--results", results.Root);

        Assert.True(exitCode == 0, $"exit {exitCode}\n{output}\n{error}");
        Assert.StartsWith("ECC is better in ", output, StringComparison.Ordinal);
        Assert.All(
            ["stall, Raft's primary killed", "reads p50", "reads p99", "updates p50", "updates p99", "CPU per operation",
                "stored per data byte", "stored per data byte, nodes down", "goodput, rebuilding", "memory of all nodes", "memory for the data"],
            row => Assert.Matches($@"(?m)^{row} +a +\S.*\n +b +\S", output));

        // A slow machine spends the budget before these rounds.
        Assert.Matches("(?m)^peak throughput( on shared CPUs)? +[ab] +[1-9]|The rounds ended before the peak", output);

        var directory = Assert.Single(Directory.GetDirectories(results.Root, "compare-*"));
        var rows = CsvRows.Read<SweepCsvRow>(Path.Combine(directory, "sweep.csv")).ToLookup(row => row.Metric);
        Assert.Equal(
            [("a", "Raft"), ("a", "ECC"), ("b", "Raft"), ("b", "ECC")],
            rows["leader_stall_us"].Select(row => (row.FirstValue, row.Label)).Distinct());
        Assert.All(rows["leader_stall_us"], row =>
        {
            var summary = RunDirectory.Open(Path.Combine(results.Root, row.Run)).ReadSummary()!;
            Assert.Equal(2, summary.Faults.Count);
            Assert.InRange(row.Measured!.Value, 1, summary.Faults.Max(kill => kill.StallNs)!.Value / 1e3 * 1.001);
            Assert.Equal(VerdictKind.Valid, summary.Verdict);
        });
        var points = CsvRows.Read<LoadPointRow>(Path.Combine(directory, "latency-goodput.csv"));
        Assert.Equal(
            [("Raft", 0), ("Raft", 2), ("ECC", 0), ("ECC", 2)],
            points.Select(point => (point.Label, point.NodesDown!.Value)).Distinct());
        Assert.All(points, point => Assert.InRange(point.LatencyP50Us!.Value, 1, point.LatencyP99Us!.Value));
        Assert.All(rows["stored_payload"].Where(row => row.Label == "Raft"), row => Assert.Equal(5, row.Measured!.Value, 2));
        Assert.All(rows["stored_total"].Where(row => row.Label == "ECC"), row => Assert.Equal("better", row.Change));
    }
}
