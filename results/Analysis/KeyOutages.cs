using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// How long a single key could not be read, or written. A dead shard shows here, and in no metric of all keys
/// together, for the others go on.
/// </summary>
public static class KeyOutages
{
    /// <summary>After so long without a failure on any key, the next one belongs to another outage.</summary>
    private const long CalmNanos = 1_000_000_000;

    /// <summary>
    /// The longest time from an operation that failed to the end of a later one of the same key, with no
    /// success between them; of operations that were sent in a stretch of time.
    /// </summary>
    public static KeyOutageMetrics Longest(
        IEnumerable<HistoryOperation> history, long fromNanos, long untilNanos)
    {
        return new KeyOutageMetrics(Of(isRead: true), Of(isRead: false));

        long Of(bool isRead)
        {
            var failingSince = new Dictionary<long, long>();
            var (longest, lastFailure) = (0L, fromNanos);
            foreach (var operation in history
                .Where(o => o.Kind == HistoryKind.Read == isRead)
                .Where(o => o.InvokeNanos >= fromNanos && o.InvokeNanos < untilNanos)
                    .OrderBy(o => o.CompleteNanos))
            {
                if (operation.Outcome is not (Outcome.Failed or Outcome.Unknown))
                {
                    failingSince.Remove(operation.Key);
                    continue;
                }

                if (operation.InvokeNanos - lastFailure > CalmNanos)
                {
                    failingSince.Clear();
                }

                lastFailure = operation.CompleteNanos;
                failingSince.TryAdd(operation.Key, operation.InvokeNanos);
                longest = Math.Max(longest, lastFailure - failingSince[operation.Key]);
            }

            return longest;
        }
    }
}
