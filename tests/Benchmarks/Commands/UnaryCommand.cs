using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters;
using Testbed.Harness.Stores;
using Testbed.Judging;

namespace Testbed.Benchmarks.Commands;

/// <summary>How long <c>unary</c> measures what.</summary>
internal sealed record UnaryOptions
{
    /// <summary>Cluster sizes.</summary>
    public IReadOnlyList<int> Nodes { get; init; } = [3, 5];

    /// <summary>Concurrent callers.</summary>
    public IReadOnlyList<int> Clients { get; init; } = [64, 256];

    /// <summary>Fresh clusters of each system and size.</summary>
    public int Rounds { get; init; } = 3;

    public int Records { get; init; } = 10_000;

    /// <summary>
    /// Time of puts, and of gets, before the first that are measured: fresh nodes compile and grow.
    /// </summary>
    public TimeSpan Heat { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Time before each of the other measurements.</summary>
    public TimeSpan Warmup { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan Measured { get; init; } = TimeSpan.FromSeconds(3);
}

/// <summary>What one cluster did for so many callers.</summary>
internal sealed record UnaryCell(
    string System, int Nodes, int Round, string Operation, int Clients, double PerSecond, double P99Micros,
    double NodeCpuMicros, long Failed);

/// <summary>
/// <c>unary</c>: single gRPC calls to the leader of our Raft cluster and to that of etcd, every write synced.
/// <c>harness compare</c> sets our own client, whose operations share streams, against etcd's calls; here the
/// same code calls both, so that what differs is the servers.
/// </summary>
internal static class UnaryCommand
{
    private const string Raft = "raft";
    private const string Etcd = "etcd";
    private const int ValueBytes = 1024;
    private static readonly IReadOnlyList<string> Systems = [Etcd, Raft];

    /// <summary>Measures and prints; returns the cells.</summary>
    public static async Task<IReadOnlyList<UnaryCell>> RunAsync(
        TextWriter output, UnaryOptions options, CancellationToken cancel)
    {
        if (KnownSystems.Of(Etcd).Launcher.Missing is not null)
        {
            throw new ClusterStartException("etcd is not installed: apt-get install etcd-server");
        }

        // Each is alone on the machine; who comes first alternates, so that a drift of it favours neither.
        var turns =
            from nodes in options.Nodes
            from round in Enumerable.Range(0, options.Rounds)
            from system in round % 2 == 0 ? Systems : Systems.Reverse()
            select (System: system, Nodes: nodes, Round: round);
        var cells = new List<UnaryCell>();
        try
        {
            foreach (var turn in turns)
            {
                await MeasureAsync(turn.System, turn.Nodes, turn.Round, options, cells, cancel);
            }
        }
        finally
        {
            // Also what was measured before something went wrong.
            Print(output, options, cells);
        }

        return cells;
    }

    private static async Task MeasureAsync(
        string system, int nodes, int round, UnaryOptions options, List<UnaryCell> cells,
        CancellationToken cancel)
    {
        var value = BenchmarkData.Bytes(ValueBytes);
        var cluster = await BenchmarkCluster.StartAsync(
            system, nodes, options.Records, value, cancel, durability: "fsync");
        await using var owned = cluster;
        var load = new UnaryLoad(options.Records, value, cancel);
        foreach (var isPut in new[] { true, false })
        {
            var warmup = options.Heat;
            foreach (var clients in options.Clients)
            {
                var leader = await cluster.LeaderAsync(cancel);
                var connections = Connect(system, cluster.Addresses[leader], clients);
                try
                {
                    await load.RunAsync(connections, clients, isPut, warmup);
                    var cpu = await cluster.NodeCpuSecondsAsync(cancel);
                    var loop = await load.RunAsync(connections, clients, isPut, options.Measured);
                    cpu = await cluster.NodeCpuSecondsAsync(cancel) - cpu;
                    cells.Add(new UnaryCell(
                        system, nodes, round, isPut ? "put" : "get", clients, loop.PerSecond, loop.P99Micros,
                        (cpu ?? 0) * 1e6 / Math.Max(1, loop.Operations + loop.Failed), loop.Failed));
                }
                finally
                {
                    foreach (var connection in connections)
                    {
                        connection.Dispose();
                    }
                }

                warmup = options.Warmup;
            }
        }
    }

    private static KvCalls[] Connect(string system, string leader, int callers) =>
    [
        .. Enumerable.Range(0, CallerLoop.Connections(callers))
            .Select(_ => system == Etcd ? (KvCalls)new EtcdCalls(leader) : new TestbedCalls(leader)),
    ];

    private static void Print(TextWriter output, UnaryOptions options, List<UnaryCell> cells)
    {
        var table = new MetricTable(1, "operation", "nodes", "clients", "etcd/s", "raft/s", "ratio",
            "etcd p99 us", "raft p99 us", "etcd CPU us/op", "raft CPU us/op", "ratio", "failed");
        foreach (var group in cells.GroupBy(cell => (cell.Operation, cell.Nodes, cell.Clients)))
        {
            var etcd = group.Where(cell => cell.System == Etcd).ToList();
            var raft = group.Where(cell => cell.System == Raft).ToList();
            if (etcd.Count == 0 || raft.Count == 0)
            {
                continue;
            }

            table.Add(
                group.Key.Operation, MetricTable.Number(group.Key.Nodes),
                MetricTable.Number(group.Key.Clients),
                Median(etcd, cell => cell.PerSecond), Median(raft, cell => cell.PerSecond),
                Ratio(cell => cell.PerSecond),
                Median(etcd, cell => cell.P99Micros), Median(raft, cell => cell.P99Micros),
                Median(etcd, cell => cell.NodeCpuMicros, 1), Median(raft, cell => cell.NodeCpuMicros, 1),
                Ratio(cell => cell.NodeCpuMicros), MetricTable.Number(group.Sum(cell => cell.Failed)));

            // Of clusters that followed each other.
            string Ratio(Func<UnaryCell, double> metric) => MetricTable.Number(Quantiles.Median(
                [.. raft.Join(etcd, r => r.Round, e => e.Round, (r, e) => metric(r) / metric(e))]), 2);
        }

        output.WriteLine($"Unary: calls to the leader, {CallerLoop.CallersPerConnection} callers to a connection, "
            + $"values of {ValueBytes} B, level fsync, closed loop; medians of {options.Rounds} rounds, ratios "
            + "raft / etcd.");
        table.Print(output);
    }

    private static string Median(List<UnaryCell> cells, Func<UnaryCell, double> metric, int decimals = 0) =>
        MetricTable.Number(Quantiles.Median([.. cells.Select(metric)]), decimals);
}
