using System.ComponentModel;
using System.Diagnostics;
using Testbed.Benchmarks.Support;
using Testbed.Checker;
using Testbed.Harness;
using Testbed.Harness.Clusters.Processes;
using Testbed.Harness.Options;
using Testbed.Operations;
using Testbed.Workloads;

namespace Testbed.Benchmarks.Commands;

/// <summary><c>soak</c>: time and memory of <c>harness check</c> on the history of a long run.</summary>
internal static class SoakCommand
{
    /// <param name="baseline">Another harness that checks the same file; null for none.</param>
    public static void Run(
        TextWriter output, string workload, int operations, string? baseline, CancellationToken cancel)
    {
        var spec = WorkloadChoice.Resolve(
            RunSpec.Empty.With(Flags.Workload, workload), Environment.CurrentDirectory).Spec;
        var table = new MetricTable(1, "program", "seconds", "CPU s", "CPU ns/operation", "peak MB");
        CheckerCommand.WithFile(Draw(spec, operations, cancel), path =>
        {
            output.WriteLine($"Soak: harness check on {MetricTable.Number(operations)} operations of workload "
                + $"{workload}, a valid history of {MetricTable.Number(new FileInfo(path).Length / 1e6)} MB.");
            table.Add(["this", .. Check([.. NodeProgram.In(AppContext.BaseDirectory, "harness")], path, operations)]);
            if (baseline is not null)
            {
                table.Add(["baseline", .. Check([baseline], path, operations)]);
            }
        });
        table.Print(output);
    }

    private static string[] Check(string[] program, string path, int operations)
    {
        var clock = Stopwatch.StartNew();
        using var process = Process.Start(
            new ProcessStartInfo(program[0], [.. program[1..], "check", path]) { RedirectStandardOutput = true })!;
        process.BeginOutputReadLine();
        var bytes = 0L;
        var cpu = TimeSpan.Zero;
        try
        {
            for (; !process.WaitForExit(20); process.Refresh())
            {
                bytes = Math.Max(bytes, process.PeakWorkingSet64);
                cpu = process.TotalProcessorTime;
            }
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception)
        {
            // The process ended between two samples.
            process.WaitForExit();
        }

        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program[0]} did not find a valid history valid");
        }

        return
        [
            MetricTable.Number(clock.Elapsed.TotalSeconds, 1), MetricTable.Number(cpu.TotalSeconds, 1),
            MetricTable.Number(cpu.TotalNanoseconds / operations), MetricTable.Number(bytes / 1e6),
        ];
    }

    /// <summary>
    /// What registers answer to the workload at 100,000 operations a second, with about 64 under way. One write in
    /// 10,000 has an unknown outcome.
    /// </summary>
    private static IEnumerable<HistoryOperation> Draw(WorkloadSpec spec, int count, CancellationToken cancel)
    {
        const int GapNanos = 10_000;
        const int InFlight = 64;
        var random = new Random(42);
        var stream = new OperationStream(spec, 42);
        var values = new Dictionary<long, ulong>();
        for (var i = 0; i < count; i++)
        {
            cancel.ThrowIfCancellationRequested();
            var work = i < spec.InsertCount ? new(i, OperationType.Insert, i, 0, 0, -1) : stream.Next();
            var before = values.GetValueOrDefault(work.Key);
            var fresh = RecordValue.Identity(1, i + 1);
            var (kind, value) = work.Type switch
            {
                OperationType.Read or OperationType.Scan => (HistoryKind.Read, before),
                OperationType.Delete => (HistoryKind.Delete, 0UL),
                OperationType.CompareAndSet when before != 0 => (HistoryKind.Cas, fresh),
                _ => (HistoryKind.Write, fresh),
            };
            values[work.Key] = value;
            var effect = (long)(i + InFlight) * GapNanos;
            var start = effect - random.Next(InFlight * GapNanos);
            var end = effect + random.Next(InFlight * GapNanos);
            var outcome = kind != HistoryKind.Read && random.Next(10_000) == 0 ? Outcome.Unknown : Outcome.Ok;
            yield return new HistoryOperation(i % (2 * InFlight), kind, work.Key, value, start, end, outcome)
            {
                Expected = kind == HistoryKind.Cas ? before : 0,
                Node = i % 3,
            };
        }
    }
}
