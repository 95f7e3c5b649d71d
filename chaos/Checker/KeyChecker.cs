using System.Globalization;
using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Checks the linearizability of one key at a time. Not thread-safe, because it reuses scratch buffers.
/// </summary>
/// <remarks>
/// The check groups each write with the reads of its value into a cluster, contracts compare-and-set chains, sorts the
/// clusters, and looks for two that must each precede the other. It then places the deletes to explain absent reads. If
/// reads cannot be traced to unique writes, it falls back to an exhaustive search. Keys that are not proven
/// linearizable are also checked against the weaker guarantees.
/// </remarks>
public sealed class KeyChecker
{
    private readonly CheckOptions _options;
    private readonly ValueClusters _clusters = new();
    private readonly AbsencePlacement _absence = new();
    private readonly CasChains _chains;
    private readonly CounterexampleBuilder _culprits;
    private readonly Explain _explain;
    private readonly WeakerChecker _weaker;
    private readonly List<HistoryOperation> _withoutAbsence = [];
    private HistoryOperation[] _operations = [];
    private int _deletes;
    private int _absentReads;
    private long _latestAbsentStart;
    private long _latestAbsentEnd;
    private bool _absentIsValue;

    public KeyChecker(CheckOptions? options = null)
    {
        _options = options ?? CheckOptions.Default;
        _explain = new Explain(_options.Texts);
        _chains = new CasChains(_clusters);
        _weaker = new WeakerChecker(_explain) { FindsLosses = !_options.AllowsMisses };
        _culprits = new CounterexampleBuilder(_clusters, _absence, _chains, _weaker.Lost, _explain);
    }

    /// <summary>
    /// The violations of consistency guarantees weaker than linearizability, for all keys checked so far.
    /// </summary>
    public Breaches Breaches => _weaker.Breaches;

    /// <summary>
    /// The number of deletes with an unknown outcome that must have taken effect on the most recently checked key.
    /// </summary>
    internal int IndefiniteDeletesSeen { get; private set; }

    /// <summary>Checks the key at <paramref name="index"/> in a grouped history.</summary>
    public KeyResult Check(HistoryByKey history, int index) =>
        Check(history.Key(index), history.Operations(index, ref _operations));

    /// <summary>
    /// Checks the operations on one key. Each session's operations must be in the order they were issued. Throws
    /// <see cref="ArgumentException"/> if an operation ends before it begins.
    /// </summary>
    public KeyResult Check(long key, ReadOnlySpan<HistoryOperation> operations)
    {
        var initial = _options.InitialValue(key);
        if (!_options.AllowsMisses)
        {
            return Check(key, operations, initial);
        }

        var hits = 0;
        _withoutAbsence.Clear();
        _withoutAbsence.EnsureCapacity(operations.Length);
        foreach (ref readonly var operation in operations)
        {
            hits += CacheRule.IsHit(operation) ? 1 : 0;
            _withoutAbsence.Add(CacheRule.WithoutAbsence(operation));
        }

        var result = Check(key, CollectionsMarshal.AsSpan(_withoutAbsence), initial);
        return result with { Counts = result.Counts with { Hits = hits } };
    }

    /// <summary>Checks the operations against the register model, ignoring <c>AllowsMisses</c>.</summary>
    internal KeyResult Check(long key, ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        var result = CheckByTimes(key, operations, initial);
        if (result.Verdict == Verdict.Valid && _weaker.CheckTies(operations, initial) is { } wrong)
        {
            return new KeyResult(key, Verdict.Invalid, result.Counts with { InvalidKeys = 1, Violations = 1 }, [wrong]);
        }

        return result;
    }

    private KeyResult CheckByTimes(long key, ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        _options.Cancel.ThrowIfCancellationRequested();
        IndefiniteDeletesSeen = 0;
        var counts = new CheckCounts { Operations = operations.Length, Keys = 1 };
        var isUnique = CollectWrites(operations, initial, ref counts);
        counts.RewrittenKeys = counts.AcknowledgedWrites + counts.IndefiniteWrites > 1 ? 1 : 0;
        if (!isUnique)
        {
            return Search(key, operations, initial, counts);
        }

        _culprits.Begin(_options.MaxViolationsPerKey);
        CollectReads(operations);
        if (_chains.Any)
        {
            MarkReplaced(operations);
            counts.IndefiniteSeen += _chains.Contract(operations, _culprits);
        }

        _clusters.Sort();
        foreach (ref readonly var cluster in _clusters.Sorted)
        {
            counts.IndefiniteSeen += !_chains.Any && cluster is { Acknowledged: false, Write: >= 0 } ? 1 : 0;
        }

        var hasConflict = _clusters.HasConflict();
        var isAbsenceWrong = false;
        if (!hasConflict && (_absentReads > 0 || _deletes > 0))
        {
            PlaceAbsence(operations, initial);
            IndefiniteDeletesSeen = _absence.IndefiniteUsed;
            counts.IndefiniteSeen += IndefiniteDeletesSeen;
            isAbsenceWrong = _absence.Unexplained.Count + _absence.Undone.Count > 0;
        }

        if (hasConflict || isAbsenceWrong || _culprits.Count > 0)
        {
            _weaker.Check(operations, initial, ref counts);
        }

        if (hasConflict)
        {
            _culprits.Conflicts(operations);
        }
        else if (isAbsenceWrong)
        {
            _culprits.Absence(operations, _latestAbsentEnd, _deletes);
        }

        CountUnseen(operations, ref counts);
        counts.Violations = _culprits.Count;
        counts.InvalidKeys = _culprits.Count > 0 ? 1 : 0;
        var verdict = _culprits.Count > 0 ? Verdict.Invalid : Verdict.Valid;
        return new KeyResult(key, verdict, counts, _culprits.Take());
    }

