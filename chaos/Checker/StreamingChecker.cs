using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>The first violation found by the streaming checker.</summary>
/// <param name="Operation">The operation whose completion revealed the violation.</param>
public sealed record StreamingViolation(HistoryOperation Operation, string Reason);

/// <summary>
/// Checks linearizability online, as events happen, starting from an empty store. The check is exact for reads and
/// writes of unique values, including failed writes and unknown outcomes. With deletes and compare-and-sets it has no
/// false positives but may miss violations. Keys with appends or duplicate values are skipped. The check of the
/// complete history is authoritative.
/// </summary>
/// <remarks>
/// <para>A cluster is a write and the reads of its value; m is their earliest end and M their latest start. Each
/// completion updates a cluster and compares it with the key's other clusters. Two clusters conflict if each one's m is
/// before the other's M.</para>
/// <para>Only clusters that can still matter are kept. Let W be the earliest possible start of an operation that has
/// not completed. Cluster A is dropped once another cluster B has m(B) before W and M(B) after m(A). Any later read of
/// A's value starts after m(B), so it is a violation without further checks. No remaining or future cluster can
/// conflict with A: all clusters are checked before any is dropped, and a cluster that could conflict later (its m is
/// before M(A), which is before W) is dropped in the same round.</para>
/// <para>An invocation must not be reported after a completion with a later timestamp. If it is, the operation is
/// marked as late and its result is not checked.</para>
/// </remarks>
public sealed class StreamingChecker
{
    private const long Never = ValueClusters.Never;
    private const long Forever = ValueClusters.Forever;
    private const int None = 0;

    private readonly Dictionary<long, int> _placeOf = [];
    private readonly SlotPool<StreamingKey> _keys = new();
    private readonly SlotPool<Live> _clusters = new();
    private readonly SlotPool<Open> _open = new();
    private readonly Dictionary<int, int> _openOf = [];
    private long _latest = Never;
    private int _firstKey;

    private struct StreamingKey()
    {
        /// <summary>The earliest completion time of any operation that wrote or returned a value.</summary>
        public long EarliestEnd = Forever;

        /// <summary>
        /// The latest start time of a read that found the key absent. Updated only until the first delete.
        /// </summary>
        public long LatestAbsentStart = Never;

        /// <summary>The latest completion time of any delete that may have taken effect.</summary>
        public long LatestDeleteEnd = Never;

        /// <summary>The start and end of the acknowledged delete that began last.</summary>
        public long DeleteStart = Never, DeleteEnd = Never;

        public int FirstCluster, FirstOpen;

        /// <summary>True if a delete was attempted.</summary>
        public bool Deleted;

        /// <summary>True if the key is not checked, because it has duplicate values or appends.</summary>
        public bool LeftOut;
    }

    /// <summary>
    /// A write and its reads (a value cluster), tracked for as long as the value can still be read or cause a conflict.
    /// </summary>
    private struct Live
    {
        public ulong Value;
        public long FirstEnd;
        public long LastStart;
        public long WriteStart;
        public bool Read;
        public bool Replaced;
    }

    /// <summary>An operation in flight.</summary>
    private struct Open
    {
        public long Start;
        public ulong Value;
        public ulong Expected;
        public long Key;
        public HistoryKind Kind;
        public bool Late;
    }

    /// <inheritdoc cref="CheckOptions.AllowsMisses"/>
    public bool AllowsMisses { get; init; }

    /// <summary>The first violation, or null if none has been found.</summary>
    public StreamingViolation? First { get; private set; }

    public int LiveClusters => _clusters.Used;

    public void Invoke(int process, HistoryKind kind, long key, ulong value, ulong expected, long nanos)
    {
        ref var state = ref StateOf(key);
        if (kind == HistoryKind.Write && value == 0)
        {
            kind = HistoryKind.Delete;
        }

        state.Deleted |= kind == HistoryKind.Delete;
        if (kind is HistoryKind.Write or HistoryKind.Cas)
        {
            state.LeftOut |= Find(state, value) != None;
            _clusters.Add(
                ref state.FirstCluster,
                new Live { Value = value, FirstEnd = Forever, LastStart = nanos, WriteStart = nanos });
        }

        state.LeftOut |= kind == HistoryKind.Append || (kind == HistoryKind.Cas && value == 0);
        var slot = _open.Add(ref state.FirstOpen, new Open
        {
            Start = nanos, Value = value, Expected = expected, Key = key, Kind = kind, Late = nanos < _latest,
        });
        if (!_openOf.TryAdd(process, slot))
        {
            // The process already has an operation in flight. The history is malformed, so skip this key.
            state.LeftOut = true;
            _open.Remove(ref state.FirstOpen, slot);
        }
    }

