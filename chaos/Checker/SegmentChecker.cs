using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Proves a hot key linearizable without holding all its operations in memory, by splitting them into segments and
/// checking each separately. It never reports a key as invalid. If the proof fails, the caller must check the key's
/// full history.
/// </summary>
/// <remarks>
/// Soundness does not depend on where <see cref="SegmentCut"/> cuts. Every operation in a segment begins before the
/// cut, and every later operation ends at or after it. Each segment must end with the value that the next one starts
/// with. Concatenating the segments' linearizations therefore gives a linearization of the whole history.
/// </remarks>
/// <param name="maxDelayNanos">A bound on how late operations are added. Each operation must have started at most this
/// long before the latest completion time seen so far, including its own.</param>
public sealed class SegmentChecker(long key, CheckOptions options, int segmentLength, long maxDelayNanos)
{
    /// <summary>
    /// A sentinel that no read can return. It is used as a segment's initial value when no value carries over from the
    /// previous segment.
    /// </summary>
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

    /// <summary>The peak number of operations held in memory.</summary>
    public int MaxPending { get; private set; }

    /// <summary>Adds the next operation. Operations must arrive roughly in order of completion.</summary>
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

        // Try the next split only after the number of pending operations has doubled, to keep the total running time
        // linear.
        if (_pending.Count >= Math.Max(segmentLength, 2L * _carried))
        {
            if (_cut.Find(CollectionsMarshal.AsSpan(_pending), _initial, _cutNanos, maxDelayNanos))
            {
                CheckUpToCut();
            }

            _carried = _pending.Count;
        }
    }

    /// <summary>
    /// Returns the result that a full check would give, or null if the key was not proven linearizable.
    /// </summary>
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

        // Deletes with an unknown outcome may still take effect later, so move those that this segment did not need to
        // the next segment. They have all started already, so it does not matter which ones are moved.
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
