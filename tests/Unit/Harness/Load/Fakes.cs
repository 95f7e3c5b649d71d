using System.Text;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Harness.Load;
using Testbed.Harness.Load.Workloads;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Load;

/// <summary>A clock moved by hand.</summary>
internal sealed class ManualClock() : RunClock(TimeProvider.System)
{
    public long Nanos { get; set; }

    public override long NowNanos => Nanos;
}

/// <summary>Keeps everything; fails the test when two threads are in it at once.</summary>
internal sealed class RecordingSink : IOperationSink
{
    private readonly Dictionary<int, long> _begunNanos = [];
    private int _inside;

    public List<CompletedOperation> Operations { get; } = [];

    public List<HistoryOperation> Entries { get; } = [];

    /// <summary>What the history is told, in the order of telling.</summary>
    public List<HistoryEvent> Events { get; } = [];

    public bool Overlapped { get; private set; }

    public bool IsFull { get; set; }

    public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations)
    {
        Overlapped |= Interlocked.Exchange(ref _inside, 1) != 0;
        Operations.AddRange(operations);
        foreach (var e in events)
        {
            Add(e);
        }

        Volatile.Write(ref _inside, 0);
    }

    private void Add(HistoryEvent e)
    {
        Events.Add(e);
        if (!_begunNanos.TryAdd(e.Process, e.TimeNanos) && _begunNanos.Remove(e.Process, out var begun))
        {
            Entries.Add(new HistoryOperation(e.Process, e.Kind, e.Key, e.Value, begun, e.TimeNanos, e.Outcome)
            {
                Expected = e.Expected, Session = e.Session, Node = e.Node, IsCorrupt = e.IsCorrupt,
            });
        }
    }
}

/// <summary>Counts only, so that it allocates nothing.</summary>
internal sealed class CountingSink : IOperationSink
{
    public long Operations { get; private set; }

    public void Take(ReadOnlySpan<HistoryEvent> events, ReadOnlySpan<CompletedOperation> operations) =>
        Operations += operations.Length;
}

/// <summary>
/// A store in memory behind the client's interface. Operations end at once, or wait until the test ends them;
/// a script may decide the outcome instead of the store.
/// </summary>
internal sealed class MemoryClient : IKvClient
{
    private readonly Lock _lock = new();

    public SortedDictionary<string, byte[]> Records { get; } = new(StringComparer.Ordinal);

    public Queue<KvOperation> Pending { get; } = new();

    public List<(RequestKind Kind, string Key)> Submitted { get; } = [];

    /// <summary>True: operations wait in <see cref="Pending"/>.</summary>
    public bool Manual { get; set; }

    /// <summary>The node that is said to answer reads and writes.</summary>
    public int? Node { get; set; }

    /// <summary>Decides outcomes; null leaves it to the store.</summary>
    public Func<KvOperation, Outcome?>? Script { get; set; }

    /// <summary>Answers a scan, given its start key, its limit and all records from that key.</summary>
    public Func<string, int, IEnumerable<KvEntry>, IEnumerable<KvEntry>> Scan { get; set; } =
        (_, limit, records) => records.Take(limit);

    public void Submit(KvOperation operation)
    {
        lock (_lock)
        {
            Submitted.Add((operation.Kind, Encoding.ASCII.GetString(operation.Key.Span)));
            if (Manual)
            {
                Pending.Enqueue(operation);
                return;
            }
        }

        Apply(operation);
    }

    public void EndOne()
    {
        KvOperation operation;
        lock (_lock)
        {
            operation = Pending.Dequeue();
        }

        Apply(operation);
    }

    public void EndAll()
    {
        while (Pending.Count > 0)
        {
            EndOne();
        }
    }

    public IReadOnlyDictionary<string, long> Counters() =>
        new Dictionary<string, long> { ["submitted"] = Submitted.Count };

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private void Apply(KvOperation operation)
    {
        if (Script?.Invoke(operation) is { } outcome)
        {
            operation.CompleteAs(outcome, reason: "scripted");
            return;
        }

        var key = Encoding.ASCII.GetString(operation.Key.Span);
        byte[]? found;
        bool isRefused;
        lock (_lock)
        {
            Records.TryGetValue(key, out found);
            isRefused = operation.Kind == RequestKind.CompareAndSet && !operation.Expected.Span.SequenceEqual(found);
            if (operation.Kind is RequestKind.Put or RequestKind.CompareAndSet && !isRefused)
            {
                Records[key] = operation.Value.ToArray();
            }
            else if (operation.Kind == RequestKind.Delete)
            {
                Records.Remove(key);
            }
        }

        if (operation.Kind == RequestKind.Scan)
        {
            lock (_lock)
            {
                var following = Records.Where(r => string.CompareOrdinal(r.Key, key) >= 0)
                    .Select(r => new KvEntry(Encoding.ASCII.GetBytes(r.Key), r.Value));
                operation.Entries = [.. Scan(key, operation.ScanLimit, following)];
            }

            operation.Outcome = Outcome.Ok;
            operation.OnCompleted();
            return;
        }

        var isGet = operation.Kind == RequestKind.Get;
        operation.CompleteAs(
            isRefused ? Outcome.PreconditionFailed : isGet && found is null ? Outcome.NotFound : Outcome.Ok,
            isGet ? found : null, node: (operation as LoadSlot)?.PinnedNode ?? Node);
    }
}

/// <summary>A generator with manual clock and fakes, driven step by step.</summary>
internal sealed class Bench
{
    public Bench(string workload, LoadOptions options, params string[] overrides)
        : this(WorkloadSpec.Parse(
            WorkloadFile.Shipped(workload) ?? KnownWorkloads.Find(workload)!.File, ["recordcount=100", .. overrides],
            classes: KnownWorkloads.All).Spec!, options)
    {
    }

    public Bench(WorkloadSpec spec, LoadOptions options)
    {
        Spec = spec;
        Generator = new LoadGenerator(Client, KnownWorkloads.Of(spec), options, Sink, Clock);
    }

    public ManualClock Clock { get; } = new();

    public MemoryClient Client { get; } = new();

    public RecordingSink Sink { get; } = new();

    public WorkloadSpec Spec { get; }

    public LoadGenerator Generator { get; }

    public LoadEngine Engine => Generator.Engine;

    public LoadReport Counters => Engine.Counters;

    public int Count(Outcome outcome) => Sink.Operations.Count(operation => operation.Outcome == outcome);

    /// <summary>Loads all records, each at its own time.</summary>
    public void LoadAll()
    {
        Begin(Generator.CreateInsertPhase());
        Assert.True(Engine.IsQuiet());
        Clock.Nanos += 1_000;
    }

    public T Begin<T>(T phase)
        where T : LoadPhase
    {
        Engine.Start(phase);
        Engine.Pump();
        return phase;
    }

    public void Pass(long nanos)
    {
        Clock.Nanos += nanos;
        Engine.Pump();
    }

    public ReadOnlySpan<HistoryOperation> EntriesFrom(int index) =>
        System.Runtime.InteropServices.CollectionsMarshal.AsSpan(Sink.Entries)[index..];
}