    /// <summary>
    /// Records a completion. For a read, <paramref name="value"/> is its result. Returns false if the completion
    /// reveals a violation.
    /// </summary>
    public bool Complete(int process, ulong value, Outcome outcome, long nanos)
    {
        if (!_openOf.Remove(process, out var slot))
        {
            return true;
        }

        var open = _open.At(slot);
        ref var state = ref StateOf(open.Key);
        _open.Remove(ref state.FirstOpen, slot);
        _latest = Math.Max(_latest, nanos);
        if (state.LeftOut)
        {
            while (state.FirstCluster != None)
            {
                _clusters.Remove(ref state.FirstCluster, state.FirstCluster);
            }

            return true;
        }

        var wrong = open.Kind switch
        {
            HistoryKind.Read when outcome == Outcome.Ok && !open.Late =>
                Read(ref state, value, open.Start, nanos),
            HistoryKind.Write or HistoryKind.Cas => Written(ref state, open, outcome, nanos),
            HistoryKind.Delete => Deleted(ref state, open, outcome, nanos),
            _ => null,
        };
        Forget(ref state);
        if (wrong is null)
        {
            return true;
        }

        var shown = open.Kind == HistoryKind.Read ? value : open.Value;
        First ??= new StreamingViolation(
            new HistoryOperation(process, open.Kind, open.Key, shown, open.Start, nanos, outcome)
            {
                Expected = open.Expected,
            }, wrong);
        return false;
    }

    private string? Read(ref StreamingKey state, ulong value, long start, long end)
    {
        if (value == 0)
        {
            return AllowsMisses ? null : Absent(ref state, start);
        }

        var at = Find(state, value);
        if (at == None)
        {
            return "the observed value had been overwritten before the operation began, or was never written";
        }

        ref var cluster = ref _clusters.At(at);
        if (end < cluster.WriteStart)
        {
            return "the read ended before the write of its value began";
        }

        cluster.Read = true;
        cluster.FirstEnd = Math.Min(cluster.FirstEnd, end);
        cluster.LastStart = Math.Max(cluster.LastStart, start);
        return Judge(ref state, at);
    }

    private string? Written(ref StreamingKey state, in Open open, Outcome outcome, long end)
    {
        var at = Find(state, open.Value);
        if (outcome == Outcome.Unknown || at == None)
        {
            return null;
        }

        ref var cluster = ref _clusters.At(at);
        if (outcome == Outcome.Failed)
        {
            if (cluster.Read)
            {
                return "the write was reported as failed, but its value had already been read";
            }

            _clusters.Remove(ref state.FirstCluster, at);
            return null;
        }

        cluster.FirstEnd = Math.Min(cluster.FirstEnd, end);
        return (open.Kind == HistoryKind.Cas ? Replaced(ref state, open, end) : null) ?? Judge(ref state, at);
    }

    /// <summary>Checks a successful compare-and-set, which also counts as a read of its expected value.</summary>
    private string? Replaced(ref StreamingKey state, in Open open, long end)
    {
        if (open.Late)
        {
            return null;
        }

        if (Read(ref state, open.Expected, open.Start, end) is { } wrong)
        {
            return wrong;
        }

        var from = Find(state, open.Expected);
        if (from == None)
        {
            return null;
        }

        ref var cluster = ref _clusters.At(from);
        var twice = cluster.Replaced;
        cluster.Replaced = true;
        return twice ? "another compare-and-set had replaced the same value" : null;
    }

