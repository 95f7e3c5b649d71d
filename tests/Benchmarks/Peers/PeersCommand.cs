using System.Globalization;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters.Processes;
using Testbed.Judging;

namespace Testbed.Benchmarks.Peers;

/// <summary>
/// <c>peers</c>: whole runs of the harness, in turns with other benchmarks and with a bare loop over the same driver.
/// </summary>
internal static class PeersCommand
{
    private static readonly string[] Stores = ["postgres", "mariadb", "redis", "mongodb", "etcd", "http"];

    private static readonly PeerCell[] Cells =
        [new(1, 1024), new(16, 1024), new(256, 100), new(16, 64 * 1024), new(8, 1024, Rate: 1000)];

    private static readonly PeerCell[] RedisCells = [new(64, 1024), new(64, 1024, ReadPercent: 100)];

    /// <param name="words">Names of stores and loads, such as "postgres" and "16". Of a kind without any, all run.</param>
    public static async Task RunAsync(TextWriter output, IReadOnlyList<string> words, CancellationToken cancel)
    {
        var loads = words.Except(Stores).ToList();
        if (loads.Except(Cells.Concat(RedisCells).Select(cell => cell.Load)).FirstOrDefault() is { } unknown)
        {
            throw new ArgumentException($"'{unknown}' is no load of the table, nor one of {string.Join(", ", Stores)}");
        }

        var turns = int.Parse(Variable("TURNS") ?? "3", CultureInfo.InvariantCulture);
        var harness = Variable("HARNESS") is { } named ? [named] : NodeProgram.In(AppContext.BaseDirectory, "harness");
        var table = new MetricTable(
            4, "store", "clients", "value", "peer", "our ops/s", "our p50 us", "rate", "p50", "p99", "CPU");
        try
        {
            foreach (var store in Stores.Where(store => words.Contains(store) || !words.Intersect(Stores).Any()))
            {
                await AddRowsAsync(store);
            }
        }
        finally
        {
            // A store that is not installed must not cost the rows before it.
            output.WriteLine($"The last four columns are our figure divided by the peer's; medians of {turns} turns.");
            table.Print(output);
        }

        async Task AddRowsAsync(string store)
        {
            await using var server = new PeerServer(store, harness, cancel);
            await server.StartAsync();
            var cells = store == "redis" ? Cells.Concat(RedisCells) : Cells;
            foreach (var cell in cells.Where(cell => loads.Count == 0 || loads.Contains(cell.Load)))
            {
                var peers = PeersOf(store, server, cancel).Where(peer => peer.Suits(cell)).ToList();
                var pairs = await MeasureAsync(server, cell, peers, peers.Count == 0 ? 0 : turns);
                peers.ForEach(peer => table.Add([store, cell.Load, cell.Size, peer.Name, .. Figures(pairs[peer])]));
            }
        }
    }

    private static IEnumerable<Peer> PeersOf(string store, PeerServer server, CancellationToken cancel)
    {
        var tools = new PeerTools(server, cancel);
        var bare = BareDrivers.Of(store, server);
        Peer?[] peers = store switch
        {
            "postgres" => [Variable("YCSB") is { } home ? tools.Ycsb(home) : null, tools.Pgbench, bare],

            // The bare client has no pipeline.
            "redis" =>
            [
                Variable("MEMTIER") is { } program ? tools.Memtier(program) : null, tools.RedisBenchmark,
                bare with { Suits = cell => cell.Clients == 1 || cell.Rate is not null },
            ],
            _ => [bare],
        };
        return peers.OfType<Peer>();
    }

    private static async Task<ILookup<Peer, (Measurement Ours, Measurement Theirs)>> MeasureAsync(
        PeerServer server, PeerCell cell, List<Peer> peers, int turns)
    {
        List<(Peer Peer, Measurement Ours, Measurement Theirs)> all = [];
        for (var turn = 0; turn < turns; turn++)
        {
            // The harness goes first and last by turns, in case the order favours one side.
            var ours = turn % 2 == 0 ? await server.MeasureAsync(cell) : null;
            List<Measurement> theirs = [];
            foreach (var peer in peers)
            {
                theirs.Add(await peer.MeasureAsync(cell));
            }

            ours ??= await server.MeasureAsync(cell);
            foreach (var (peer, measured) in peers.Zip(theirs))
            {
                all.Add((peer, ours, measured));
                await Console.Error.WriteLineAsync($"{cell.Load}, {cell.Size}: {ours}; {peer.Name} {measured}");
            }
        }

        return all.ToLookup(each => each.Peer, each => (each.Ours, each.Theirs));
    }

    private static string[] Figures(IEnumerable<(Measurement Ours, Measurement Theirs)> pairs)
    {
        return
        [
            Own(it => it.PerSecond), Own(it => it.P50Micros),
            Ratio(it => it.PerSecond), Ratio(it => it.P50Micros), Ratio(it => it.P99Micros), Ratio(it => it.CpuMicros),
        ];

        string Own(Func<Measurement, double> figure) =>
            MetricTable.Number(Quantiles.Median([.. pairs.Select(pair => figure(pair.Ours))]));

        string Ratio(Func<Measurement, double> figure) =>
            MetricTable.Number(Quantiles.Median([.. pairs.Select(pair => figure(pair.Ours) / figure(pair.Theirs))]), 2);
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
