using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>A version of a key, created by a write or delete. Operations are given by index, or -1 for none.</summary>
internal struct KeyVersion(int write, long start, long end)
{
    public readonly int Write = write;

    /// <summary>
    /// The earliest time at which the version could have taken effect. <see cref="End"/> is the latest.
    /// </summary>
    public long Start = start;

    /// <summary>
    /// The time the version was first acknowledged or observed, or <c>Forever</c> if it may never have taken effect.
    /// </summary>
    public long End = end;

    public int EndBy = write;

    /// <summary>The latest start time among the version's write and reads.</summary>
    public long LastStart = start;

    /// <summary>The version that this one replaced through a compare-and-set.</summary>
    public int Parent = -1;

    /// <summary>The earliest-ending version that replaced this one through a compare-and-set.</summary>
    public int Child = -1;
}

/// <summary>
/// The partial order of a key's writes that its history proves. A version is provably newer than another if it began
/// after the other was acknowledged or observed, or replaced it through a chain of compare-and-sets. Otherwise the
/// store may have chosen either order, and the checks accept both.
/// </summary>
/// <remarks>
/// An absent read does not identify the delete it observed. It is matched with the delete most favourable to the store,
/// as if a delete could take effect repeatedly until it completes. The buffers are reused for every key.
/// </remarks>
internal sealed class VersionOrder
{
    /// <summary>The pseudo-version assigned to reads that found the key absent.</summary>
    public const int Absent = 0;

    private const long Never = ValueClusters.Never;
    private const long Forever = ValueClusters.Forever;

    private readonly List<KeyVersion> _versions = [];
    private readonly List<(long From, long To, int Delete)> _absences = [];
    private readonly List<int> _of = [];
    private readonly List<int> _byEnd = [];
    private readonly List<long> _ends = [];
    private readonly List<long> _latestStarts = [];
    private readonly List<int> _parentsFirst = [];
    private readonly Stack<int> _path = new();
    private Dictionary<ulong, int> _byValue = [];

    public int Count => _versions.Count;

    /// <summary>True if an operation observed a value that was never written, or was written only afterwards.</summary>
    public bool HasImpossible { get; private set; }

    /// <summary>The versions that definitely took effect, sorted by end time.</summary>
    public ReadOnlySpan<int> ByEnd => CollectionsMarshal.AsSpan(_byEnd);

    public ref KeyVersion this[int version] => ref CollectionsMarshal.AsSpan(_versions)[version];

    /// <summary>
    /// Returns the version that an operation wrote or read, or -1 if there is none, as for a failed operation.
    /// </summary>
    public int Of(int operation) => _of[operation];

    /// <summary>
    /// Clears a dictionary. Clearing takes time proportional to the capacity, so a dictionary that grew large for a hot
    /// key is replaced instead.
    /// </summary>
    public static void Clear<TKey>(ref Dictionary<TKey, int> table, int operations)
        where TKey : notnull
    {
        table = table.Capacity > (16L * operations) + 256 ? [] : table;
        table.Clear();
    }

    /// <summary>
    /// Builds the version order. Returns false if reads cannot be matched to unique writes, or if no order of the
    /// writes is possible.
    /// </summary>
    public bool Build(ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        HasImpossible = false;
        if (!AddWrites(operations, initial))
        {
            return false;
        }

        AddReads(operations);
        FollowChains(operations);
        return Sort();
    }

    public bool IsNewer(int version, int than)
    {
        var (end, ancestor) = (this[than].End, this[version].Parent);
        if (this[version].Start > end)
        {
            return true;
        }

        // End times decrease towards the root of the chain, so this loop visits only overlapping versions.
        while (ancestor >= 0 && ancestor != than && this[ancestor].End >= end)
        {
            ancestor = this[ancestor].Parent;
        }

        return ancestor == than;
    }

