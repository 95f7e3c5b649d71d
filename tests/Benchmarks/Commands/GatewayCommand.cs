using Testbed.Benchmarks.Support;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>gateway</c>: unary calls to a node that carries out the operation, against the client's own streams to
/// all nodes. Any node of ECC coordinates; of Raft it is the leader. Both ways in turns, so that a ratio
/// compares neighbours in time.
/// </summary>
internal static class GatewayCommand
{
    private const int Nodes = 5;
    private const int ValueBytes = 1024;
    private static readonly string[] Strategies = ["raft", "ecc"];
    private static readonly string[] Ways = ["streams", "gateway"];

    /// <summary>Measures and prints; returns the cells, medians of the rounds.</summary>
    public static async Task<IReadOnlyList<GatewayCell>> RunAsync(
        TextWriter output, GatewayOptions options, CancellationToken cancel)
    {
        var cells = new List<GatewayCell>();
        try
        {
            foreach (var strategy in Strategies)
            {
                await RunStrategyAsync(strategy, options, cells, cancel);
            }
        }
        finally
        {
            // Also what was measured before something went wrong.
            Print(output, options, cells);
        }

        return cells;
    }

    private static void Print(TextWriter output, GatewayOptions options, List<GatewayCell> cells)
    {
        var table = new MetricTable(3, "strategy", "operation", "way", "clients", "per second", "of streams",
            "p50 us", "p99 us", "client B/op", "nodes' B/op", "nodes' CPU us/op", "failed");
        foreach (var cell in cells)
        {
            table.Add(cell.Strategy, cell.Operation, cell.Way, MetricTable.Number(cell.Clients),
                MetricTable.Number(cell.PerSecond), MetricTable.Number(cell.Share, 2),
                MetricTable.Number(cell.P50Micros),
                MetricTable.Number(cell.P99Micros), MetricTable.Number(cell.ClientBytes),
                MetricTable.Number(cell.NodeBytes),
                MetricTable.Number(cell.NodeCpuMicros, 1), MetricTable.Number(cell.Failed));
        }

        output.WriteLine(
            $"Gateway: {Nodes} node processes and the client on this machine, values "
            + $"of {ValueBytes} B, level memory, closed "
            + $"loop; medians of {options.Rounds} rounds, both ways in turns. Bytes are those sent.");
        table.Print(output);
    }

    private static async Task RunStrategyAsync(
        string strategy, GatewayOptions options, List<GatewayCell> cells, CancellationToken cancel)
    {
        var value = BenchmarkData.Bytes(ValueBytes);
        var cluster = await BenchmarkCluster.StartAsync(strategy, Nodes, options.Records, value, cancel);
        await using var owned = cluster;
        var doors = await DoorsAsync(strategy, cluster, options, cancel);
        try
        {
            var measuring = new Measuring(cluster, doors, value, options, cancel);
            foreach (var isPut in new[] { false, true })
            {
                foreach (var clients in options.Clients)
                {
                    var rounds = new List<GatewayRound[]>();
                    for (var round = 0; round < options.Rounds; round++)
                    {
                        rounds.Add([
                            await measuring.StreamsAsync(isPut, clients),
                            await measuring.GatewayAsync(isPut, clients)]);
                    }

                    cells.AddRange(Ways.Select((way, i) => GatewayCell.Of(
                        strategy, isPut ? "put" : "get", way, clients, [.. rounds.Select(r => r[i])],
                        [.. rounds.Select(r => r[i].PerSecond / r[0].PerSecond)])));
                }
            }
        }
        finally
        {
            foreach (var door in doors)
            {
                door.Dispose();
            }
        }
    }

    /// <summary>Connections to gateways: the nodes in turn, or all to the leader.</summary>
    private static async Task<IReadOnlyList<KvCalls>> DoorsAsync(
        string strategy, BenchmarkCluster cluster, GatewayOptions options, CancellationToken cancel)
    {
        var connections = CallerLoop.Connections(options.Clients.Max());
        if (strategy == "ecc")
        {
            return [.. Enumerable.Range(0, Math.Max(Nodes, connections))
                .Select(i => new TestbedCalls(cluster.Addresses[i % Nodes]))];
        }

        var leader = await cluster.LeaderAsync(cancel);
        return [.. Enumerable.Range(0, connections).Select(_ => new TestbedCalls(cluster.Addresses[leader]))];
    }

    private sealed class Measuring(
        BenchmarkCluster cluster, IReadOnlyList<KvCalls> doors, byte[] value, GatewayOptions options,
        CancellationToken cancel)
    {
        private readonly ClosedLoopKeys _keys = ClosedLoopKeys.Make(options.Records, value);
        private readonly UnaryLoad _calls = new(options.Records, value, cancel);

        public Task<GatewayRound> StreamsAsync(bool isPut, int clients) =>
            MeasureAsync(ClientBytesOfStreams, async () =>
        {
            var loop = await ClosedLoop.RunAsync(cluster.Client, clients, options.Warmup, options.Measured,
                isPut ? _keys.PreparePut : _keys.PrepareGet).WaitAsync(cancel);
            return (loop.PerSecond, loop.P50Micros, loop.P99Micros, loop.Operations, loop.Failed);
        });

        public async Task<GatewayRound> GatewayAsync(bool isPut, int clients)
        {
            await _calls.RunAsync(doors, clients, isPut, options.Warmup);
            return await MeasureAsync(() => doors.Sum(door => door.SentBytes), async () =>
            {
                var loop = await _calls.RunAsync(doors, clients, isPut, options.Measured);
                return (loop.PerSecond, loop.P50Micros, loop.P99Micros, loop.Operations
                    + loop.Failed, loop.Failed);
            });
        }

        private long ClientBytesOfStreams() =>
            cluster.Client.Counters().GetValueOrDefault("network_tx_bytes");

        private async Task<GatewayRound> MeasureAsync(Func<long> clientBytes,
            Func<Task<(double PerSecond, double P50, double P99, long Operations, long Failed)>> run)
        {
            var cpu = await cluster.NodeCpuSecondsAsync(cancel);
            var nodes = await cluster.NodeSentBytesAsync(cancel);
            var client = clientBytes();
            var (perSecond, p50, p99, operations, failed) = await run();
            client = clientBytes() - client;
            nodes = await cluster.NodeSentBytesAsync(cancel) - nodes;
            cpu = await cluster.NodeCpuSecondsAsync(cancel) - cpu;
            var all = (double)Math.Max(1, operations);
            return new GatewayRound(
                perSecond, p50, p99, client / all, nodes / all, (cpu ?? 0) * 1e6 / all, failed);
        }
    }
}
