using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Finds lost writes. An acknowledged write is lost if it is provably newer than the result of every final read of its
/// key. A read is final if no other read follows it. There are no final reads if a write comes last, because a value
/// that is overwritten later may only have been delayed. If the key has disappeared entirely, only its last write
/// counts as lost.
/// </summary>
internal sealed class LostWrites(VersionOrder order)
{
    private readonly List<int> _lastReads = [];
    private readonly List<bool> _isLost = [];

    /// <summary>
    /// Returns true if the last check found the write at this index to be lost. Pass -1 for the initial value.
    /// </summary>
    public bool Contains(int write) => _isLost.Count > 0
        && (write < 0 ? order[order.Count - 1].Write < 0 && _isLost[^1] : _isLost[order.Of(write)]);

    public void Clear() => _isLost.Clear();

    public Breach Check(ReadOnlySpan<HistoryOperation> operations, Breaches breaches)
    {
        FindLastReads(operations);
        var (lost, isGone) = (default(Breach), _lastReads.TrueForAll(read => order.Of(read) == VersionOrder.Absent));
        CollectionsMarshal.SetCount(_isLost, order.Count);
        CollectionsMarshal.AsSpan(_isLost).Clear();
        for (var at = order.ByEnd.Length - 1; at >= 0 && _lastReads.Count > 0 && !(isGone && lost.Count > 0); at--)
        {
            var (version, write) = (order.ByEnd[at], order[order.ByEnd[at]].Write);
            var isLost = write < 0 || operations[write].Outcome == Outcome.Ok;
            for (var i = 0; isLost && i < _lastReads.Count; i++)
            {
                isLost = order.IsNewer(version, order.Of(_lastReads[i]), operations[_lastReads[i]].CompleteNanos);
            }

            _isLost[version] = isLost;
            if (isLost)
            {
                lost.Add(order[version].End, _lastReads[^1], version);
            }
        }

        if (lost.Count > 0)
        {
            Date(operations, breaches);
        }

        return lost;
    }

    /// <summary>Records each lost write with the time in which it vanished.</summary>
    private void Date(ReadOnlySpan<HistoryOperation> operations, Breaches breaches)
    {
        var lastRead = long.MinValue;
        var lastSign = long.MinValue;
        for (var i = 0; i < operations.Length; i++)
        {
            if (order.Of(i) >= 0 && _isLost[order.Of(i)])
            {
                var isRead = operations[i].Kind == HistoryKind.Read;
                lastRead = isRead ? Math.Max(lastRead, operations[i].InvokeNanos) : lastRead;
                lastSign = Math.Max(lastSign, isRead ? operations[i].InvokeNanos : operations[i].CompleteNanos);
            }
        }

        var missed = operations[_lastReads[^1]].CompleteNanos;
        for (var i = 0; i < operations.Length; i++)
        {
            if (order.Of(i) >= 0 && operations[i].Kind == HistoryKind.Read && operations[i].InvokeNanos > lastSign)
            {
                missed = Math.Min(missed, operations[i].CompleteNanos);
            }
        }

        for (var version = 0; version < _isLost.Count; version++)
        {
            if (!_isLost[version])
            {
                continue;
            }

            var write = order[version].Write;
            var from = write < 0 ? lastRead : Math.Max(lastRead, operations[write].CompleteNanos);

            // An initial value that no read returned may have vanished before the history began.
            var period = new LossPeriod(from == long.MinValue ? missed : from, missed);
            breaches.AddLost(operations[write < 0 ? _lastReads[^1] : write], period);
        }
    }

    private void FindLastReads(ReadOnlySpan<HistoryOperation> operations)
    {
        var (written, read, latest) = (ValueClusters.Never, ValueClusters.Never, -1);
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var operation = ref operations[i];
            if (order.Of(i) >= 0 && operation.Kind != HistoryKind.Read)
            {
                written = Math.Max(
                    written, operation.Outcome == Outcome.Ok ? operation.CompleteNanos : operation.InvokeNanos);
            }
            else if (order.Of(i) >= 0 && operation.InvokeNanos > read)
            {
                (read, latest) = (operation.InvokeNanos, i);
            }
        }

        _lastReads.Clear();
        for (var i = 0; i < operations.Length && read > written; i++)
        {
            if (operations[i].Kind == HistoryKind.Read && order.Of(i) >= 0 && operations[i].CompleteNanos >= read)
            {
                // Put the read that began last at the end of the list, because counterexamples use that entry.
                _lastReads.Insert(i == latest ? _lastReads.Count : 0, i);
            }
        }
    }
}