    /// <summary>
    /// Returns true if a version is provably newer than the result of a read that ended at <c>readEnd</c>.
    /// </summary>
    public bool IsNewer(int version, int than, long readEnd) =>
        than == Absent ? this[version].Start > LastAbsence(readEnd).To : IsNewer(version, than);

    /// <summary>
    /// Returns the last interval, starting at or before the given time, in which a delete may have taken effect.
    /// </summary>
    public (long From, long To, int Delete) LastAbsence(long time) =>
        _absences[~CollectionsMarshal.AsSpan(_absences).BinarySearch(new Absences(time, byStart: true)) - 1];

    /// <summary>
    /// Returns the earliest time, at or after the given time, at which a delete may have taken effect.
    /// </summary>
    public long NextAbsence(long time) =>
        ~CollectionsMarshal.AsSpan(_absences).BinarySearch(new Absences(time, byStart: false)) is var at
        && at < _absences.Count ? Math.Max(time, _absences[at].From) : Forever;

    /// <summary>
    /// Returns the index in <see cref="ByEnd"/> of the first version that began after the given time.
    /// </summary>
    public int FirstBegunAfter(long time) => CountUpTo(_latestStarts, time);

    /// <summary>
    /// Returns the index in <see cref="ByEnd"/> of the first version that ended after the given time.
    /// </summary>
    public int FirstEndedAfter(long time) => CountUpTo(_ends, time);

    private static int CountUpTo(List<long> ascending, long time) =>
        ~CollectionsMarshal.AsSpan(ascending).BinarySearch(new Behind(time));

    private bool AddWrites(ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        Clear(ref _byValue, operations.Length);
        _versions.Clear();
        _absences.Clear();
        _of.Clear();
        MakeRoom(operations);
        _versions.Add(new KeyVersion(-1, Never, Never));
        _absences.Add((Never, Never, -1));
        var first = Forever;
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var write = ref operations[i];
            first = Math.Min(first, write.InvokeNanos);
            var counts = write.Kind != HistoryKind.Read && write.Outcome != Outcome.Failed;
            _of.Add(counts ? Count : -1);
            if (!counts)
            {
                continue;
            }

            var end = write.Outcome == Outcome.Ok ? write.CompleteNanos : Forever;
            if (write.Kind == HistoryKind.Append || (write.Value != 0 && !_byValue.TryAdd(write.Value, Count)))
            {
                return false;
            }

            if (write.Value == 0)
            {
                _absences.Add((write.InvokeNanos, end, i));
            }

            _versions.Add(new KeyVersion(i, write.InvokeNanos, end));
        }

        JoinAbsences();
        if (initial == 0)
        {
            return true;
        }

