using System.Runtime.InteropServices;
using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Checks read-your-writes and monotonic reads (Terry et al., 1994) on one key. A guarantee holds for a session if some
/// order of the writes explains the session's reads. Each session is replayed, comparing every read with the session's
/// last write and earlier reads. Operations without a session are grouped by process.
/// </summary>
/// <remarks>
/// A session's operations are processed in the given order. An operation that began before the previous one ended is
/// skipped.
/// </remarks>
internal sealed class SessionGuarantees(VersionOrder order, SessionTies ties)
{
    /// <summary>
    /// A contiguous copy of each session's operations. Sessions are interleaved in the history, so reading them from
    /// there would cause CPU cache misses.
    /// </summary>
    private readonly List<List<Step>> _steps = [];

    /// <summary>For each version, the last session that read a newer version, and the index of that read.</summary>
    private readonly List<(int Session, int By)> _passed = [];
    private Dictionary<long, int> _numbers = [];

    public (Breach OwnWrites, Breach Monotonic) Check(ReadOnlySpan<HistoryOperation> operations)
    {
        ties.Build(operations);
        Split(operations);
        CollectionsMarshal.SetCount(_passed, order.Count);
        CollectionsMarshal.AsSpan(_passed).Fill((-1, -1));
        (Breach OwnWrites, Breach Monotonic) found = default;
        for (var session = 0; session < _numbers.Count; session++)
        {
            var (written, view) = (-1, new View(session));
            foreach (var step in CollectionsMarshal.AsSpan(_steps[session]))
            {
                if (!step.IsRead)
                {
                    written = step.Version;
                    continue;
                }

                if (written >= 0 && (order.IsNewer(written, step.Version, step.CompleteNanos)
                    || ties.IsNewer(operations, written, step.Index)))
                {
                    found.OwnWrites.Add(Size(step.Version), step.Index, written);
                }

                if (Advance(operations, ref view, step) is >= 0 and var earlier)
                {
                    var newer = order.Of(earlier);
                    found.Monotonic.Add(Size(step.Version) + Size(newer), step.Index, newer, earlier);
                }
            }
        }

        return found;
    }

    /// <summary>Returns the number of operations needed to show a version in a counterexample.</summary>
    private int Size(int version) =>
        order[version].Write < 0 ? 0 : order[version].EndBy == order[version].Write ? 1 : 2;

    private void Split(ReadOnlySpan<HistoryOperation> operations)
    {
        VersionOrder.Clear(ref _numbers, operations.Length);
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var operation = ref operations[i];
            if (operation.Outcome != Outcome.Ok || order.Of(i) < 0)
            {
                continue;
            }

            var steps = StepsOf(SessionTies.SessionOf(operation));
            if (steps.Count == 0 || operation.InvokeNanos >= steps[^1].CompleteNanos)
            {
                steps.Add(new Step(operation.CompleteNanos, i, order.Of(i), operation.Kind == HistoryKind.Read));
            }
        }
    }

    private List<Step> StepsOf(long session)
    {
        ref var number = ref CollectionsMarshal.GetValueRefOrAddDefault(_numbers, session, out var isKnown);
        if (!isKnown)
        {
            number = _numbers.Count - 1;
            if (number == _steps.Count)
            {
                _steps.Add([]);
            }

            _steps[number].Clear();
        }

        return _steps[number];
    }

    /// <summary>
    /// Checks one read for monotonicity, by ordering its version as early as possible after all versions that the
    /// session has already read. Returns -1 on success, or the index of the earlier read that conflicts with it.
    /// </summary>
    private int Advance(ReadOnlySpan<HistoryOperation> operations, ref View view, Step step)
    {
        var (read, version, current) = (step.Index, step.Version, view.Version);
        if (version == current)
        {
            return -1;
        }

        var isAbsent = version == VersionOrder.Absent;
        var from = isAbsent ? order.NextAbsence(view.Floor) : order[version].Start;
        if (isAbsent ? from > step.CompleteNanos : order[version].End < view.Floor)
        {
            return view.FloorBy;
        }

        if (!isAbsent && _passed[version].Session == view.Session)
        {
            return _passed[version].By;
        }

        foreach (var earlier in (ReadOnlySpan<int>)[view.VersionBy, view.FloorBy])
        {
            if (earlier >= 0 && ties.IsNewer(operations, order.Of(earlier), read))
            {
                return earlier;
            }
        }

        if (from > view.Floor)
        {
            view.Floor = from;
            view.FloorBy = read;
        }

        _passed[current] = (view.Session, read);
        view.Version = version;
        view.VersionBy = read;

        // Mark the version's ancestors in the compare-and-set chain as superseded too. Ancestors that ended before
        // view.Floor need no mark, because the check against view.Floor already rejects them.
        for (var at = order[version].Parent; at >= 0 && order[at].End >= view.Floor; at = order[at].Parent)
        {
            _passed[at] = (view.Session, read);
        }

        return -1;
    }

    private readonly record struct Step(long CompleteNanos, int Index, int Version, bool IsRead);

    /// <summary>
    /// A session's read state. <c>Floor</c> is the earliest time its last-read version could have taken effect.
    /// </summary>
    private struct View(int session)
    {
        public readonly int Session = session;
        public long Floor = ValueClusters.Never;
        public int FloorBy = -1;
        public int Version = VersionOrder.Absent;
        public int VersionBy = -1;
    }
}
