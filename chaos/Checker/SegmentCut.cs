using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Finds a time at which a linearizable key's operations can be split into two linearizable segments. A hot key is
/// never idle, so each operation in flight at that time goes to the segment that its value belongs to.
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

    /// <summary>The key's value at the cut, or null if no operation after the cut observes an earlier value.</summary>
    public ulong? Value { get; private set; }

    private Span<Version> Versions => CollectionsMarshal.AsSpan(_versions);

    /// <summary>
    /// Returns true if the operation belongs in the first segment, provided that it begins before the cut.
    /// </summary>
    public bool MayPrecede(int operation) =>
        _versionOfOperation[operation] == None || Versions[_versionOfOperation[operation]].PrecedesCut;

    /// <summary>Finds the next cut. Returns false if no cut is possible after the previous one.</summary>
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
    /// Returns the latest safe cut time: the start of an operation that reads or writes a value and overlaps no delete
    /// or absent read. An absent read does not identify the delete it observed, but both must be on the same side of
    /// such an operation.
    /// </summary>
    private static long LatestTime(ReadOnlySpan<HistoryOperation> operations, long maxDelayNanos)
    {
        // All operations that overlap the chosen one, and all that overlap those, must already have been added.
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
    /// Links versions into chains. A value takes effect before its replacement, so end times propagate to parents.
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

        // A chain that took effect before the last observation of the spanning chain must precede that chain.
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
    /// Returns the chain that spans the cut and its latest start time. If there is no such chain, returns <c>None</c>
    /// and the cut time.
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