        // Treat the initial value as written just before the first operation.
        _versions.Add(new KeyVersion(-1, first - 1, first - 1));
        return _byValue.TryAdd(initial, Count - 1);
    }

    /// <summary>
    /// Preallocates the buffers. For a hot key, growing them incrementally would touch three times the memory.
    /// </summary>
    private void MakeRoom(ReadOnlySpan<HistoryOperation> operations)
    {
        if (operations.Length <= _of.Capacity)
        {
            return;
        }

        var versions = 2;
        foreach (ref readonly var operation in operations)
        {
            versions += operation.Kind == HistoryKind.Read ? 0 : 1;
        }

        // Leave headroom, because the next keys are likely to be similar in size.
        versions += versions / 8;
        _of.EnsureCapacity(operations.Length + (operations.Length / 8));
        _versions.EnsureCapacity(versions);
        _byValue.EnsureCapacity(versions);
        _byEnd.EnsureCapacity(versions);
        _ends.EnsureCapacity(versions);
        _latestStarts.EnsureCapacity(versions);
    }

    private void JoinAbsences()
    {
        _absences.Sort();
        var last = 0;
        for (var i = 1; i < _absences.Count; i++)
        {
            if (_absences[i].From > _absences[last].To)
            {
                _absences[++last] = _absences[i];
            }
            else if (_absences[i].To > _absences[last].To)
            {
                _absences[last] = _absences[i] with { From = _absences[last].From };
            }
        }

        CollectionsMarshal.SetCount(_absences, last + 1);
    }

    private void AddReads(ReadOnlySpan<HistoryOperation> operations)
    {
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var read = ref operations[i];
            if (read is not { Kind: HistoryKind.Read, Outcome: Outcome.Ok })
            {
                continue;
            }

            if (read.Value == 0)
            {
                _of[i] = Absent;
            }
            else if (_byValue.TryGetValue(read.Value, out var found) && read.CompleteNanos >= this[found].Start)
            {
                _of[i] = found;
                this[found].LastStart = Math.Max(this[found].LastStart, read.InvokeNanos);
                SeenBy(ref this[found], read.CompleteNanos, i);
            }
            else
            {
                HasImpossible = true;
            }
        }
    }

    private static void SeenBy(ref KeyVersion version, long end, int operation)
    {
        if (end < version.End)
        {
            (version.End, version.EndBy) = (end, operation);
        }
    }

    /// <summary>
    /// Tightens the time bounds along compare-and-set chains. A version follows the one it replaced, so start times
    /// propagate to children and end times to parents. A compare-and-set that expects an unwritten value, or is part of
    /// a cycle, gets an infinite start time.
    /// </summary>
    private void FollowChains(ReadOnlySpan<HistoryOperation> operations)
    {
        _parentsFirst.Clear();
        for (var first = 1; first < Count; first++)
        {
            // Parent is temporarily set to 0 to mark the versions on the current path, so that each version is linked
            // only once.
            var at = first;
            while (at >= 0 && this[at] is { Parent: -1, Write: >= 0, Start: not Forever } version
                && operations[version.Write] is { Kind: HistoryKind.Cas, Expected: not 0 and var expected })
            {
                this[at].Parent = 0;
                _path.Push(at);
                at = _byValue.GetValueOrDefault(expected, -1);
            }

            for (at = at >= 0 && this[at].Parent == 0 ? -1 : at; _path.TryPop(out var child); at = child)
            {
                this[child].Parent = at;
                this[child].Start = at < 0 ? Forever : Math.Max(this[child].Start, this[at].Start);
                _parentsFirst.Add(child);
            }
        }

        for (var i = _parentsFirst.Count - 1; i >= 0; i--)
        {
            if (this[_parentsFirst[i]] is { Parent: >= 0, End: not Forever } child)
            {
                ref var parent = ref this[child.Parent];
                SeenBy(ref parent, child.End, child.EndBy);
                parent.Child = parent.Child < 0 || child.End < this[parent.Child].End ? _parentsFirst[i] : parent.Child;
            }
        }
    }

    private bool Sort()
    {
        _byEnd.Clear();
        _ends.Clear();
        _latestStarts.Clear();
        for (var i = 1; i < Count; i++)
        {
            if (this[i].End < this[i].Start)
            {
                HasImpossible = true;
                return false;
            }

            if (this[i].End != Forever)
            {
                _byEnd.Add(i);
                _ends.Add(this[i].End);
            }
        }

        CollectionsMarshal.AsSpan(_ends).Sort(CollectionsMarshal.AsSpan(_byEnd));
        var latest = Never;
        foreach (var version in _byEnd)
        {
            _latestStarts.Add(latest = Math.Max(latest, this[version].Start));
        }

        return true;
    }

    // These comparers never return 0, so a binary search always gives the insertion point.
    private readonly struct Behind(long time) : IComparable<long>
    {
        public int CompareTo(long other) => other <= time ? 1 : -1;
    }

    private readonly struct Absences(long time, bool byStart) : IComparable<(long From, long To, int Delete)>
    {
        public int CompareTo((long From, long To, int Delete) other) =>
            (byStart ? other.From <= time : other.To < time) ? 1 : -1;
    }
}