    /// <summary>
    /// Creates a cluster for each write. Returns false if the key needs the exhaustive search: two writes that may have
    /// taken effect have the same value, there are appends, a compare-and-set writes "absent", or one expects "absent"
    /// and the key also has deletes.
    /// </summary>
    private bool CollectWrites(
        ReadOnlySpan<HistoryOperation> operations, ulong initial, ref CheckCounts counts)
    {
        var writes = 2;
        foreach (ref readonly var operation in operations)
        {
            if (operation.CompleteNanos < operation.InvokeNanos)
            {
                throw new ArgumentException(string.Create(CultureInfo.InvariantCulture,
                    $"An operation ends before it begins: {operation}"), nameof(operations));
            }

            writes += operation.Kind is HistoryKind.Write or HistoryKind.Cas ? 1 : 0;
        }

        _clusters.Begin(writes);
        _chains.Any = false;
        _deletes = 0;
        _absentIsValue = false;
        var unique = true;
        var onAbsent = false;
        var appends = false;
        if (initial != 0)
        {
            unique = AddInitial(initial);
        }

        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var operation = ref operations[i];
            if (operation.Kind == HistoryKind.Read || operation.Outcome == Outcome.Failed)
            {
                continue;
            }

            var acknowledged = operation.Outcome == Outcome.Ok;
            counts.AcknowledgedWrites += acknowledged ? 1 : 0;
            counts.IndefiniteWrites += acknowledged ? 0 : 1;
            if (IsDelete(operation))
            {
                _deletes++;
                continue;
            }

            if (operation.Kind == HistoryKind.Cas)
            {
                _chains.Any = true;
                onAbsent |= operation.Expected == 0;
                unique &= operation.Value != 0;
            }

            if (operation.Kind == HistoryKind.Append)
            {
                appends = true;
                continue;
            }

            var end = acknowledged ? operation.CompleteNanos : ValueClusters.Forever;
            unique &= _clusters.TryAdd(new ValueCluster
            {
                Value = operation.Value, Write = i, Acknowledged = acknowledged, FirstEnd = end,
                FirstEndBy = i,
                LastStart = operation.InvokeNanos, LastStartBy = i, LastSeen = end,
            });
        }

