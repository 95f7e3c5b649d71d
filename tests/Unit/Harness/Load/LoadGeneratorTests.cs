using Testbed.Benchmarks.Support;
using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Results;
using Testbed.Tests.Unit.Support;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

/// <summary>The generator with its own threads and clock, and clients that end operations at once.</summary>
public sealed class LoadGeneratorTests
{
    private const long HourNanos = 3_600_000_000_000;

    [Fact]
    public async Task An_open_loop_run_offers_the_rate_and_ends()
    {
        var sink = new RecordingSink();
        var generator = Generator(
            "b", new LoadOptions { Shape = LoadShape.Of(5000), Seed = 1 }, sink, new MemoryClient());
        var loaded = await generator.LoadRecordsAsync(TestContext.Current.CancellationToken);
        var run = await generator.RunAsync(300_000_000, 0, null, TestContext.Current.CancellationToken);
        var read = await generator.ReadAllAsync(null, TestContext.Current.CancellationToken);
        Assert.Equal((1000, 1000), (loaded.Ok, loaded.Attempted));
        Assert.InRange(run.Offered, 1300, 1700);
        Assert.Equal(run.Offered, run.Ok);
        Assert.Equal((1000, 0), (read.Ok, read.Unfinished));
        Assert.Equal(loaded.Ok + run.Ok + read.Ok, sink.Operations.Count);
        Assert.False(sink.Overlapped);
    }

    [Fact]
    public async Task The_read_of_all_keys_sums_the_lengths_that_were_really_written()
    {
        var client = new MemoryClient();
        var spec = WorkloadSpec.Parse(WorkloadFile.Shipped("a")!,
            ["recordcount=500", "fieldcount=1", "fieldlengthdistribution=uniform", "minfieldlength=1",
                "fieldlength=200"]).Spec!;
        var generator = new LoadGenerator(
            client, new YcsbWorkload(spec), new LoadOptions { Shape = LoadShape.Of(100), Seed = 1 },
            new CountingSink(), new RunClock(TimeProvider.System));
        await generator.LoadRecordsAsync(TestContext.Current.CancellationToken);
        var read = await generator.ReadAllAsync(null, TestContext.Current.CancellationToken);
        var lengths = client.Records.Values.Select(v => (long)v.Length).ToList();
        Assert.True(lengths.Distinct().Count() > 50, "lengths differ");
        Assert.Equal(lengths.Sum(), read.ReadBytes);
        Assert.Equal(lengths.Where(l => l <= 64).Sum(), read.TinyReadBytes);
    }

    [Fact]
    public async Task A_closed_loop_run_with_a_client_of_many_threads_reports_one_at_a_time()
    {
        var sink = new RecordingSink();
        var generator = Generator(
            "a", new LoadOptions { Clients = 16, Seed = 1 }, sink, new PoolClient(new MemoryClient()));
        await generator.LoadRecordsAsync(TestContext.Current.CancellationToken);
        var run = await generator.RunAsync(2_000_000_000, 0, null, TestContext.Current.CancellationToken);
        Assert.True(run.Ok > 100);
        Assert.Equal(run.Ok, run.Attempted);
        Assert.False(sink.Overlapped);
        var byProcess = sink.Entries.GroupBy(e => e.Process);
        Assert.All(byProcess, p => Assert.True(
            p.Zip(p.Skip(1)).All(pair => pair.First.CompleteNanos <= pair.Second.InvokeNanos)));
        var latest = long.MinValue;
        var (open, maxOpen) = (new HashSet<int>(), 0);
        foreach (var e in sink.Events)
        {
            var begins = e.Type == HistoryEventType.Invoke;
            Assert.True(begins ? open.Add(e.Process) : open.Remove(e.Process));
            Assert.True(!begins || e.TimeNanos >= latest, "a beginning before an end that was told earlier");
            maxOpen = e.TimeNanos < run.StartNanos ? 0 : Math.Max(maxOpen, open.Count);
            latest = begins ? latest : Math.Max(latest, e.TimeNanos);
        }

        Assert.Equal((0, 16), (open.Count, maxOpen));
    }

