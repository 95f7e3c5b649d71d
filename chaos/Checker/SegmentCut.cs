using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Finds a cut: a time at which a linearizable key's history can be split into two linearizable segments. A hot key
/// always has operations in flight. Each of these is assigned to a segment according to the value that it reads or
/// writes.
/// </summary>
/// <remarks>
/// A chain is a written value followed by the values that replaced it through compare-and-sets (see
/// <see cref="CasChains"/>). At most one chain spans the cut. That chain is split, and all others stay whole.
/// </remarks>
internal sealed class SegmentCut
{
    private const int None = -1;
    private const long Never = ValueClusters.Never;
    private const long Forever = ValueClusters.Forever;

    private readonly Dictionary<ulong, int> _versionOfValue = [];
    private readonly List<int> _versionOfOperation = [];
    private readonly List<Version> _versions = [];

    public long Nanos { get; private set; }

    /// <summary>
    /// The key's value at the split point, or null if no operation after that point observes a value written before it.
    /// </summary>
    public ulong? Value { get; private set; }

    private Span<Version> Versions => CollectionsMarshal.AsSpan(_versions);

    /// <summary>
    /// Returns true if the operation belongs in the first segment, provided that it begins before the cut.
    /// </summary>
    public bool MayPrecede(int operation) =>
        _versionOfOperation[operation] == None || Versions[_versionOfOperation[operation]].PrecedesCut;

    /// <summary>
    /// Finds the next point at which to split the history. Returns false if there is none after the previous split
    /// point.
    /// </summary>
    public bool Find(ReadOnlySpan<HistoryOperation> operations, ulong initial, long lastCutNanos, long maxDelayNanos)
    {
        Nanos = LatestTime(operations, maxDelayNanos);
        if (Nanos <= lastCutNanos)
        {
            return false;
        }

        CollectVersions(operations, initial);
        LinkChains();
        ChooseSides();
        return true;
    }

    private static bool ShowsAbsence(in HistoryOperation operation) =>
        operation.Kind == HistoryKind.Delete || operation.Value == 0;

    /// <summary>
    /// Returns the latest time at which the history can be split safely. This is the start of a read or write of a
    /// value that overlaps neither a delete nor a read that found the key absent. Splitting there keeps each such read
    /// in the same segment as the delete that it observed, whichever delete that was.
    /// </summary>
    private static long LatestTime(ReadOnlySpan<HistoryOperation> operations, long maxDelayNanos)
    {
        // Stay two maximum delays behind the latest completion. By then, every operation that overlaps a candidate,
        // directly or through one other operation, has been added.
        var horizon = operations[^1].CompleteNanos - (2 * (Int128)maxDelayNanos);
        var absences = new List<(long Start, long End)>();
        foreach (ref readonly var operation in operations)
        {
            if (operation.Outcome == Outcome.Ok && ShowsAbsence(operation))
            {
                absences.Add((operation.InvokeNanos, operation.CompleteNanos));
            }
        }

        absences.Sort();
        var latestEnds = new List<long> { Never };
        foreach (var absence in absences)
        {
            latestEnds.Add(Math.Max(latestEnds[^1], absence.End));
        }

        for (var i = operations.Length - 1; i >= 0; i--)
        {
            ref readonly var operation = ref operations[i];
            if (operation.Outcome == Outcome.Ok && operation.CompleteNanos < horizon)
            {
                var begun = ~absences.BinarySearch((operation.CompleteNanos, Forever));
                if (latestEnds[begun] < operation.InvokeNanos)
                {
                    return operation.InvokeNanos;
                }
            }
        }

        return Never;
    }

    private void CollectVersions(ReadOnlySpan<HistoryOperation> operations, ulong initial)
    {
        _versionOfValue.Clear();
        _versionOfOperation.Clear();
        _versions.Clear();
        var first = VersionOf(initial);
        Versions[first].FirstEnd = Never;
        foreach (ref readonly var operation in operations)
        {
            if (ShowsAbsence(operation))
            {
                _versionOfOperation.Add(None);
                continue;
            }

            var index = VersionOf(operation.Value);
            _versionOfOperation.Add(index);
            if (operation.Kind == HistoryKind.Cas)
            {
                var parent = VersionOf(operation.Expected);
                Versions[index].Parent = parent;
            }

            ref var version = ref Versions[index];
            version.LastStart = Math.Max(version.LastStart, operation.InvokeNanos);
            if (operation.Outcome == Outcome.Ok)
            {
                version.FirstEnd = Math.Min(version.FirstEnd, operation.CompleteNanos);
            }
        }
    }

    private int VersionOf(ulong value)
    {
        ref var index = ref CollectionsMarshal.GetValueRefOrAddDefault(_versionOfValue, value, out var isKnown);
        if (!isKnown)
        {
            index = _versions.Count;
            _versions.Add(new Version(value));
        }

        return index;
    }

    /// <summary>
    /// Links versions into compare-and-set chains. A value takes effect before the value that replaces it, so each
    /// parent's end time is capped at its child's.
    /// </summary>
    private void LinkChains()
    {
        var versions = Versions;
        for (var i = 0; i < versions.Length; i++)
        {
            var end = versions[i].FirstEnd;
            for (var child = i; end != Forever && versions[child].Parent != None; child = versions[child].Parent)
            {
                ref var parent = ref versions[versions[child].Parent];
                parent.Child = child;
                if (parent.FirstEnd <= end)
                {
                    break;
                }

                parent.FirstEnd = end;
            }
        }
    }

    private void ChooseSides()
    {
        var versions = Versions;
        var (spanning, inForceUntil) = SpanningChain();
        Value = null;
        for (var at = spanning; at != None && versions[at].FirstEnd < Nanos; at = versions[at].Child)
        {
            versions[at].PrecedesCut = true;
            Value = versions[at].Value;
        }

        // One chain of values spans the split point. Any other chain that took effect before the spanning chain was
        // last observed must be ordered before it, and so belongs in the first segment.
        for (var head = 0; head < versions.Length; head++)
        {
            if (head != spanning && versions[head].Parent == None && versions[head].FirstEnd < inForceUntil)
            {
                for (var at = head; at != None; at = versions[at].Child)
                {
                    versions[at].PrecedesCut = true;
                }
            }
        }
    }

    /// <summary>
    /// Returns the compare-and-set chain that has operations both before and after the split point, and the start time
    /// of its latest operation. If there is no such chain, returns <c>None</c> and the split time.
    /// </summary>
    private (int Head, long LastStart) SpanningChain()
    {
        var versions = Versions;
        for (var head = 0; head < versions.Length; head++)
        {
            if (versions[head].Parent != None || versions[head].FirstEnd >= Nanos)
            {
                continue;
            }

            var lastStart = Never;
            for (var at = head; at != None; at = versions[at].Child)
            {
                lastStart = Math.Max(lastStart, versions[at].LastStart);
            }

            if (lastStart >= Nanos)
            {
                return (head, lastStart);
            }
        }

        return (None, Nanos);
    }

    /// <summary>A value, with the earliest end and the latest start of its write and its reads.</summary>
    private struct Version(ulong value)
    {
        public readonly ulong Value = value;
        public long FirstEnd = Forever;
        public long LastStart = Never;
        public int Parent = None;
        public int Child = None;
        public bool PrecedesCut;
    }
}
