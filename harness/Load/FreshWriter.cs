using System.Collections.Concurrent;
using System.Text;
using Testbed.Checker;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Machine.Timing;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Writes beside the load as an application does that connects for each request. A proxy may send new connections to a
/// second primary, which the load's kept connections never reach. Each write has its own key, so the final read shows
/// every loss, and no operation of the workload depends on it.
/// </summary>
/// <param name="options">The options of the load's client, with only the addresses to write to.</param>
/// <param name="maxConnections">While this many are in use, no write begins.</param>
/// <param name="record">Adds an event to the history. It is called from any thread.</param>
internal sealed class FreshWriter(
    WorkloadSpec workload, KvClientOptions options, int maxConnections, Func<KvClientOptions, IKvClient> connect,
    Action<HistoryEvent> record, RunClock clock)
{
    /// <summary>The first record number. It is below <see cref="Fnv.MaxInvertible"/>, so scans can check it.</summary>
    public const long FirstKey = 4_000_000_000;

    public const int PerSecond = 5;

    // These exceed the numbers of the harness and of all generators.
    private const int FirstProcess = 2_000_000_000;
    private const uint Writer = 105;

    private const long MeanPauseNanos = 1_000_000_000 / PerSecond;

    private readonly KeyFormat _keys = workload.CreateKeyFormat();
    private readonly TimeSpan _timeout =
        ConnectionPolicy.RepeatedLoginTimeout + ConnectionPolicy.LoginTravel(options.RoundTrip);

    private readonly ConcurrentQueue<FreshWrite> _measured = new();
    private int _attempted;
    private long _acknowledged;
    private long _requests;
    private long _connections;

    /// <summary>Read this only after the writer has ended.</summary>
    public FreshWriteMetrics Metrics => new(_attempted, _acknowledged, _requests, _connections);

    /// <inheritdoc cref="Metrics"/>
    public FreshLog Log => new([.. _measured.OrderBy(write => write.SentNanos)], options.Nodes.Count);

    /// <summary>Returns true if the workload's own inserts stay far below <see cref="FirstKey"/>.</summary>
    public static bool HasKeysBeside(long records) => records < FirstKey / 2;

    /// <summary>Writes until the load ends, and then waits for the writes in flight.</summary>
    /// <param name="written">Receives the keys at the end, when the load no longer changes it.</param>
    public async Task RunAsync(Task load, long measuredFromNanos, WrittenKeys written)
    {
        var random = new SeededRandom(options.Seed);
        List<Task> writes = [];
        while (!load.IsCompleted)
        {
            writes.RemoveAll(write => write.IsCompletedSuccessfully);
            if (writes.Count < maxConnections)
            {
                writes.Add(WriteAsync(_attempted++, isMeasured: clock.NowNanos >= measuredFromNanos, load));
            }

            // At fixed intervals, we could take turns with another client at a round-robin balancer.
            var pause = (MeanPauseNanos / 2) + random.Below(MeanPauseNanos);
            await Task.WhenAny(load, clock.DelayUntilAsync(clock.NowNanos + pause, CancellationToken.None));
        }

        written.SetDistant(FirstKey, _attempted);
        await Task.WhenAll(writes);
    }

    private async Task WriteAsync(int number, bool isMeasured, Task load)
    {
        var address = options.Nodes[number % options.Nodes.Count];
        await using var client = connect(options with { Nodes = [address], IsSingleUse = true });
        var write = InvocationOf(number);
        var request = RequestOf(write);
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
        record(write with { Type = type, TimeNanos = clock.NowNanos });
        Interlocked.Add(ref _acknowledged, type == HistoryEventType.Ok ? 1 : 0);
        if (isMeasured)
        {
            var error = type == HistoryEventType.Ok ? null : request.Reason ?? "no reason was given";
            _measured.Enqueue(new FreshWrite(write.TimeNanos, clock.NowNanos - write.TimeNanos, error));
            Interlocked.Add(ref _requests, request.Sends);
            Interlocked.Add(ref _connections, client.Counters().GetValueOrDefault(ClientCounterNames.Connections));
        }

        // A write that waits for a standby keeps its place on the server, even if we close its connection.
        if (client is ExternalClient external)
        {
            await Task.WhenAny(external.SettleAsync(), load);
        }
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

    private Request RequestOf(HistoryEvent write)
    {
        var micros = (long)_timeout.TotalMicroseconds;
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
