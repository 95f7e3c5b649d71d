namespace Testbed.Checker;

/// <summary>
/// Measures stale reads. A read is stale if it began after a version newer than its result was acknowledged or
/// observed. Its age is the time between those two events. The maximum age is the Δ of Golab, Li and Shah (2011): the
/// smallest amount by which the reads' start times must be moved earlier for some order of the writes to explain them
/// all.
/// </summary>
internal sealed class Staleness(VersionOrder order)
{
    private readonly List<int> _overwrittenBy = [];

    /// <summary>
    /// Records every stale read, and returns their count and the stalest one. The returned <c>Rank</c> is that read's
    /// age, negated.
    /// </summary>
    public Breach Check(ReadOnlySpan<HistoryOperation> operations, Breaches breaches)
    {
        _overwrittenBy.Clear();
        for (var version = 0; version < order.Count; version++)
        {
            _overwrittenBy.Add(order[version].LastStart > order[version].Start ? Successor(version) : -1);
        }

        var stale = default(Breach);
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var read = ref operations[i];
            var newer = read.Kind != HistoryKind.Read || order.Of(i) < 0 ? -1
                : order.Of(i) == VersionOrder.Absent ? FirstAfter(order.LastAbsence(read.CompleteNanos).To)
                : _overwrittenBy[order.Of(i)];
            if (newer >= 0 && read.InvokeNanos - order[newer].End is > 0 and var age)
            {
                breaches.AddStale(read, age);
                stale.Add(-age, i, newer);
            }
        }

        return stale;
    }

    private int FirstAfter(long time) =>
        order.FirstBegunAfter(time) is var at && at < order.ByEnd.Length ? order.ByEnd[at] : -1;

    /// <summary>
    /// Returns the first version to overwrite the given version, or -1 if there is none. If two writes overlap and both
    /// are read afterwards, the reads of one must be stale. The writes are then ordered so as to minimize the
    /// staleness.
    /// </summary>
    private int Successor(int version)
    {
        ref var older = ref order[version];
        var first = FirstAfter(older.End);
        first = older.Child >= 0 && (first < 0 || order[older.Child].End < order[first].End) ? older.Child : first;
        var until = first < 0 ? older.LastStart : Math.Min(older.LastStart, order[first].End);
        foreach (var other in order.ByEnd[order.FirstEndedAfter(older.Start - 1)..])
        {
            ref var rival = ref order[other];
            if (rival.End >= until)
            {
                break;
            }

            if ((older.LastStart - rival.End, version).CompareTo((rival.LastStart - older.End, other)) < 0
                && !order.IsNewer(version, other))
            {
                return other;
            }
        }

        return first;
    }
}
