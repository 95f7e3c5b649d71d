using System.Diagnostics;
using System.Globalization;
using Testbed.Benchmarks.Support;
using Testbed.Harness.Clusters.Processes;
using Testbed.Reports;
using Testbed.Results;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>clients</c>: whole runs of the harness, with history and histograms, in turns with <c>redis-benchmark</c> on
/// one Redis, and with an earlier harness on etcd.
/// </summary>
internal static class ClientsCommand
{
    private const int Turns = 3;
    private const int Records = 10_000;
    private const int ValueBytes = 1024;
    private const int InFlight = 64;
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromMilliseconds(50);
    private static readonly IReadOnlyList<string> Harness = NodeProgram.In(AppContext.BaseDirectory, "harness");

    public static async Task RunAsync(TextWriter output, string baseline, CancellationToken cancel)
    {
        var table = new MetricTable(2, "metric", "beside", "harness", "other", "ratio");
        void Add(string metric, string beside, IEnumerable<(double Ours, double Other)> turns)
        {
            string Median(Func<(double Ours, double Other), double> value, int decimals) =>
                MetricTable.Number(Quantiles.Median([.. turns.Select(value)]), decimals);
            table.Add(metric, beside, Median(it => it.Ours, 0), Median(it => it.Other, 0),
                Median(it => it.Ours / it.Other, 2));
        }

        var (many, one) = await RedisServer.WithRecordsAsync(Records, ValueBytes, async address =>
            (await RedisAsync(address, InFlight, 600_000, cancel).ConfigureAwait(false),
                await RedisAsync(address, 1, 50_000, cancel).ConfigureAwait(false)), cancel).ConfigureAwait(false);
        Add($"Redis, {InFlight} in flight, gets/s", "redis-benchmark", many.Select(it => (it.Ours.PerSecond, it.Rate)));
        Add("Redis, one client, gets/s", "redis-benchmark", one.Select(it => (it.Ours.PerSecond, it.Rate)));
        Add("Redis, one client, p50 us", "redis-benchmark", one.Select(it => (it.Ours.P50Micros, it.P50Micros)));

        List<(double, double)> etcd = [];
        while (etcd.Count < Turns)
        {
            var load = $"--system etcd --nodes 1 --durability os --workload a --records 1000 --clients {InFlight}";
            etcd.Add(((await RunAsync(Harness, load, cancel).ConfigureAwait(false)).CpuMicros,
                (await RunAsync([baseline], load, cancel).ConfigureAwait(false)).CpuMicros));
        }

        Add($"etcd, {InFlight} in flight, CPU us/call", "earlier harness", etcd);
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
            var ours = await RunAsync(Harness, $"--system redis --cluster attach --nodes {address} --workload c "
                + $"-p requestdistribution=uniform --records {Records} --clients {inFlight}", cancel)
                .ConfigureAwait(false);
            var (rate, median) = await RedisServer.BenchmarkAsync(
                address, $"-t get -n {requests} -r {Records} -P {inFlight}", cancel).ConfigureAwait(false);
            turns.Add((ours, rate, median));
        }

        return turns;
    }

    /// <summary>The CPU time is that of the whole process, watched from outside: every release allows that.</summary>
    private static async Task<Measured> RunAsync(IReadOnlyList<string> harness, string load, CancellationToken cancel)
    {
        var results = Directory.CreateTempSubdirectory("testbed-clients-");
        var options = $"run {load} --value-size {ValueBytes} --rate max --warmup 2500ms --duration 2s --no-report";
        using var process = Process.Start(new ProcessStartInfo(
            harness[0], [.. harness.Skip(1), .. options.Split(' '), "--quiet", "--results", results.FullName])
        {
            RedirectStandardOutput = true,
        })!;
        try
        {
            var said = process.StandardOutput.ReadToEndAsync(cancel);
            List<(DateTime At, TimeSpan Cpu)> samples = [];
            while (CpuOf(process) is { } cpu)
            {
                samples.Add((DateTime.UtcNow, cpu));
                await Task.Delay(SamplePeriod, cancel).ConfigureAwait(false);
            }

            await process.WaitForExitAsync(cancel).ConfigureAwait(false);
            var run = process.ExitCode == 0
                ? RunDirectory.Open(results.GetDirectories().Single(each => each.LinkTarget is null).FullName)
                : throw new InvalidOperationException($"harness {options}: {await said.ConfigureAwait(false)}");
            var summary = run.ReadSummary()!;
            var operations = summary.Operations.Where(each => each.Phase == "measured").ToList();
            var begun = DateTimeOffset.Parse(run.ReadManifest().StartedUtc, CultureInfo.InvariantCulture).UtcDateTime
                .AddTicks(summary.Phases.Single(phase => phase.Name == "steady").StartNs / 100);
            var within = samples.FindAll(it => it.At >= begun && it.At <= begun.AddTicks(summary.MeasuredNs / 100));
            var (rate, cpus) = (operations.Sum(each => each.GoodputPerSecond),
                (within[^1].Cpu - within[0].Cpu) / (within[^1].At - within[0].At));
            return new Measured(rate, operations[0].LatencyP50Us!.Value, 1e6 * cpus / rate);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
            results.Delete(recursive: true);
        }
    }

    /// <summary>Null once it has ended.</summary>
    private static TimeSpan? CpuOf(Process process)
    {
        try
        {
            return process.HasExited ? null : process.TotalProcessorTime;
        }
        catch (Exception ended) when (ended is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return null;
        }
    }

    private sealed record Measured(double PerSecond, double P50Micros, double CpuMicros);
}
