using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>Records requests and completed operations in the counters, the metrics and the history.</summary>
internal sealed class OperationReporter(IOperationSink sink, bool recordsNodes)
{
    private const string NeverEnded = "the client never completed the operation";
    private const int BatchLength = 128;

    // Report in batches, because taking the sink's lock costs more than adding one entry.
    private readonly HistoryEvent[] _events = new HistoryEvent[BatchLength];
    private readonly CompletedOperation[] _operations = new CompletedOperation[BatchLength];
    private int _eventCount;
    private int _operationCount;

    /// <summary>The counters of the current phase.</summary>
    public LoadReport Counters { get; set; } = new();

    /// <summary>Records a request's invocation in the history, just before it is sent.</summary>
    public void Sending(LoadSlot slot) => Record(slot, slot.RequestNanos, HistoryEventType.Invoke);

    /// <summary>
    /// Records a request's completion in the history. Returns true if its outcome is unknown, in which case its process
    /// id must not be reused.
    /// </summary>
    public bool Answered(LoadSlot slot)
    {
        if (slot.RecordedAs == HistoryKind.Scan)
        {
            Record(slot, slot.EndNanos, slot.Scanned is null ? HistoryEventType.Fail : HistoryEventType.Ok);
            return false;
        }

        // Record "not found" as a success. Also record a read of another key's value as a success, so that the checker
        // can report which write it came from.
        var type = OutcomeOf(slot) switch
        {
            Outcome.NotFound when slot.Kind == RequestKind.CompareAndSet => HistoryEventType.Fail,
            Outcome.Ok or Outcome.NotFound => HistoryEventType.Ok,
            Outcome.Corrupt when slot.Check == RecordCheck.OtherKey => HistoryEventType.Ok,
            Outcome.Unknown => HistoryEventType.Info,
            _ => HistoryEventType.Fail,
        };
        Record(slot, slot.EndNanos, type);
        return type == HistoryEventType.Info;
    }

    /// <summary>Returns true if an application would try the operation again after its last request.</summary>
    public static bool HasFailed(LoadSlot slot) =>
        !IsFill(slot) && OutcomeOf(slot) is Outcome.Failed or Outcome.Unknown;

    /// <summary>Records the metrics of an operation after its last request, and returns its outcome.</summary>
    public Outcome Ended(LoadSlot slot)
    {
        // Count a cache miss even if the write that fills the cache fails. Otherwise a cache that rejects writes would
        // appear to have a 100% hit ratio.
        var outcome = IsFill(slot) ? Outcome.NotFound : OutcomeOf(slot);
        if (outcome == Outcome.Failed && slot.MayHaveWritten)
        {
            outcome = Outcome.Unknown;
        }

        if (outcome == Outcome.Ok && slot.Kind == RequestKind.Get)
        {
            var bytes = slot.Result.Length;
            Counters.ReadBytes += bytes;
            Counters.TinyReadBytes += bytes <= KvClientOptions.WholeValueBytes ? bytes : 0;
        }

        Metrics(slot, outcome, slot.EndNanos, slot.Degraded || slot.FirstDegraded, slot.Reason);
        if (IsFill(slot))
        {
            // The read's counts already include the fill's requests.
            var fill = new SendCounts { Unsent = slot.Sends == 0 ? (byte)1 : (byte)0 };
            NextOperation() = new CompletedOperation
            {
                Type = OperationType.Update,
                Outcome = OutcomeOf(slot),
                IsFill = true,
                IntendedNanos = slot.RequestNanos,
                StartNanos = slot.RequestNanos,
                EndNanos = slot.EndNanos,
                QueuedNanos = slot.QueuedNanos,
                EndedInQueue = slot.WasHeldBack,
                Sent = fill,
                Node = (byte?)slot.Node,
                Reason = slot.Reason,
            };
        }

        return outcome;
    }

    /// <summary>Records a request that the client never completed. A write's outcome remains unknown.</summary>
    public void Abandoned(LoadSlot slot, long nowNanos)
    {
        Record(slot, nowNanos, slot.IsRead ? HistoryEventType.Fail : HistoryEventType.Info);
        Metrics(slot, Outcome.Unknown, nowNanos, degraded: false, NeverEnded);
    }