    private string? Deleted(ref StreamingKey state, in Open open, Outcome outcome, long end)
    {
        if (outcome == Outcome.Failed)
        {
            return null;
        }

        state.LatestDeleteEnd = Math.Max(
            state.LatestDeleteEnd, outcome == Outcome.Ok ? end : Forever);
        if (outcome == Outcome.Unknown || open.Start <= state.DeleteStart)
        {
            return null;
        }

        state.DeleteStart = open.Start;
        state.DeleteEnd = end;
        for (var at = state.FirstCluster; at != None; at = _clusters.Next(at))
        {
            if (OutlivesDelete(state, _clusters.At(at)))
            {
                return "the same value was observed both before and after the delete";
            }
        }

        return null;
    }

    /// <summary>
    /// Checks a read that found nothing. Without deletes, the read must have seen the initial state, and the check is
    /// exact. With deletes, it is checked only against the latest end time of any delete.
    /// </summary>
    private string? Absent(ref StreamingKey state, long start)
    {
        const string Why = "the key held a value before the read began, and no delete could have occurred in between";
        if (!state.Deleted)
        {
            state.LatestAbsentStart = Math.Max(state.LatestAbsentStart, start);
            return state.EarliestEnd < start ? Why : null;
        }

        var present = Never;
        for (var at = state.FirstCluster; at != None; at = _clusters.Next(at))
        {
            ref var cluster = ref _clusters.At(at);
            present = cluster.FirstEnd < start ? Math.Max(present, cluster.LastStart) : present;
        }

        for (var at = state.FirstOpen; at != None; at = _open.Next(at))
        {
            // A delete in flight may explain the absence.
            if (_open.At(at).Kind == HistoryKind.Delete)
            {
                return null;
            }
        }

        return present != Never && state.LatestDeleteEnd < present ? Why : null;
    }

    /// <summary>
    /// Checks an updated value cluster for ordering conflicts. Returns a description of the conflict, or null if there
    /// is none.
    /// </summary>
    private string? Judge(ref StreamingKey state, int changed)
    {
        ref var cluster = ref _clusters.At(changed);
        state.EarliestEnd = Math.Min(state.EarliestEnd, cluster.FirstEnd);
        for (var at = state.FirstCluster; at != None; at = _clusters.Next(at))
        {
            ref var other = ref _clusters.At(at);
            if (at != changed && cluster.FirstEnd < other.LastStart && other.FirstEnd < cluster.LastStart)
            {
                return "two values were observed in conflicting orders";
            }
        }

        return !state.Deleted && cluster.FirstEnd < state.LatestAbsentStart
            ? "a later read found the key absent, although the key was never deleted"
            : OutlivesDelete(state, cluster) ? "the value had been deleted in between"
            : null;
    }

    private static bool OutlivesDelete(in StreamingKey state, in Live cluster) =>
        state.DeleteStart != Never && cluster.FirstEnd < state.DeleteStart
        && cluster.LastStart > state.DeleteEnd;

    private void Forget(ref StreamingKey state)
    {
        var earliest = _latest;
        for (var at = state.FirstOpen; at != None; at = _open.Next(at))
        {
            ref var open = ref _open.At(at);
            earliest = open.Late ? earliest : Math.Min(earliest, open.Start);
        }

        var latest = Never;
        var second = Never;
        var latestBy = None;
        for (var at = state.FirstCluster; at != None; at = _clusters.Next(at))
        {
            ref var cluster = ref _clusters.At(at);
            if (cluster.FirstEnd >= earliest)
            {
                continue;
            }

            if (latestBy == None || cluster.LastStart > latest)
            {
                (second, latest, latestBy) = (latest, cluster.LastStart, at);
            }
            else
            {
                second = Math.Max(second, cluster.LastStart);
            }
        }

        for (var at = state.FirstCluster; at != None;)
        {
            ref var cluster = ref _clusters.At(at);
            var next = _clusters.Next(at);
            if ((at == latestBy ? second : latest) > cluster.FirstEnd)
            {
                _clusters.Remove(ref state.FirstCluster, at);
            }

            at = next;
        }
    }

    private ref StreamingKey StateOf(long key)
    {
        ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(_placeOf, key, out var isKnown);
        place = isKnown ? place : _keys.Add(ref _firstKey, new StreamingKey());
        return ref _keys.At(place);
    }

    private int Find(in StreamingKey state, ulong value)
    {
        var at = state.FirstCluster;
        while (at != None && _clusters.At(at).Value != value)
        {
            at = _clusters.Next(at);
        }

        return at;
    }
}
