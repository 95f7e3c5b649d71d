using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Faults;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Series.Hunting;

/// <summary>Selects the operations of a history that explain a finding.</summary>
internal static class FindingEvidence
{
    /// <summary>
    /// Returns a counterexample that demonstrates the failure, or null if the failure is not an incorrect response.
    /// </summary>
    public static Counterexample? ExampleOf(Cause cause, PromiseCheck promises) => cause switch
    {
        { Kind: CauseKind.CorruptRead } => promises.CounterexampleOf(Promise.Linearizable),

        // Prefer a lost write, because the smallest counterexample for data loss often looks like a mere stale read.
        { Promise: Promise.Linearizable } =>
            promises.CounterexampleOf(Promise.NoLostWrites) ?? promises.CounterexampleOf(Promise.Linearizable),
        { Promise: { } broken } => promises.CounterexampleOf(broken),
        _ => null,
    };

    /// <summary>
    /// Reclassifies a stale read as a lost write if all nodes went down between the write and the read, and the value
    /// was never seen again. The checker alone reports a loss only if nothing could have overwritten the value.
    /// </summary>
    public static Violation AsLossIfGone(
        Violation violation, IEnumerable<HistoryOperation> history, IEnumerable<FaultRow> faults, int nodes)
    {
        if (violation is not { Kind: ViolationKind.StaleRead, Offending: { } read, StalenessNanos: { } age })
        {
            return violation;
        }

        var answer = read.Kind == HistoryKind.Cas ? read.Expected : read.Value;
        var newer = violation.Operations
            .Where(each => each.CompleteNanos == read.InvokeNanos - age && each.Value != answer).ToList();
        if (newer is not [var missed, ..])
        {
            return violation;
        }

        var ended = faults.Where(fault => FaultKinds.Find(fault.Kind) is { EndsNode: true }
            && fault.ObservedNs > missed.InvokeNanos && fault.AppliedNs < read.CompleteNanos);
        var isSeenAgain = missed.Value != 0 && history.Any(each => each.Key == read.Key && each.Outcome == Outcome.Ok
            && each.InvokeNanos >= read.InvokeNanos && (each.Value == missed.Value || each.Expected == missed.Value));
        if (isSeenAgain || ended.DistinctBy(fault => fault.Node).Count() < Math.Max(1, nodes))
        {
            return violation;
        }

        var kind = missed.Value == 0 ? ViolationKind.LostDelete : ViolationKind.LostAcknowledgedWrite;
        var text = violation.Explanation
            .Replace(violation.KindText, Violation.Describe(kind), StringComparison.Ordinal);
        return violation with { Kind = kind, Explanation = text + " Every node went down in between." };
    }

    /// <summary>Returns the newest write that each replica holds.</summary>
    public static List<LastWrite> LastWrites(ReplicaComparison? replicas, IEnumerable<HistoryOperation> history)
    {
        if (replicas?.LastWrites is not { } names)
        {
            return [];
        }

        var writes = history.Where(each => each.Kind != HistoryKind.Read && each.Value != 0)
            .Where(each => names.Values.Contains(ValueIdentity.Format(each.Value)))
            .ToLookup(each => ValueIdentity.Format(each.Value), each => (HistoryOperation?)each);
        return [.. names.Select(each => new LastWrite(each.Key, writes[each.Value].FirstOrDefault()))];
    }
}
