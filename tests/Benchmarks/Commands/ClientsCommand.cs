using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters.Processes;
using Testbed.Judging;
using Testbed.Results;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>clients</c>: whole runs of the harness, with history and histograms, in turns with <c>redis-benchmark</c> on
/// one Redis.
/// </summary>
internal static class ClientsCommand
{
    private const int Turns = 3;
    private const int Records = 10_000;
    private const int ValueBytes = 1024;
    private const int InFlight = 64;
    private static readonly IReadOnlyList<string> Harness = NodeProgram.In(AppContext.BaseDirectory, "harness");

    public static async Task RunAsync(TextWriter output, CancellationToken cancel)
    {
        var table = new MetricTable(1, "metric", "harness", "redis-benchmark", "ratio");
        void Add(string metric, IEnumerable<(double Ours, double Other)> turns)
        {
            string Median(Func<(double Ours, double Other), double> value, int decimals) =>
                MetricTable.Number(Quantiles.Median([.. turns.Select(value)]), decimals);
            table.Add(
                metric, Median(it => it.Ours, 0), Median(it => it.Other, 0), Median(it => it.Ours / it.Other, 2));
        }

        var (many, one) = await RedisServer.WithRecordsAsync(Records, ValueBytes, async address =>
            (await RedisAsync(address, InFlight, 600_000, cancel),
                await RedisAsync(address, 1, 50_000, cancel)), cancel);
        Add($"{InFlight} in flight, gets/s", many.Select(it => (it.Ours.PerSecond, it.Rate)));
        Add("one client, gets/s", one.Select(it => (it.Ours.PerSecond, it.Rate)));
        Add("one client, p50 us", one.Select(it => (it.Ours.P50Micros, it.P50Micros)));
        output.WriteLine($"One connection, values of {ValueBytes} B; medians of {Turns} turns.");
        table.Print(output);
    }

    /// <summary>Both send GET for as many keys, drawn uniformly.</summary>
    private static async Task<List<(Measured Ours, double Rate, double P50Micros)>> RedisAsync(
        string address, int inFlight, int requests, CancellationToken cancel)
    {
        List<(Measured, double, double)> turns = [];
        while (turns.Count < Turns)
        {
            var ours = await MeasureAsync($"--system redis --cluster attach --nodes {address} --workload c "
                + $"-p requestdistribution=uniform --records {Records} --clients {inFlight}", cancel);
            var (rate, median) = await RedisServer.BenchmarkAsync(
                address, $"-t get -n {requests} -r {Records} -P {inFlight}", cancel);
            turns.Add((ours, rate, median));
        }

        return turns;
    }

    private static async Task<Measured> MeasureAsync(string load, CancellationToken cancel)
    {
        var results = Directory.CreateTempSubdirectory("testbed-clients-");
        var options = $"run {load} --value-size {ValueBytes} --rate max --warmup 2500ms --duration 2s --no-report";
        using var process = Process.Start(new ProcessStartInfo(
            Harness[0], [.. Harness.Skip(1), .. options.Split(' '), "--quiet", "--results", results.FullName])
        {
            RedirectStandardOutput = true,
        })!;
        try
        {
            var said = process.StandardOutput.ReadToEndAsync(cancel);
            await process.WaitForExitAsync(cancel);
            var run = process.ExitCode == 0
                ? RunDirectory.Open(results.GetDirectories().Single(each => each.LinkTarget is null).FullName)
                : throw new InvalidOperationException($"harness {options}: {await said}");
            var reads = run.ReadSummary()!.Operations.First(each => each.Phase == PhaseNames.Measured);
            return new Measured(reads.GoodputPerSecond, reads.LatencyP50Us!.Value);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
            results.Delete(recursive: true);
        }
    }

    private sealed record Measured(double PerSecond, double P50Micros);
}