    /// <summary>Records an operation that was not sent because too many are in flight.</summary>
    public void Shed(in WorkloadOperation operation, long intendedNanos, long nowNanos) =>
        NextOperation() = new CompletedOperation
        {
            Type = operation.Type,
            Outcome = Outcome.Shed,
            IntendedNanos = intendedNanos,
            StartNanos = nowNanos,
            EndNanos = nowNanos,
        };

    /// <summary>Passes the buffered events and operations to the sink.</summary>
    public void Flush()
    {
        (var events, var operations, _eventCount, _operationCount) = (_eventCount, _operationCount, 0, 0);
        if (events + operations > 0)
        {
            sink.Take(_events.AsSpan(0, events), _operations.AsSpan(0, operations));
        }
    }

    private ref CompletedOperation NextOperation()
    {
        if (_operationCount == BatchLength)
        {
            Flush();
        }

        return ref _operations[_operationCount++];
    }

    private ref HistoryEvent NextEvent()
    {
        if (_eventCount == BatchLength)
        {
            Flush();
        }

        return ref _events[_eventCount++];
    }

    private void Metrics(LoadSlot slot, Outcome outcome, long endNanos, bool degraded, string? reason)
    {
        Counters.Ok += outcome == Outcome.Ok ? 1 : 0;
        Counters.NotFound += outcome == Outcome.NotFound ? 1 : 0;
        Counters.EndNanos = Math.Max(Counters.EndNanos, endNanos);
        NextOperation() = new CompletedOperation
        {
            Type = slot.Work.Type,
            Outcome = outcome,
            IntendedNanos = slot.IntendedNanos,
            StartNanos = slot.StartNanos,
            EndNanos = endNanos,
            QueuedNanos = slot.EarlierQueuedNanos + slot.QueuedNanos,
            EndedInQueue = slot.WasHeldBack && !outcome.IsAnswer() && !slot.HasStoreFailed,
            WasShed = slot.WasEverShed,
            Sent = slot.Sent,
            Node = (byte?)(slot.Abandoned ? null : slot.Node),
            Retries = slot.Retries,
            Degraded = degraded,
            Reason = outcome == Outcome.Corrupt
                ? slot.Check == RecordCheck.OtherKey ? "value belongs to another key" : "value fails its checksum"
                : outcome == Outcome.NotFound ? null : reason,
        };
    }

    private void Record(LoadSlot slot, long nanos, HistoryEventType type)
    {
        var kind = slot.RecordedAs;

        // Only a successful read has a value.
        var value = kind == HistoryKind.Read && type != HistoryEventType.Ok ? 0 : slot.Identity;
        var hasNode = recordsNodes && type != HistoryEventType.Invoke && !slot.Abandoned;
        NextEvent() = new HistoryEvent(slot.Process, type, kind, slot.Work.Key, value, nanos)
        {
            Expected = slot.ExpectedIdentity,
            Steps = slot.Work.Steps is not null && type == HistoryEventType.Ok ? slot.Steps : slot.Work.Steps,
            Scan = kind == HistoryKind.Scan && type == HistoryEventType.Ok ? slot.Scanned : null,
            Session = slot.Session,
            Node = hasNode ? (byte?)slot.Node : null,
            IsCorrupt = type == HistoryEventType.Fail && slot.Check != RecordCheck.Whole,
        };
    }

    private static bool IsFill(LoadSlot slot) => slot.Kind == RequestKind.Put && slot.Work.FillsMiss;

    /// <summary>Returns the outcome of the latest request.</summary>
    public static Outcome OutcomeOf(LoadSlot slot) => slot.Outcome switch
    {
        Outcome.Ok => slot.Check == RecordCheck.Whole ? Outcome.Ok : Outcome.Corrupt,
        Outcome.NotFound when slot.Kind != RequestKind.Put => Outcome.NotFound,

        // A failed comparison is a normal result: the expected value was not found.
        Outcome.PreconditionFailed when slot.Kind == RequestKind.CompareAndSet => Outcome.NotFound,
        Outcome.Failed or Outcome.Aborted => slot.Outcome,

        // A read has no side effects, so it counts as failed rather than unknown.
        _ => slot.IsRead ? Outcome.Failed : Outcome.Unknown,
    };
}
