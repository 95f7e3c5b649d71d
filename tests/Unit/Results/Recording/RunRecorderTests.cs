using System.Diagnostics;
using HdrHistogram;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Tests.Unit.Support;
using static Testbed.Tests.Unit.Results.RecordedRun;

namespace Testbed.Tests.Unit.Results;

public sealed class RunRecorderTests(ITestOutputHelper output)
{
    private const long Ms = 1_000_000;
    private const long Second = 1_000_000_000;

    [Fact]
    public void Operations_belong_to_the_phase_and_window_of_their_intended_start()
    {
        using var run = new RecordedRun();
        var worker = run.Recorder.CreateWorker();
        run.Recorder.SetPhase("load", 0);
        worker.Record(Operation(OperationType.Insert, Outcome.Ok, 50 * Ms, latency: 2 * Ms));
        run.Recorder.SetPhase("steady", Second);
        worker.Record(Operation(OperationType.Read, Outcome.Ok, Second, latency: 1 * Ms));
        worker.Record(Operation(OperationType.Read, Outcome.Ok, Second + 99 * Ms, latency: 3 * Ms));
        worker.Record(
            Operation(OperationType.Read, Outcome.NotFound, Second + 100 * Ms, latency: 5 * Ms));
        worker.Record(
            Operation(OperationType.Read, Outcome.Unknown, Second + 100 * Ms, latency: 900 * Ms,
            reason: "timed out"));
        var metrics = run.Recorder.Finish(3 * Second);

        Assert.Equal(
            [new PhaseSpan("load", 0, Second), new PhaseSpan("steady", Second, 3 * Second)], metrics.Phases);
        Assert.Equal(2 * Second, metrics.MeasuredNs);
        Assert.Equal(["load insert", "steady read", "measured read"],
            metrics.Operations.Select(row => $"{row.Phase} {row.Operation}"));
        var read = metrics.Operations[^1];
        Assert.Equal((2, 1, 0, 1), (read.Ok, read.NotFound, read.Failed, read.Unknown));
        Assert.Equal(1.5, read.GoodputPerSecond);
        // Neither the unknown operation's 900 ms nor the load's insert is part of it.
        Assert.InRange(read.LatencyMaxUs!.Value, 5000, 5010);
        Assert.InRange(read.LatencyP50Us!.Value, 3000, 3005);
        Assert.InRange(read.LatencyMeanUs!.Value, 2995, 3005);
        Assert.Equal([KeyValuePair.Create("timed out", 1L)], metrics.Reasons);

        Assert.Equal(
            [
                new WindowRow(0, "load", "insert", "ok", 1, 2000, 2000, 2000, 2000, 2000),
                new WindowRow(Second, "steady", "read", "ok", 2, 1000, 3000, 3000, 1000, 3000),
                new WindowRow(
                    Second + 100 * Ms, "steady", "read", "not-found", 1, 5000, 5000, 5000, 5000, 5000),
                new WindowRow(Second + 100 * Ms, "steady", "read", "unknown", 1, 900_000, 900_000, 900_000,
                    900_000, 900_000),
            ],
            run.DirectoryPath.ReadWindows());
        Assert.Empty(Directory.GetFiles(run.DirectoryPath.FullPath, "*.partial"));
    }

