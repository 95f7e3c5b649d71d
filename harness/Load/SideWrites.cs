using System.Text;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Makes the writes beside the load. Each has its own key, so the final read shows every loss, and no operation of the
/// workload depends on it. Thread-safe.
/// </summary>
/// <param name="record">Adds an event to the history. It is called from any thread.</param>
internal sealed class SideWrites(WorkloadSpec workload, Action<HistoryEvent> record, RunClock clock)
{
    /// <summary>The first record number. It is below <see cref="Fnv.MaxInvertible"/>, so scans can check it.</summary>
    public const long FirstKey = 4_000_000_000;

    /// <summary>The rate of each writer.</summary>
    public const int PerSecond = 5;

    public const long MeanPauseNanos = 1_000_000_000 / PerSecond;

    // These exceed the numbers of the harness and of all generators.
    private const int FirstProcess = 2_000_000_000;
    private const uint Writer = 105;

    private readonly KeyFormat _keys = workload.CreateKeyFormat();
    private int _count;

    /// <summary>The number of keys that have been given out.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Returns true if the workload's own inserts stay far below <see cref="FirstKey"/>.</summary>
    public static bool HasKeysBeside(long records) => records < FirstKey / 2;

    /// <summary>Returns the timeout of a write that must log in first.</summary>
    public static TimeSpan LoginTimeout(KvClientOptions options) =>
        ConnectionPolicy.RepeatedLoginTimeout + ConnectionPolicy.LoginTravel(options.RoundTrip);

    public async Task<SideWrite> WriteAsync(IKvClient client, TimeSpan timeout)
    {
        var write = InvocationOf(Interlocked.Increment(ref _count) - 1);
        var request = RequestOf(write, (long)timeout.TotalMicroseconds);
        request.IsWorkload = true;
        record(write);
        client.Submit(request);
        await request.Ended.Task;
        var type = request.Outcome switch
        {
            Outcome.Ok => HistoryEventType.Ok,
            Outcome.Failed or Outcome.Aborted => HistoryEventType.Fail,
            _ => HistoryEventType.Info,
        };
        var endNanos = clock.NowNanos;
        record(write with { Type = type, TimeNanos = endNanos });
        var error = type == HistoryEventType.Ok ? null : request.Reason ?? "no reason was given";
        return new SideWrite(write.TimeNanos, endNanos - write.TimeNanos, error)
        {
            Key = write.Key, Requests = request.Sends,
        };
    }

    private HistoryEvent InvocationOf(int number)
    {
        var key = FirstKey + number;
        var write = new HistoryEvent(
            FirstProcess + number, HistoryEventType.Invoke, HistoryKind.Write, key, 0, clock.NowNanos);
        if (workload.HasTransactions)
        {
            var append = new ListStep(key, _keys.Text(key)) { Appended = key };
            return write with { Kind = HistoryKind.Append, Steps = [append] };
        }

        return write with { Value = RecordValue.BaseIdentity(Writer, workload.DataSetWriter) + (ulong)number + 1 };
    }

    private Request RequestOf(HistoryEvent write, long micros)
    {
        if (write.Steps is { } steps)
        {
            return new Request { Kind = RequestKind.Transaction, Steps = steps, TimeoutMicros = micros };
        }

        var key = Encoding.ASCII.GetBytes(_keys.Text(write.Key));
        var value = new byte[RecordValue.HeaderBytes];
        RecordValue.Fill(value, write.Value, RecordValue.HashKey(key));
        return new Request { Kind = RequestKind.Put, Key = key, Value = value, TimeoutMicros = micros };
    }

    private sealed class Request : KvOperation
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override void OnCompleted() => Ended.SetResult();
    }
}