        // Without deletes, "absent" can only be the initial value, so it is unique like any other value.
        _absentIsValue = onAbsent && _deletes == 0 && initial == 0;
        unique &= !_absentIsValue || AddInitial(0);
        return unique && !appends && (!onAbsent || _deletes == 0);
    }

    private bool AddInitial(ulong value) => _clusters.TryAdd(new ValueCluster
    {
        Value = value, Write = -1, FirstEnd = ValueClusters.Never, FirstEndBy = -1,
        LastStart = ValueClusters.Never, LastStartBy = -1, LastSeen = ValueClusters.Never,
    });

    private void CollectReads(ReadOnlySpan<HistoryOperation> operations)
    {
        _absentReads = 0;
        _latestAbsentStart = _latestAbsentEnd = ValueClusters.Never;
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var read = ref operations[i];
            if (read.Kind != HistoryKind.Read || read.Outcome != Outcome.Ok)
            {
                continue;
            }

            if (read.Value == 0 && !_absentIsValue)
            {
                _absentReads++;
                _latestAbsentStart = Math.Max(_latestAbsentStart, read.InvokeNanos);
                _latestAbsentEnd = Math.Max(_latestAbsentEnd, read.CompleteNanos);
                continue;
            }

            var found = _clusters.Find(read.Value);
            if (found < 0)
            {
                _culprits.Unwritten(operations, i);
                continue;
            }

            ref var cluster = ref _clusters.Added(found);
            if (cluster.Write >= 0 && read.CompleteNanos < operations[cluster.Write].InvokeNanos)
            {
                _culprits.FromTheFuture(operations, i, cluster.Write);
                continue;
            }

            Join(ref cluster, i, read);
        }
    }

    private static void Join(ref ValueCluster cluster, int index, in HistoryOperation read)
    {
        cluster.LastSeen = cluster.Reads == 0
            ? read.CompleteNanos
            : Math.Max(cluster.LastSeen, read.CompleteNanos);
        cluster.Reads++;
        cluster.Seen = true;
        if (read.CompleteNanos < cluster.FirstEnd)
        {
            cluster.FirstEnd = read.CompleteNanos;
            cluster.FirstEndBy = index;
        }

        if (read.InvokeNanos > cluster.LastStart)
        {
            cluster.LastStart = read.InvokeNanos;
            cluster.LastStartBy = index;
        }
    }

    /// <summary>Marks the expected value of each compare-and-set that took effect as observed.</summary>
    private void MarkReplaced(ReadOnlySpan<HistoryOperation> operations)
    {
        foreach (ref readonly var operation in operations)
        {
            if (operation.Kind != HistoryKind.Cas || operation.Outcome == Outcome.Failed
                || (operation.Outcome != Outcome.Ok
                    && !_clusters.Added(_clusters.Find(operation.Value)).Seen))
            {
                continue;
            }

            for (var at = _clusters.Find(operation.Expected); at >= 0 && !_clusters.Added(at).Seen;)
            {
                ref var replaced = ref _clusters.Added(at);
                replaced.Seen = true;
                at = replaced.Write >= 0 && operations[replaced.Write] is { Kind: HistoryKind.Cas } earlier
                    ? _clusters.Find(earlier.Expected)
                    : -1;
            }
        }
    }

    /// <summary>Counts the acknowledged writes that were never observed and are not known to be lost.</summary>
    private void CountUnseen(ReadOnlySpan<HistoryOperation> operations, ref CheckCounts counts)
    {
        var isInvalid = _culprits.Count > 0;
        counts.SuspectWrites = _culprits.SuspectDeletes;
        for (var i = 0; i < _clusters.AddedCount; i++)
        {
            ref var cluster = ref _clusters.Added(i);
            if (cluster.Seen || cluster.Write < 0 || operations[cluster.Write].Outcome != Outcome.Ok
                || (isInvalid && _weaker.Lost.Contains(cluster.Write)))
            {
                continue;
            }

            var isSuspect = isInvalid && IsOlderReadAfter(operations[cluster.Write]);
            counts.SuspectWrites += isSuspect ? 1 : 0;
            counts.UnreadWrites += isSuspect ? 0 : 1;
        }
    }

    /// <summary>
    /// Returns true if an older value was read after the write completed. If the key was never deleted, a read that
    /// finds it absent also counts as reading an older value.
    /// </summary>
    private bool IsOlderReadAfter(in HistoryOperation write) =>
        _clusters.LatestStart(_clusters.EndedBefore(write.InvokeNanos)) > write.CompleteNanos
        || (_deletes == 0 && _latestAbsentStart > write.CompleteNanos);

    private void PlaceAbsence(ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        _absence.Begin(_clusters);
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var operation = ref operations[i];
            if (IsDelete(operation) && operation.Outcome != Outcome.Failed)
            {
                _absence.AddDelete(i, operation);
            }
            else if (IsAbsentRead(operation))
            {
                _absence.AddRead(i, operation, initial == 0);
            }
        }

        _absence.Place();
    }

    private KeyResult Search(
        long key, ReadOnlySpan<HistoryOperation> operations, ulong initial, CheckCounts counts)
    {
        var found = WingGong.Check(
            operations, initial, _options.SearchSteps, _options.SearchBytes, _options.Texts,
            _options.Cancel);
        counts.SearchedKeys = 1;
        counts.UnknownKeys = found.Verdict == Verdict.Unknown ? 1 : 0;
        if (found.Verdict != Verdict.Valid)
        {
            _weaker.Check(operations, initial, ref counts);
        }

        if (found.Verdict != Verdict.Invalid)
        {
            return new KeyResult(key, found.Verdict, counts, []);
        }

        counts.InvalidKeys = 1;
        counts.KeysWithoutOrder = 1;
        counts.Violations = 1;
        return new KeyResult(key, Verdict.Invalid, counts, [_explain.NoOrder(key, found.Stuck)]);
    }

    /// <summary>Returns true for a delete, or for a write of value 0, which also removes the key.</summary>
    internal static bool IsDelete(in HistoryOperation operation) =>
        operation.Kind == HistoryKind.Delete || (operation.Kind == HistoryKind.Write && operation.Value == 0);

    internal static bool IsAbsentRead(in HistoryOperation operation) =>
        operation is { Kind: HistoryKind.Read, Outcome: Outcome.Ok, Value: 0 };
}
