using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters;

namespace Testbed.Benchmarks.Commands;

/// <summary><c>idle</c>: what nodes take of a CPU while they hold records and nobody asks.</summary>
internal static class IdleCommand
{
    private const int Nodes = 5;
    private const int Records = 10_000;
    private const int ValueBytes = 1024;
    private static readonly string[] Strategies = ["raft", "ecc"];

    // What the loading has left to do ends within this time.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(20);

    public static async Task RunAsync(TextWriter output, CancellationToken cancel)
    {
        var table = new MetricTable(1, "strategy", "busiest node", "mean");
        foreach (var strategy in Strategies)
        {
            var percents = await MeasureAsync(strategy, cancel);
            table.Add(
                strategy, MetricTable.Number(percents.Max(), 2), MetricTable.Number(percents.Average(), 2));
        }

        output.WriteLine($"Idle: {Nodes} nodes, a silent client; percent of a CPU.");
        table.Print(output);
    }

    private static async Task<double[]> MeasureAsync(string strategy, CancellationToken cancel)
    {
        var cluster = await BenchmarkCluster.StartAsync(
            strategy, Nodes, Records, BenchmarkData.Bytes(ValueBytes), cancel);
        await using var owned = cluster;
        await Task.Delay(Settling, cancel);
        var before = await cluster.Nodes.SampleAsync(cancel);
        var begun = Stopwatch.GetTimestamp();
        await Task.Delay(Measured, cancel);
        var after = await cluster.Nodes.SampleAsync(cancel);
        var seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds;
        return [.. after.Zip(before, (last, first) => 100 * (last.CpuSeconds - first.CpuSeconds) / seconds
            ?? throw new InvalidOperationException("a node does not tell its CPU time"))];
    }
}
