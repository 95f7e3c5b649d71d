using Testbed.Benchmarks.Support;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>links</c>: what the link proxy costs. One node process, two clients, one of them through the proxy;
/// they take turns, so that both meet the same machine.
/// </summary>
internal static class LinksCommand
{
    private const int Records = 1_000;
    private const int ValueBytes = 1024;
    private const int Rounds = 5;
    private const int EchoRoundTrips = 10_000;
    private static readonly int[] InFlight = [1, 64];
    private static readonly int[] DelayMicros = [200, 500, 1_000, 5_000, 20_000];
    private static readonly TimeSpan Warmup = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(0.5);

    public static async Task RunAsync(TextWriter output, CancellationToken cancel)
    {
        await EchoAsync(output, EchoRoundTrips, cancel);
        output.WriteLine();
        await DelaysAsync(output, cancel);
        output.WriteLine();
        await GetsAsync(output, cancel);
    }

    /// <summary>The bare cost: bytes to an echo server and back.</summary>
    public static async Task EchoAsync(TextWriter output, int roundTrips, CancellationToken cancel)
    {
        var pair = await EchoPair.StartAsync(ValueBytes, cancel);
        await using var owned = pair;
        var direct = new List<double>();
        var proxied = new List<double>();
        var proxyCpu = new List<double>();
        pair.RoundTrips(pair.Proxied, roundTrips);
        for (var round = 0; round < Rounds; round++)
        {
            direct.Add(pair.RoundTrips(pair.Direct, roundTrips));
            var cpu = pair.ProxyCpu();
            proxied.Add(pair.RoundTrips(pair.Proxied, roundTrips));
            proxyCpu.Add((pair.ProxyCpu() - cpu).TotalMicroseconds / roundTrips);
        }

        var table = new MetricTable(
            0, "direct p50 us", "proxied p50 us", "added p50 us", "proxy CPU us/round trip");
        table.Add(MetricTable.Number(Median(direct), 1), MetricTable.Number(Median(proxied), 1),
            MetricTable.Number(Median(direct.Zip(proxied, (d, p) => p - d)), 1),
            MetricTable.Number(Median(proxyCpu), 1));
        output.WriteLine(
            $"Echo: 1 KiB there and back over one connection, direct and through testbed-linkd in turns; "
                + $"medians of {Rounds} rounds.");
        table.Print(output);
    }

    /// <summary>What a delay adds to a round trip through the proxy, as a client sees it.</summary>
    private static async Task DelaysAsync(TextWriter output, CancellationToken cancel)
    {
        var pair = await EchoPair.StartAsync(ValueBytes, cancel);
        await using var owned = pair;
        var table = new MetricTable(0, "asked us", "added p50 us", "proxy CPU us/round trip");
        foreach (var delay in DelayMicros)
        {
            var roundTrips = (int)(Measured.TotalMicroseconds / delay);
            var added = new List<double>();
            var proxyCpu = TimeSpan.Zero;
            for (var round = 0; round < Rounds; round++)
            {
                await pair.DelayAsync(0, cancel);
                var without = pair.RoundTrips(pair.Proxied, roundTrips);
                await pair.DelayAsync(delay, cancel);
                var cpu = pair.ProxyCpu();
                added.Add(pair.RoundTrips(pair.Proxied, roundTrips) - without);
                proxyCpu += pair.ProxyCpu() - cpu;
            }

            table.Add(MetricTable.Number(delay), MetricTable.Number(Median(added)),
                MetricTable.Number(proxyCpu.TotalMicroseconds / (Rounds * roundTrips)));
        }

        output.WriteLine($"Delays: the echo with and without a delay one way, in turns; medians of {Rounds} rounds.");
        table.Print(output);
    }

    private static async Task GetsAsync(TextWriter output, CancellationToken cancel)
    {
        var keys = ClosedLoopKeys.Make(Records);
        var cluster = await BenchmarkCluster.StartAsync(
            "raft", 1, Records, BenchmarkData.Bytes(ValueBytes), cancel,
            linkProxy: true);
        await using var owned = cluster;
        var table = new MetricTable(0, "in flight", "direct p50 us", "proxied p50 us", "added p50 us",
            "direct gets/s", "proxied gets/s", "proxy CPU us/op", "failed");
        foreach (var inFlight in InFlight)
        {
            var direct = new List<ClosedLoopResult>();
            var proxied = new List<ClosedLoopResult>();
            var proxyCpu = new List<double>();
            for (var round = 0; round < Rounds; round++)
            {
                direct.Add(
                    await ClosedLoop.RunAsync(cluster.Direct, inFlight, Warmup, Measured, keys.PrepareGet)
                    .WaitAsync(cancel));
                var cpu = cluster.LinkProxyCpu();
                var result = await ClosedLoop.RunAsync(
                    cluster.Client, inFlight, Warmup, Measured, keys.PrepareGet)
                    .WaitAsync(cancel);
                proxied.Add(result);
                proxyCpu.Add(
                    (cluster.LinkProxyCpu() - cpu).TotalMicroseconds / Math.Max(1, result.Operations));
            }

            table.Add(MetricTable.Number(inFlight),
                MetricTable.Number(Median(direct.Select(r => r.P50Micros))),
                MetricTable.Number(Median(proxied.Select(r => r.P50Micros))),
                MetricTable.Number(Median(direct.Zip(proxied, (d, p) => p.P50Micros - d.P50Micros))),
                MetricTable.Number(Median(direct.Select(r => r.PerSecond))),
                MetricTable.Number(Median(proxied.Select(r => r.PerSecond))),
                MetricTable.Number(Median(proxyCpu), 2),
                MetricTable.Number(direct.Concat(proxied).Sum(r => r.Failed)));
        }

        output.WriteLine(
            "Links: one node process (Raft, one member), gets of 1 KiB, a client that dials the node and one "
            + $"through testbed-linkd in turns; medians of {Rounds} rounds.");
        table.Print(output);
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(Rounds / 2);
}