    [Fact]
    public void Latency_counts_from_the_intended_start_service_from_the_actual_and_lag_is_between()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        run.Recorder.CreateWorker().Record(new CompletedOperation
        {
            Type = OperationType.Update, Outcome = Outcome.Ok, IntendedNanos = 0,
            StartNanos = 4 * Ms,
            EndNanos = 10 * Ms,
        });
        var metrics = run.Recorder.Finish(Second);
        var last = run.DirectoryPath.ReadLatency()
            .Where(row => row is { Phase: "measured", Percentile: 100 })
            .ToDictionary(row => row.Kind, row => row.ValueUs);
        Assert.InRange(last["latency"], 10_000, 10_010);
        Assert.InRange(last["service"], 6_000, 6_006);
        Assert.InRange(last["lag"], 4_000, 4_004);
        Assert.InRange(metrics.ScheduleLagP99Ns!.Value, 4 * Ms, 4 * Ms + 4_000);
    }

    [Fact]
    public void Shed_operations_are_counted_and_have_no_latency()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        var worker = run.Recorder.CreateWorker();
        worker.Record(Operation(OperationType.Read, Outcome.Shed, 0, 0));
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 0, Ms));
        var metrics = run.Recorder.Finish(Second);
        Assert.Equal((2, 1), (metrics.Offered, metrics.Attempted));
        Assert.Equal(1, metrics.Operations[^1].Shed);
        Assert.DoesNotContain(run.DirectoryPath.ReadLatency(), row => row.Outcome == "shed");
        Assert.Null(Assert.Single(run.DirectoryPath.ReadWindows(), row => row.Outcome == "shed").LatencyP50Us);
    }

    [Fact]
    public void Times_out_of_range_are_clamped_and_counted()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        var worker = run.Recorder.CreateWorker();
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 0, latency: -5));
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 0, latency: 7200 * Second));
        var metrics = run.Recorder.Finish(Second);
        Assert.Equal(4, metrics.Clamped);
        Assert.InRange(metrics.Operations[^1].LatencyMaxUs!.Value, 3.59e9, 3.61e9);
    }

    [Fact]
    public void A_run_without_operations_has_empty_metrics()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        var metrics = run.Recorder.Finish(Second);
        Assert.Empty(metrics.Operations);
        Assert.Null(metrics.ScheduleLagP99Ns);
        Assert.Empty(run.DirectoryPath.ReadLatency());
        Assert.Empty(run.DirectoryPath.ReadWindows());
    }

    [Fact]
    public void A_window_is_written_while_running_once_it_is_old_and_late_operations_follow_at_the_end()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        var worker = run.Recorder.CreateWorker();
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 10 * Ms, Ms));
        run.Recorder.Collect(5 * Second + 99 * Ms);
        Assert.Empty(run.DirectoryPath.ReadWindows());
        run.Recorder.Collect(5 * Second + 100 * Ms);
        Assert.Single(run.DirectoryPath.ReadWindows());

        // A phase set after the fact still gets what is not yet written.
        worker.Record(Operation(OperationType.Read, Outcome.Ok, 2 * Second, Ms));
        run.Recorder.Collect(6 * Second);
        run.Recorder.SetPhase("fault", 2 * Second - Ms);
        worker.Record(Operation(OperationType.Read, Outcome.Unknown, 20 * Ms, 6 * Second));
        var metrics = run.Recorder.Finish(7 * Second);
        Assert.Equal(
            [(0L, "ok"), (2 * Second, "ok"), (0L, "unknown")],
            run.DirectoryPath.ReadWindows().Select(row => (row.TNs, row.Outcome)));
        Assert.Equal(["steady", "fault", "measured"], metrics.Operations.Select(row => row.Phase));
        Assert.Equal((1, 1), (metrics.Operations[0].Ok, metrics.Operations[0].Unknown));
    }

    [Fact]
    public void An_interrupted_recording_leaves_what_was_collected()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        run.Recorder.CreateWorker().Record(Operation(OperationType.Read, Outcome.Ok, 0, Ms));
        run.Recorder.Dispose();
        Assert.Single(run.DirectoryPath.ReadWindows());
        Assert.True(File.Exists(run.DirectoryPath.WindowsPath + PartialFile.Suffix));
        using var log = File.OpenRead(run.DirectoryPath.HistogramsPath + PartialFile.Suffix);
        using var reader = new HistogramLogReader(log);
        Assert.NotEmpty(reader.ReadHistograms().ToList());
    }

    [Fact]
    public void The_status_line_gets_rates_of_the_last_second()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        var worker = run.Recorder.CreateWorker();
        run.Recorder.Collect(0);
        for (var i = 0; i < 100; i++)
        {
            worker.Record(
                Operation(OperationType.Read, i < 90 ? Outcome.Ok : Outcome.Failed, i, Ms));
        }

        run.Recorder.Collect(2 * Second);
        var live = run.Recorder.Live;
        Assert.Equal(("steady", 45.0, 90, 10), (live.Phase, live.GoodputPerSecond, live.Ok, live.Failures));
        Assert.InRange(live.ReadP99Us!.Value, 1000, 1001);
    }

    [Fact]
    public void Workers_record_at_once_and_nothing_is_lost()
    {
        using var run = new RecordedRun();
        run.Recorder.SetPhase("steady", 0);
        run.Recorder.Start();
        const int Each = 150_000;
        Parallel.For(0, 3, index =>
        {
            var worker = run.Recorder.CreateWorker();
            for (var i = 0; i < Each; i++)
            {
                worker.Record(
                    Operation((OperationType)index, Outcome.Ok, i * 1000L, (i % 977) * 1000L));
            }
        });
        var metrics = run.Recorder.Finish(Second);
        var measured = metrics.Operations.Where(row => row.Phase == "measured").ToList();
        Assert.Equal([Each, Each, Each], measured.Select(row => row.Ok));
        Assert.Equal(3 * Each, run.DirectoryPath.ReadWindows().Sum(row => row.Count));
        Assert.Null(metrics.Problem);
    }

    [Fact]
    public void Recording_allocates_nothing_once_its_memory_is_there()
    {
        using var run = new RecordedRun();
        var worker = run.Recorder.CreateWorker();
        var operation = Operation(OperationType.Read, Outcome.Ok, 0, Ms);
        void Turn()
        {
            for (var i = 0; i < 20_000; i++)
            {
                worker.Record(operation);
            }
        }

        Turn();
        run.Recorder.Collect(0);
        Turn();
        run.Recorder.Collect(0);
        var min = long.MaxValue;
        for (var round = 0; round < 8 && min > 0; round++)
        {
            run.Recorder.Collect(0);
            var start = Stopwatch.GetTimestamp();
            min = Math.Min(min, Allocation.Min(Turn, rounds: 1));
            var elapsed = Stopwatch.GetElapsedTime(start);
            output.WriteLine($"{elapsed.TotalNanoseconds / 20_000:F1} ns per record");
        }

        Assert.Equal(0, min);
    }
}
