using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Says what an ended request or operation means, to the counters, the metrics and the history.
/// </summary>
internal sealed class OperationReporter(IOperationSink sink)
{
    private const string NeverEnded = "the client never ended it";

    /// <summary>Counters of the phase under way.</summary>
    public LoadCounters Counters { get; set; } = new();

    /// <summary>A request is about to be sent.</summary>
    public void Sending(LoadSlot slot)
    {
        if (slot.RecordedAs is { } kind)
        {
            sink.Invoked(new HistoryEvent(
                slot.Process, HistoryEventType.Invoke, kind, slot.Work.Key, slot.Identity,
                slot.RequestNanos));
        }
    }

    /// <summary>
    /// A request ended: appends it to the history. True when its effect is unknown, so its process is used
    /// up.
    /// </summary>
    public bool Answered(LoadSlot slot)
    {
        // "Not found" is an answer. A value of another key has an identity, which the checker will trace.
        var outcome = OutcomeOf(slot) switch
        {
            Outcome.NotFound => Outcome.Ok,
            Outcome.Corrupt => slot.Check == RecordCheck.OtherKey ? Outcome.Ok : Outcome.Failed,
            var other => other,
        };
        Record(slot, slot.EndNanos, outcome);
        return outcome == Outcome.Unknown;
    }

    /// <summary>An operation ended, with its last request.</summary>
    public Outcome Ended(LoadSlot slot)
    {
        var outcome = OutcomeOf(slot);
        if (outcome == Outcome.Ok && slot.Kind == RequestKind.Get)
        {
            var bytes = slot.Result.Length;
            Counters.ReadBytes += bytes;
            Counters.TinyReadBytes += bytes <= KvClientOptions.WholeValueBytes ? bytes : 0;
        }

        Metrics(slot, outcome, slot.EndNanos, slot.Degraded || slot.FirstDegraded, slot.Reason);
        return outcome;
    }

    /// <summary>The client never ended the request: a write counts as unknown for good.</summary>
    public void Abandoned(LoadSlot slot, long nowNanos)
    {
        Record(slot, nowNanos, IsWrite(slot) ? Outcome.Unknown : Outcome.Failed);
        Metrics(slot, Outcome.Unknown, nowNanos, degraded: false, NeverEnded);
    }

    /// <summary>An operation was not sent because too many are in flight.</summary>
    public void Shed(in WorkloadOperation operation, long intendedNanos, long nowNanos)
    {
        Counters.ByOutcome[(int)Outcome.Shed]++;
        sink.Completed(new CompletedOperation
        {
            Type = operation.Type,
            Outcome = Outcome.Shed,
            IntendedNanos = intendedNanos,
            StartNanos = nowNanos,
            EndNanos = nowNanos,
        });
    }

    private void Metrics(LoadSlot slot, Outcome outcome, long endNanos, bool degraded, string? reason)
    {
        Counters.ByOutcome[(int)outcome]++;
        Counters.EndNanos = Math.Max(Counters.EndNanos, endNanos);
        sink.Completed(new CompletedOperation
        {
            Type = slot.Work.Type,
            Outcome = outcome,
            IntendedNanos = slot.IntendedNanos,
            StartNanos = slot.StartNanos,
            EndNanos = endNanos,
            Degraded = degraded,
            Reason = outcome == Outcome.Corrupt
                ? slot.Check == RecordCheck.OtherKey ? "value of another key" : "value fails its checksum"
                : reason,
        });
    }

    private void Record(LoadSlot slot, long endNanos, Outcome outcome)
    {
        if (slot.RecordedAs is { } kind)
        {
            // A read that gave no answer says nothing.
            var value = kind == HistoryKind.Read && outcome != Outcome.Ok ? 0 : slot.Identity;
            sink.History(new HistoryOperation(
                slot.Process, kind, slot.Work.Key, value, slot.RequestNanos, endNanos, outcome));
        }
    }

    private static bool IsWrite(LoadSlot slot) => slot.Kind is not (RequestKind.Get or RequestKind.Scan);

    private static Outcome OutcomeOf(LoadSlot slot) => slot.Outcome switch
    {
        Outcome.Ok => slot.Check == RecordCheck.Whole ? Outcome.Ok : Outcome.Corrupt,
        Outcome.NotFound when slot.Kind != RequestKind.Put => Outcome.NotFound,
        Outcome.Failed => Outcome.Failed,

        // A read has no effect that could be unknown.
        _ => IsWrite(slot) ? Outcome.Unknown : Outcome.Failed,
    };
}
