using Testbed.Benchmarks.Support;
using Testbed.Faults;
using Testbed.Judging;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>syncs</c>: what it costs etcd that its writes and syncs are watched for a power-off, while no fault is in force.
/// Two clusters take turns, so that both meet the same machine.
/// </summary>
internal static class SyncsCommand
{
    private const int Records = 1_000;
    private const int Rounds = 5;
    private static readonly TimeSpan Warmup = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(0.6);
    private static readonly ClosedLoopKeys Keys = ClosedLoopKeys.Make(Records, BenchmarkData.Bytes(1024));

    public static async Task RunAsync(TextWriter output, CancellationToken cancel)
    {
        await using var plain = await StartAsync(null, cancel);
        await using var armed = await StartAsync(FaultKinds.PowerOff, cancel);
        var table = new MetricTable(0, "clients", "puts/s", "with the filter", "ratio");
        foreach (var clients in (int[])[1, 16, 64])
        {
            var (without, with) = (new List<double>(), new List<double>());
            for (var turn = 0; turn < 2 * Rounds; turn++)
            {
                // Who comes first alternates.
                var isArmed = turn % 4 is 1 or 2;
                var puts = await PutAsync(isArmed ? armed : plain, clients, Measured, cancel);
                (isArmed ? with : without).Add(puts.PerSecond);
            }

            table.Add(
                MetricTable.Number(clients), MetricTable.Number(Quantiles.Median([.. without])),
                MetricTable.Number(Quantiles.Median([.. with])),
                MetricTable.Number(Quantiles.Median([.. with.Zip(without, (a, p) => a / p)]), 2));
        }

        output.WriteLine($"etcd, 3 nodes, level fsync, puts of 1 KiB; medians of {Rounds} rounds.");
        table.Print(output);
    }

    private static Task<BenchmarkCluster> StartAsync(FaultKind? fault, CancellationToken cancel) =>
        BenchmarkCluster.StartAsync(
            "etcd", 3, Records, BenchmarkData.Bytes(1024), cancel, durability: "fsync", fault: fault);

    private static Task<ClosedLoopResult> PutAsync(
        BenchmarkCluster cluster, int clients, TimeSpan time, CancellationToken cancel) =>
        ClosedLoop.RunAsync(cluster.Client, clients, Warmup, time, Keys.PreparePut).WaitAsync(cancel);
}
