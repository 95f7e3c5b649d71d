using Testbed.Checker;
using Testbed.Client;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Load;

/// <summary>
/// Says what an ended request or operation means, to the counters, the figures and the history.
/// </summary>
internal sealed class OperationReporter(IOperationSink sink)
{
    private const string NeverEnded = "the client never ended it";

    /// <summary>Counters of the phase under way.</summary>
    public LoadCounters Counters { get; set; } = new();

    /// <summary>A request is about to be sent.</summary>
    public void Sending(LoadSlot slot)
    {
        if (slot.Kind != RequestKind.Scan)
        {
            sink.Invoked(new HistoryEvent(
                slot.Process, HistoryEventType.Invoke, KindOf(slot), slot.Work.Key,
                slot.Kind == RequestKind.Put ? slot.WriteIdentity : 0, slot.RequestNanos));
        }
    }

    /// <summary>
    /// A request ended: appends it to the history. True when its effect is unknown, so its process is used
    /// up.
    /// </summary>
    public bool Answered(LoadSlot slot)
    {
        Outcome outcome;
        ulong value = 0;
        switch (slot.Kind)
        {
            case RequestKind.Get:
                var answered = slot.Outcome == Outcome.NotFound
                    || (slot.Outcome == Outcome.Ok && slot.Check != RecordCheck.Corrupt);
                outcome = answered ? Outcome.Ok : Outcome.Failed;
                value = answered && slot.Outcome == Outcome.Ok ? slot.ReadIdentity : 0;
                break;
            case RequestKind.Put:
                value = slot.WriteIdentity;
                outcome = OutcomeOf(slot);
                break;
            case RequestKind.Delete:
                // The key is absent now, whether or not it was there.
                outcome = slot.Outcome == Outcome.NotFound ? Outcome.Ok : OutcomeOf(slot);
                break;
            default:
                // No claim is made on scans.
                return false;
        }

        sink.History(new HistoryOperation(
            slot.Process, KindOf(slot), slot.Work.Key, value, slot.RequestNanos, slot.EndNanos, outcome));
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

        Figures(slot, outcome, slot.EndNanos, slot.Degraded || slot.FirstDegraded, slot.Reason);
        return outcome;
    }

    /// <summary>The client never ended the request: a write counts as unknown for good.</summary>
    public void Abandoned(LoadSlot slot, long nowNanos)
    {
        if (slot.Kind != RequestKind.Scan)
        {
            // A read that gave no answer says nothing.
            var isRead = slot.Kind == RequestKind.Get;
            sink.History(new HistoryOperation(
                slot.Process, KindOf(slot), slot.Work.Key,
                slot.Kind == RequestKind.Put ? slot.WriteIdentity : 0,
                slot.RequestNanos, nowNanos, isRead ? Outcome.Failed : Outcome.Unknown));
        }

        Figures(slot, Outcome.Unknown, nowNanos, degraded: false, NeverEnded);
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

    private void Figures(LoadSlot slot, Outcome outcome, long endNanos, bool degraded, string? reason)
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

    private static HistoryKind KindOf(LoadSlot slot) => slot.Kind switch
    {
        RequestKind.Get => HistoryKind.Read,
        RequestKind.Put => HistoryKind.Write,
        _ => HistoryKind.Delete,
    };

    private static Outcome OutcomeOf(LoadSlot slot)
    {
        var isWrite = slot.Kind is RequestKind.Put or RequestKind.Delete;
        return slot.Outcome switch
        {
            Outcome.Ok when !isWrite && slot.Check != RecordCheck.Whole => Outcome.Corrupt,
            Outcome.Ok => Outcome.Ok,
            Outcome.NotFound when slot.Kind != RequestKind.Put => Outcome.NotFound,
            Outcome.Failed => Outcome.Failed,

            // A read has no effect that could be unknown.
            _ => isWrite ? Outcome.Unknown : Outcome.Failed,
        };
    }
}
