using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Uses session order to break timestamp ties between a key's versions. With a coarse clock, an operation often starts
/// at the same timestamp at which the session's previous operation ended, but it still comes later.
/// </summary>
internal sealed class SessionTies(VersionOrder order)
{
    /// <summary>
    /// The maximum number of deletes with tied timestamps to examine per read, which keeps the running time linear.
    /// Beyond this limit, the read is assumed to be valid.
    /// </summary>
    private const int MaxTiedDeletes = 256;

    /// <summary>The deletes sorted by start time, each with the running maximum of their end times.</summary>
    private readonly List<(long Start, int Index, long LatestEnd)> _deletes = [];

    /// <summary>The index of each session's latest operation.</summary>
    private Dictionary<long, int> _latest = [];

    /// <summary>
    /// For each session and version, the first write or read that completed exactly at the version's end time.
    /// </summary>
    private Dictionary<(long Session, int Version), int> _knownBy = [];

    /// <summary>
    /// True if an operation on the current key starts at the same timestamp at which its session's previous operation
    /// ended. Otherwise timestamps alone determine the order.
    /// </summary>
    public bool Any { get; private set; }

    /// <summary>Returns an ID for the operation's session, or for its process if it has no session.</summary>
    public static long SessionOf(in HistoryOperation operation) =>
        operation.Session is { } own ? own + (1L << 33) : operation.Process;

    /// <summary>Scans a new key for ties and sets <see cref="Any"/>.</summary>
    public void Find(ReadOnlySpan<HistoryOperation> operations)
    {
        VersionOrder.Clear(ref _latest, operations.Length);
        Any = false;
        for (var i = 0; i < operations.Length && !Any; i++)
        {
            var session = SessionOf(operations[i]);
            ref var latest = ref CollectionsMarshal.GetValueRefOrAddDefault(_latest, session, out var isKnown);
            Any = isKnown && operations[latest].CompleteNanos == operations[i].InvokeNanos;
            latest = i;
        }
    }

    /// <summary>Builds the indexes for <see cref="IsNewer"/>. The version order must be built first.</summary>
    public void Build(ReadOnlySpan<HistoryOperation> operations)
    {
        VersionOrder.Clear(ref _knownBy, operations.Length);
        _deletes.Clear();
        for (var i = 0; i < operations.Length && Any; i++)
        {
            ref readonly var operation = ref operations[i];
            var version = order.Of(i);
            if (version <= VersionOrder.Absent)
            {
                continue;
            }

            if (operation.Outcome == Outcome.Ok && operation.CompleteNanos == order[version].End)
            {
                _knownBy.TryAdd((SessionOf(operation), version), i);
            }

            if (operation.Value == 0)
            {
                _deletes.Add((operation.InvokeNanos, i, order[version].End));
            }
        }

        _deletes.Sort();
        var deletes = CollectionsMarshal.AsSpan(_deletes);
        for (var i = 1; i < deletes.Length; i++)
        {
            deletes[i].LatestEnd = Math.Max(deletes[i].LatestEnd, deletes[i - 1].LatestEnd);
        }
    }

    /// <summary>Returns true if session order proves that the version is newer than the read's result.</summary>
    public bool IsNewer(ReadOnlySpan<HistoryOperation> operations, int version, int read)
    {
        var write = order[version].Write;
        if (!Any || write < 0 || order.Of(read) == version)
        {
            return false;
        }

        if (order.Of(read) == VersionOrder.Absent)
        {
            return !MayBeDeletedBetween(operations, write, read);
        }

        return _knownBy.TryGetValue((SessionOf(operations[write]), order.Of(read)), out var known)
            && Precedes(operations, known, write);
    }

    private bool MayBeDeletedBetween(ReadOnlySpan<HistoryOperation> operations, int write, int read)
    {
        var begun = ~_deletes.BinarySearch((operations[read].CompleteNanos, int.MaxValue, 0));
        for (var i = begun - 1; i >= 0 && _deletes[i].LatestEnd >= operations[write].InvokeNanos; i--)
        {
            var delete = _deletes[i].Index;
            var fits = !Precedes(operations, delete, write) && !Precedes(operations, read, delete);
            if (fits || begun - i > MaxTiedDeletes)
            {
                return true;
            }
        }

        return false;
    }

    private static bool Precedes(ReadOnlySpan<HistoryOperation> operations, int first, int second)
    {
        ref readonly var earlier = ref operations[first];
        ref readonly var later = ref operations[second];
        if (earlier.Outcome != Outcome.Ok || earlier.CompleteNanos > later.InvokeNanos)
        {
            return false;
        }

        // An operation that never completed is listed at the end of the history, so its index implies no order.
        return earlier.CompleteNanos < later.InvokeNanos
            || (first < second && later.Outcome == Outcome.Ok && SessionOf(earlier) == SessionOf(later));
    }
}
