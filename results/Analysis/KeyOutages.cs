using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Measures how long a single key could not be read or written. This reveals a dead shard, which metrics over all keys
/// hide because the other shards keep serving.
/// </summary>
public static class KeyOutages
{
    /// <summary>A gap of this length without a failure on any key separates two outages.</summary>
    private const long CalmNanos = 1_000_000_000;

    /// <summary>
    /// Returns the longest time from the start of a failed operation to the start of a later failure on the same key,
    /// with no success in between. Only operations sent in the interval are considered.
    /// </summary>
    /// <param name="history">The operations of each key in the order of their completion.</param>
    public static KeyOutageMetrics Longest(
        IEnumerable<HistoryOperation> history, long fromNanos, long untilNanos)
    {
        var sent = history.Where(operation => operation.InvokeNanos >= fromNanos && operation.InvokeNanos < untilNanos);
        return new KeyOutageMetrics(
            Longest(sent.Where(operation => operation.Kind == HistoryKind.Read)),
            Longest(sent.Where(operation => operation.Kind != HistoryKind.Read)));
    }

    private static bool HasFailed(HistoryOperation operation) => operation.Outcome is Outcome.Failed or Outcome.Unknown;

    private static long Longest(IEnumerable<HistoryOperation> operations)
    {
        var outages = NumberOutages(operations.Where(HasFailed));
        var failing = new Dictionary<long, (int Outage, long SinceNanos)>();
        var longest = 0L;
        foreach (var operation in operations)
        {
            if (!HasFailed(operation))
            {
                failing.Remove(operation.Key);
                continue;
            }

            var outage = outages[operation.CompleteNanos / CalmNanos];
            if (!failing.TryGetValue(operation.Key, out var key) || key.Outage != outage)
            {
                key = (outage, operation.InvokeNanos);
                failing[operation.Key] = key;
            }

            longest = Math.Max(longest, operation.InvokeNanos - key.SinceNanos);
        }

        return longest;
    }

    /// <summary>
    /// Assigns an outage number to each time slot of length <see cref="CalmNanos"/> in which an operation failed.
    /// Failures within a slot always belong to the same outage, so only the first and last are kept.
    /// </summary>
    private static Dictionary<long, int> NumberOutages(IEnumerable<HistoryOperation> failures)
    {
        var slots = new Dictionary<long, (HistoryOperation First, long LastEnd)>();
        foreach (var failure in failures)
        {
            var end = failure.CompleteNanos;
            var (first, lastEnd) = slots.GetValueOrDefault(end / CalmNanos, (failure, end));
            slots[end / CalmNanos] = (end < first.CompleteNanos ? failure : first, Math.Max(lastEnd, end));
        }

        var outages = new Dictionary<long, int>();
        var outage = 0;
        var previousEnd = 0L;
        foreach (var (slot, (first, lastEnd)) in slots.OrderBy(slot => slot.Key))
        {
            outage += first.InvokeNanos - previousEnd > CalmNanos ? 1 : 0;
            outages[slot] = outage;
            previousEnd = lastEnd;
        }

        return outages;
    }
}
