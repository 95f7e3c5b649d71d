using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Proves a hot key linearizable without holding all its operations: cuts them into segments, and checks each by
/// itself. It never finds a key invalid. Where the proof fails, the key has to be checked at once.
/// </summary>
/// <remarks>
/// The proof does not rest on how <see cref="SegmentCut"/> chooses. Every operation of a segment begins before its
/// cut, and every later one ends at the cut or afterwards. A segment must end with the value that the next begins
/// with. So the orders of the segments, one after the other, are an order of the whole.
/// </remarks>
/// <param name="maxDelayNanos">No operation begins longer than this before the end of itself or an earlier one.</param>
public sealed class SegmentChecker(long key, CheckOptions options, int segmentLength, long maxDelayNanos)
{
    /// <summary>What a segment begins with if none of its operations may see an earlier value.</summary>
    private const ulong Unreadable = ulong.MaxValue;

    private readonly KeyChecker _checker = new(options with { SearchSteps = 0 });
    private readonly SegmentCut _cut = new();
    private readonly List<HistoryOperation> _pending = [];
    private readonly List<HistoryOperation> _segment = [];
    private CheckCounts _counts = new() { Keys = 1 };
    private ulong _initial = options.InitialValue(key);
    private long _cutNanos = ValueClusters.Never;
    private int _carried;
    private bool _hasFailed;

    /// <summary>The most operations that were in memory at a time.</summary>
    public int MaxPending { get; private set; }

    /// <summary>Takes the next operation, roughly in the order of completion.</summary>
    public void Add(HistoryOperation operation)
    {
        if (options.AllowsMisses)
        {
            _counts.Hits += CacheRule.IsHit(operation) ? 1 : 0;
            operation = CacheRule.WithoutAbsence(operation);
        }

        _counts.Operations++;
        var isRead = operation.Kind == HistoryKind.Read;
        var isOk = operation.Outcome == Outcome.Ok;
        if (_hasFailed || operation.Outcome == Outcome.Failed || (isRead && !isOk))
        {
            return;
        }

        if (!IsSupported(operation) || EndsBeforeCut(operation))
        {
            _hasFailed = true;
            return;
        }

        _counts.AcknowledgedWrites += !isRead && isOk ? 1 : 0;
        _counts.IndefiniteWrites += isOk ? 0 : 1;
        _pending.Add(operation);
        MaxPending = Math.Max(MaxPending, _pending.Count);

        // Waiting for twice what the last cut left keeps the time linear.
        if (_pending.Count >= Math.Max(segmentLength, 2L * _carried))
        {
            if (_cut.Find(CollectionsMarshal.AsSpan(_pending), _initial, _cutNanos, maxDelayNanos))
            {
                CheckUpToCut();
            }

            _carried = _pending.Count;
        }
    }

    /// <summary>What a check at once would find; null if the key was not proved linearizable.</summary>
    public KeyResult? Finish()
    {
        if (!_hasFailed)
        {
            Check(_pending);
        }

        _counts.RewrittenKeys = _counts.AcknowledgedWrites + _counts.IndefiniteWrites > 1 ? 1 : 0;
        return _hasFailed ? null : new KeyResult(key, Verdict.Valid, _counts, []);
    }

    private static bool IsSupported(in HistoryOperation operation) =>
        operation is not ({ Value: Unreadable } or { Expected: Unreadable } or { Kind: HistoryKind.Append })
        && operation is not ({ Kind: HistoryKind.Cas, Expected: 0 } or { Kind: HistoryKind.Cas, Value: 0 })
        && operation.CompleteNanos < ValueClusters.Forever - 1;

    private bool EndsBeforeCut(in HistoryOperation operation) =>
        operation.Outcome == Outcome.Ok && operation.CompleteNanos < _cutNanos;

    private void CheckUpToCut()
    {
        _cutNanos = _cut.Nanos;
        _segment.Clear();
        var kept = 0;
        for (var i = 0; i < _pending.Count; i++)
        {
            var operation = _pending[i];
            if (operation.InvokeNanos < _cutNanos && _cut.MayPrecede(i))
            {
                _segment.Add(operation);
            }
            else
            {
                _hasFailed |= EndsBeforeCut(operation);
                _pending[kept++] = operation;
            }
        }

        CollectionsMarshal.SetCount(_pending, kept);
        if (_cut.Value is { } value)
        {
            const long AfterAll = ValueClusters.Forever - 1;
            _segment.Add(new HistoryOperation(0, HistoryKind.Read, key, value, AfterAll, AfterAll, Outcome.Ok));
        }

        Check(_segment);
        _initial = _cut.Value ?? Unreadable;

        // Indefinite deletes that no read has needed may still take effect. All have begun, so any will do.
        var deletes = _segment.FindAll(one => one.Outcome != Outcome.Ok && KeyChecker.IsDelete(one));
        _pending.AddRange(deletes.Skip(_checker.IndefiniteDeletesSeen));
    }

    private void Check(List<HistoryOperation> segment)
    {
        var result = _checker.Check(key, CollectionsMarshal.AsSpan(segment), _initial);
        _hasFailed |= result.Verdict != Verdict.Valid || result.Counts.SearchedKeys > 0;
        _counts.IndefiniteSeen += result.Counts.IndefiniteSeen;
        _counts.UnreadWrites += result.Counts.UnreadWrites;
    }
}
