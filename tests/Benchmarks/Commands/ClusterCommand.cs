using Testbed.Benchmarks.Support;
using Testbed.Client;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>cluster</c>: gets and puts per second of both strategies, five node processes, closed loop.
/// </summary>
internal static class ClusterCommand
{
    private const int Nodes = 5;
    private const int Records = 10_000;
    private const int ValueBytes = 1024;
    private const int CeilingClients = 256;
    private const int DataElements = 3;
    private const int ElementBytes = (ValueBytes + DataElements - 1) / DataElements;
    private static readonly string[] Strategies = ["raft", "ecc"];
    private static readonly int[] Clients = [1, 64];
    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(TextWriter output, CancellationToken cancel)
    {
        var table = new MetricTable(2, "strategy", "operation", "clients", "per second", "p50 us", "p99 us",
            "client CPU us/op", "nodes' CPU us/op", "frames/op", "failed");
        try
        {
            foreach (var strategy in Strategies)
            {
                await RunStrategyAsync(strategy, table, cancel);
            }
        }
        finally
        {
            Print(output, table);
        }

        var both = await CeilingAndEccAsync(cancel);
        output.WriteLine(
            $"Ceiling (a third of one node's rate for {ElementBytes} B) and ECC, {CeilingClients} clients: {both}.");
    }

    // The ceiling is what the transport allows ECC's gets; docs/design/ecc.md says why.
    private static async Task<InTurns> CeilingAndEccAsync(CancellationToken cancel)
    {
        var keys = ClosedLoopKeys.Make(Records);
        var one = await BenchmarkCluster.StartAsync("raft", 1, Records, BenchmarkData.Bytes(ElementBytes), cancel);
        await using var ownedOne = one;
        var ecc = await BenchmarkCluster.StartAsync("ecc", Nodes, Records, BenchmarkData.Bytes(ValueBytes), cancel);
        await using var ownedEcc = ecc;
        return await InTurns.MeasureAsync(() => GetsAsync(one, DataElements), () => GetsAsync(ecc, 1));

        async Task<double> GetsAsync(BenchmarkCluster cluster, int countAsOne) =>
            (await ClosedLoop.RunAsync(cluster.Client, CeilingClients, Warmup, Measured, keys.PrepareGet)
                .WaitAsync(cancel)).PerSecond / countAsOne;
    }

    // Also what was measured before something went wrong.
    private static void Print(TextWriter output, MetricTable table)
    {
        output.WriteLine(
            $"Cluster: {Nodes} node processes and the client on this machine, values of 1 KiB, " +
            "linearizable gets, closed loop.");
        table.Print(output);
    }

    private static async Task RunStrategyAsync(string strategy, MetricTable table, CancellationToken cancel)
    {
        var value = BenchmarkData.Bytes(ValueBytes);
        var keys = ClosedLoopKeys.Make(Records, value);
        var cluster = await BenchmarkCluster.StartAsync(strategy, Nodes, Records, value, cancel);
        await using var owned = cluster;
        foreach (var kind in new[] { RequestKind.Get, RequestKind.Put })
        {
            foreach (var clients in Clients)
            {
                var cpu = await cluster.NodeCpuSecondsAsync(cancel);
                var frames = Frames(cluster);
                var result = await ClosedLoop.RunAsync(cluster.Client, clients, Warmup, Measured,
                    kind == RequestKind.Get ? keys.PrepareGet : keys.PreparePut)
                    .WaitAsync(cancel);
                cpu = await cluster.NodeCpuSecondsAsync(cancel) - cpu;
                frames = Frames(cluster) - frames;
                var operations = Math.Max(1, result.Operations);
                var nodeCpu = cpu * 1e6 / operations;
                table.Add(strategy, kind == RequestKind.Get ? "get" : "put", MetricTable.Number(clients),
                    MetricTable.Number(result.PerSecond), MetricTable.Number(result.P50Micros),
                    MetricTable.Number(result.P99Micros), MetricTable.Number(result.CpuMicrosPerOperation, 2),
                    nodeCpu is { } micros ? MetricTable.Number(micros, 2) : "",
                    MetricTable.Number((double)frames / operations, 3), MetricTable.Number(result.Failed));
            }
        }
    }

    // Those that the client received: each cost both ends far more than a message in it.
    private static long Frames(BenchmarkCluster cluster) =>
        cluster.Client.Counters().GetValueOrDefault("frames_rx");
}
