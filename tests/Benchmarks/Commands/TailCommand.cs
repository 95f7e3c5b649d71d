using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Load;
using Testbed.Harness.Machine;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>tail</c>: how much of a measured tail is the harness's own. Whole runs against one Redis take turns with a bare
/// client, which has one thread and one blocking socket, allocates nothing and records no history.
/// </summary>
internal static class TailCommand
{
    private const int Turns = 5;
    private const int KnownTailTurns = 3;
    private const int Rate = 2_000;
    private const int Seconds = 3;
    private const int ValueBytes = 1024;

    private static readonly (LatencyPoint Point, double Share)[] Points =
        [(LatencyPoint.P50, 0.5), (LatencyPoint.P90, 0.9), (LatencyPoint.P99, 0.99), (LatencyPoint.P999, 0.999)];

    public static Task RunAsync(TextWriter output, CancellationToken cancel) =>
        RedisServer.WithRecordsAsync(1, ValueBytes, async address =>
        {
            var plain = await CompareAsync(address, Turns, cancel);
            output.WriteLine($"One Redis, {Rate} gets/s of 1 KiB; medians of {Turns} turns of {Seconds} s.");
            plain.Print(output);

            using var relay = new DelayingRelay(IPEndPoint.Parse(address));
            var delayed = await CompareAsync(relay.Address, KnownTailTurns, cancel);
            output.WriteLine($"2 % of its answers are delayed by 2 ms, and 0.2 % by 20 ms; {KnownTailTurns} turns.");
            delayed.Print(output);
            return 0;
        }, cancel);

    private static async Task<MetricTable> CompareAsync(string address, int count, CancellationToken cancel)
    {
        List<(double[] Harness, double[] Bare)> turns = [];
        while (turns.Count < count)
        {
            var harness = await HarnessAsync(address, cancel);
            turns.Add((harness, Bare(address, seed: turns.Count)));
        }

        var table = new MetricTable(1, "latency", "harness, us", "bare client, us", "ratio", "lowest", "highest");
        foreach (var (index, (point, _)) in Points.Index())
        {
            var ratios = turns.ConvertAll(turn => turn.Harness[index] / turn.Bare[index]);
            table.Add(
                point.Name, MetricTable.Number(Quantiles.Median(turns.ConvertAll(turn => turn.Harness[index]))),
                MetricTable.Number(Quantiles.Median(turns.ConvertAll(turn => turn.Bare[index]))),
                MetricTable.Number(Quantiles.Median(ratios), 2), MetricTable.Number(ratios.Min(), 2),
                MetricTable.Number(ratios.Max(), 2));
        }

        return table;
    }

    private static async Task<double[]> HarnessAsync(string address, CancellationToken cancel)
    {
        var results = Directory.CreateTempSubdirectory("testbed-tail-");
        try
        {
            var options = $"run --system redis --cluster attach --nodes {address} --workload c --rate {Rate} "
                + $"--warmup 2s --duration {Seconds}s --value-size {ValueBytes} --no-report --quiet --results";
            var ended = await ProgramRun.RunAsync(
                [.. NodeProgram.In(AppContext.BaseDirectory, "harness"), .. options.Split(' '), results.FullName], ".",
                new Dictionary<string, string>(), cancel);
            if (ended.ExitCode != 0)
            {
                throw new InvalidOperationException($"harness {options}: {ended.Output}");
            }

            var summary = RunDirectory.Open(Path.Combine(results.FullName, RunDirectory.LatestName)).ReadSummary()!;
            var reads = summary.Operations.Single(each => each.Phase == PhaseNames.Measured);
            return Array.ConvertAll(Points, each => each.Point.Of(reads));
        }
        finally
        {
            results.Delete(recursive: true);
        }
    }

    /// <summary>Poisson arrivals, with latency from the intended start. The first second warms up.</summary>
    private static double[] Bare(string address, int seed)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.NoDelay = true;
        socket.Connect(IPEndPoint.Parse(address));
        using var sleeper = new PreciseSleeper();
        var random = new Random(seed);
        var reply = new byte[2 * ValueBytes];
        var micros = new double[Rate * (Seconds + 1)];
        var clock = Stopwatch.StartNew();
        var dueNanos = 0.0;
        for (var i = 0; i < micros.Length; i++)
        {
            dueNanos += -Math.Log(1 - random.NextDouble()) * 1e9 / Rate;
            while (dueNanos - clock.Elapsed.TotalNanoseconds is > 0 and var wait)
            {
                sleeper.Sleep((long)wait);
            }

            socket.Send("GET key:000000000000\r\n"u8);
            if (socket.Receive(reply) < ValueBytes)
            {
                throw new InvalidOperationException("Redis did not answer with the whole value");
            }

            micros[i] = (clock.Elapsed.TotalNanoseconds - dueNanos) / 1e3;
        }

        double[] sorted = [.. micros.Skip(Rate).Order()];
        return Array.ConvertAll(Points, each => sorted[(int)(each.Share * sorted.Length)]);
    }
}