    [Fact]
    public async Task A_cancelled_run_ends_early_with_its_report()
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(
            TestContext.Current.CancellationToken);
        var sink = new CancellingSink(cancel);
        var generator = Generator(
            "c", new LoadOptions { Shape = LoadShape.Of(2000), Seed = 1 }, sink, new NoOpClient());
        var run = await generator.RunAsync(HourNanos, 0, null, cancel.Token);
        Assert.True(run.Interrupted);
        Assert.Equal(run.Attempted, run.NotFound);
    }

    [Fact]
    public async Task What_the_sink_throws_comes_out_of_the_phase()
    {
        var generator = Generator(
            "c", new LoadOptions { Clients = 2, Seed = 1 }, new ThrowingSink(), new NoOpClient());
        var thrown = await Assert.ThrowsAsync<IOException>(
            () => generator.RunAsync(HourNanos, 0, null, TestContext.Current.CancellationToken));
        Assert.Equal("disk full", thrown.Message);
    }

    [Theory]
    [InlineData("b", 0)]
    [InlineData("b", 1024)]
    [InlineData("a", 1024)]
    [InlineData("f", 1024)]
    public void An_operation_allocates_nothing(string workload, int valueBytes)
    {
        var clock = new CountedClock();
        var sink = new CountingSink();
        var options = new LoadOptions { Clients = 16, LoadConcurrency = 16, Seed = 1 };
        var generator = new LoadGenerator(new NoOpClient(valueBytes), Ycsb(workload), options, sink, clock);
        long Allocated(long operations)
        {
            var phase = generator.CreateClosedPhase(operations);
            generator.Engine.Start(phase);
            var bytes = Allocation.Min(generator.Engine.Pump, rounds: 1);
            Assert.True(generator.Engine.IsQuiet());
            return bytes;
        }

        Allocated(20_000);
        var operationsBefore = sink.Operations;
        var min = long.MaxValue;
        for (var round = 0; round < 8 && min > 0; round++)
        {
            min = Math.Min(min, Allocated(20_000));
        }

        Assert.Equal(0, min);
        Assert.True(sink.Operations - operationsBefore > 8_000);
    }

    [Fact]
    public void Large_values_bound_the_operations_in_flight()
    {
        var options = new LoadOptions { Shape = LoadShape.Of(10), MaxInFlight = 1000, MaxBufferBytes = 10
            << 20, Seed = 1 };
        var generator = new LoadGenerator(
            new NoOpClient(), Ycsb("a", "valuesize=1048576"), options, new CountingSink(), new RunClock(TimeProvider.System));
        Assert.Equal(10, generator.PeakInFlight);
    }

    private static LoadGenerator Generator(
        string workload, LoadOptions options, IOperationSink sink, IKvClient client) =>
        new(client, Ycsb(workload), options, sink, new RunClock(TimeProvider.System));

    private static YcsbWorkload Ycsb(string workload, params string[] properties) =>
        new(WorkloadSpec.Parse(WorkloadFile.Shipped(workload)!, properties).Spec!);

    /// <summary>Moves by one with every look, so that a phase of n ns does about n operations.</summary>
    private sealed class CountedClock() : RunClock(TimeProvider.System)
    {
        private long _now;

        public override long NowNanos => _now++;
    }

    private sealed class CancellingSink(CancellationTokenSource cancel) : IOperationSink
    {
        private int _count;

        public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
        {
            _count += operations.Length;
            if (_count >= 20)
            {
                cancel.Cancel();
            }
        }
    }

    private sealed class ThrowingSink : IOperationSink
    {
        public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations) =>
            throw new IOException("disk full");
    }

    /// <summary>Ends operations on threads of the pool.</summary>
    private sealed class PoolClient(IKvClient inner) : IKvClient
    {
        public void Submit(KvOperation operation) =>
            ThreadPool.UnsafeQueueUserWorkItem(
                static o => o.inner.Submit(o.operation), (inner, operation), preferLocal: false);

        public IReadOnlyDictionary<string, long> Counters() => inner.Counters();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
