using System.Diagnostics;
using HdrHistogram;
using Testbed.Benchmarks.Support;
using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>load</c>: what the load generator itself costs, against a client that ends every operation at once.
/// </summary>
internal static class LoadCommand
{
    private const int Records = 10_000;

    // Closed loop (no rate) and open loop; the last rate is beyond what a cluster on one machine takes.
    private static readonly (string Workload, double? Rate, bool IsRecorded)[] Cases =
    [
        ("a", null, false), ("b", null, false), ("c", null, false), ("e", null, false), ("b", null, true),
        ("b", 2_000, false), ("b", 20_000, false), ("b", 100_000, false),
    ];

    /// <summary>
    /// What a load took: time until its last operation ended, all else until all of it was recorded.
    /// </summary>
    private sealed record Taken(
        LoadReport Report, double Seconds, double CpuNanos, double AllocatedBytes, LongHistogram? Lag);

    public static async Task RunAsync(TextWriter output, TimeSpan warmup, TimeSpan measured,
        CancellationToken cancel)
    {
        var table = new MetricTable(3, "workload", "loop", "recorded", "ops/s", "CPU ns/op", "allocated B/op",
            "lag p50 us", "lag p99 us", "shed");
        foreach (var (workload, rate, isRecorded) in Cases)
        {
            // A generator of its own to warm up: what it recorded must not be written in the measured time.
            await MeasureAsync(workload, rate, isRecorded, warmup, cancel);
            Add(table, workload, rate, isRecorded, await MeasureAsync(workload, rate, isRecorded, measured, cancel));
        }

        output.WriteLine("Load generator against a client that ends every operation at once. The record");
        output.WriteLine("that a get finds is filled in and checked. CPU is that of the whole process;");
        output.WriteLine($"{MetricTable.Number(ClientNanos(measured / 300))} ns of a get are the client's. "
            + "Recorded \"all\": metrics, histograms and history, in files.");
        table.Print(output);
    }

    private static void Add(
        MetricTable table, string workload, double? rate, bool isRecorded, Taken taken)
    {
        var report = taken.Report;
        var operations = Math.Max(1, report.Attempted);
        table.Add(workload,
            rate is { } perSecond ? $"open {MetricTable.Number(perSecond)}/s" : "closed, 64 clients",
            isRecorded ? "all" : "counts",
            MetricTable.Number(report.Attempted / taken.Seconds),
            MetricTable.Number(taken.CpuNanos / operations),
            MetricTable.Number(taken.AllocatedBytes / operations, 1), Micros(taken.Lag, 50),
            Micros(taken.Lag, 99), MetricTable.Number(report.Offered - report.Attempted));
    }

    private static async Task<Taken> MeasureAsync(
        string workload, double? rate, bool isRecorded, TimeSpan duration, CancellationToken cancel)
    {
        var spec = SpecOf(workload);
        var client = new NoOpClient(spec.MaxValueBytes);
        await using var owned = client;
        using var record = isRecorded ? new RecordedLoad() : null;
        var counts = new CountingSink();
        var generator = new LoadGenerator(
            client, new YcsbWorkload(spec),
            new LoadOptions { Seed = 1, Shape = LoadShape.Of(rate ?? double.PositiveInfinity) },
            record?.Sink ?? counts, record?.Clock ?? new RunClock(TimeProvider.System));
        await generator.LoadRecordsAsync(cancel);

        counts.Lag = rate is null ? null : new LongHistogram(1, 3_600_000_000_000, 3);
        var cpu = Environment.CpuUsage.TotalTime;
        var allocated = GC.GetTotalAllocatedBytes();
        var begun = Stopwatch.GetTimestamp();
        var report = await generator.RunAsync(duration.Ticks * 100, 0, null, cancel);
        var seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds;
        record?.Finish();
        if (record is null && counts.Completed == 0)
        {
            throw new InvalidOperationException("the load generator reported nothing");
        }

        return new Taken(
            report, seconds, (Environment.CpuUsage.TotalTime - cpu).TotalNanoseconds,
            GC.GetTotalAllocatedBytes() - allocated, counts.Lag);
    }

    /// <summary>What the client takes to make the record that a get finds.</summary>
    private static double ClientNanos(TimeSpan sample)
    {
        var client = new NoOpClient(SpecOf("b").MaxValueBytes);
        var get = new IgnoredGet { Key = BenchmarkData.Key(1) };
        return Timing.MedianNanos(() => client.Submit(get), sample);
    }

    private static WorkloadSpec SpecOf(string workload) =>
        WorkloadSpec.Parse(WorkloadFile.Shipped(workload)!, [$"recordcount={Records}"]).Spec!;

    private static string Micros(LongHistogram? nanos, double percentile) =>
        nanos is null ? "" : MetricTable.Number(nanos.GetValueAtPercentile(percentile) / 1000.0, 1);

    private sealed class IgnoredGet : KvOperation
    {
        protected internal override void OnCompleted()
        {
        }
    }

    private sealed class CountingSink : IOperationSink
    {
        public long Completed { get; private set; }

        /// <summary>From the intended start to the real one; null: not kept.</summary>
        public LongHistogram? Lag { get; set; }

        public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
        {
            Completed += operations.Length;
            foreach (ref readonly var op in operations)
            {
                Lag?.RecordValue(op.StartNanos - op.IntendedNanos);
            }
        }
    }
}
