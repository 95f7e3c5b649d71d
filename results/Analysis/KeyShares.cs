using System.Runtime.InteropServices;
using Testbed.Checker;
using Testbed.Operations;

namespace Testbed.Results;

/// <summary>
/// Measures availability as a fraction of keys. A dead shard does not register as downtime, because the other shards
/// keep serving. Each key requested in a second counts once, so that hot keys do not skew the result.
/// </summary>
public static class KeyShares
{
    /// <summary>
    /// Computes availability by key for the operations sent in the interval. Returns null if there were none.
    /// </summary>
    /// <param name="parts">The history, partitioned by key.</param>
    public static KeyAvailability? Of(IEnumerable<IEnumerable<HistoryOperation>> parts, long fromNanos, long untilNanos)
    {
        // A partial last second has too few keys for a reliable fraction, so merge it into the previous second.
        var last = Math.Max(0, ((untilNanos - fromNanos) / KeySecond.LengthNanos) - 1);
        var seconds = new Dictionary<long, (int Keys, int Available)>();
        var hasFailed = new Dictionary<(long Second, long Key), bool>();
        foreach (var part in parts)
        {
            hasFailed.Clear();
            foreach (var operation in part.Where(o => o.InvokeNanos >= fromNanos && o.InvokeNanos < untilNanos))
            {
                var second = Math.Min(last, (operation.InvokeNanos - fromNanos) / KeySecond.LengthNanos);
                ref var failed = ref CollectionsMarshal.GetValueRefOrAddDefault(
                    hasFailed, (second, operation.Key), out _);
                failed |= operation.Outcome is Outcome.Failed or Outcome.Unknown;
            }

            foreach (var ((second, _), failed) in hasFailed)
            {
                ref var counts = ref CollectionsMarshal.GetValueRefOrAddDefault(seconds, second, out _);
                counts.Keys++;
                counts.Available += failed ? 0 : 1;
            }
        }

        KeySecond[] all =
        [
            .. seconds.OrderBy(second => second.Key).Select(second => new KeySecond(
                fromNanos + (second.Key * KeySecond.LengthNanos), second.Value.Keys, second.Value.Available)),
        ];
        return all.Length == 0 ? null : new KeyAvailability(
            all.Average(second => second.Share), all.Min(second => second.Share),
            [.. all.Where(second => second.AvailableKeys < second.Keys)]);
    }
}
