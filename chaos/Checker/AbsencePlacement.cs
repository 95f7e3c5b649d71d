using Testbed.Operations;

namespace Testbed.Checker;

/// <summary>
/// Chooses linearization points for deletes so that they explain the reads that found the key absent.
/// </summary>
/// <remarks>
/// <para>A cluster is a write and the reads of its value; m is their earliest end and M their latest start. If m is
/// before M, the key holds that value throughout the open interval (m, M), called a forward zone. A delete can only
/// take effect outside these zones. An absent read [s, f] needs a delete in the window [tau(s), f], where tau(s) is the
/// largest M among clusters with m before s, because only from then on can the key stay absent until the read. A greedy
/// pass handles the windows in order of their ends. Each uses a delete that is already placed, or else the available
/// delete with the earliest deadline, placed as late as possible.</para>
/// <para>The result is exact for two reasons. (1) A cluster without a forward zone can be linearized at a single point.
/// Zones and periods of absence are disjoint open intervals, so a cluster that fits outside each of them also fits
/// outside their union. (2) If a placed delete does not explain a later read, that read's window starts after it.
/// Placing deletes late and saving those with later deadlines therefore never explains fewer reads.</para>
/// </remarks>
internal sealed class AbsencePlacement
{
    private readonly List<Window> _windows = [];
    private readonly List<Candidate> _candidates = [];
    private readonly PriorityQueue<int, long> _open = new();
    private readonly List<(long From, long To, int Cluster)> _zones = [];
    private ValueClusters _clusters = new();

    private readonly record struct Window(long From, long To, int Read, int Cause);

    private readonly record struct Candidate(long From, long To, int Delete, bool Indefinite);

    /// <summary>
    /// The reads that found the key absent although no delete can account for that. <c>Cause</c> is the index of the
    /// value cluster that proves the key existed, or -1 for the initial value.
    /// </summary>
    public List<(int Read, int Cause)> Unexplained { get; } = [];

    /// <summary>
    /// The acknowledged deletes that had no effect: the key provably held the same value before, during and after the
    /// delete.
    /// </summary>
    public List<(int Delete, int Cluster)> Undone { get; } = [];

    /// <summary>The number of deletes with an unknown outcome that are needed to explain a read.</summary>
    public int IndefiniteUsed { get; private set; }

    /// <summary>
    /// Resets the state for a new key. The key's value clusters must be sorted and free of conflicts.
    /// </summary>
    public void Begin(ValueClusters clusters)
    {
        _clusters = clusters;
        _windows.Clear();
        _candidates.Clear();
        _open.Clear();
        _zones.Clear();
        Unexplained.Clear();
        Undone.Clear();
        IndefiniteUsed = 0;
        var sorted = clusters.Sorted;
        for (var i = 0; i < sorted.Length; i++)
        {
            if (sorted[i].Forward)
            {
                _zones.Add((sorted[i].FirstEnd, sorted[i].LastStart, i));
            }
        }
    }

    public void AddDelete(int index, in HistoryOperation delete)
    {
        var indefinite = delete.Outcome == Outcome.Unknown;
        var end = indefinite ? ValueClusters.Forever : delete.CompleteNanos;
        var (from, to) = FreePart(delete.InvokeNanos, end);
        if (from <= to)
        {
            _candidates.Add(new Candidate(from, to, index, indefinite));
        }
        else if (!indefinite)
        {
            // Only an acknowledged delete is a violation here. One with an unknown outcome may not have happened.
            Undone.Add((index, _zones[ZoneBefore(delete.CompleteNanos)].Cluster));
        }
    }

    public void AddRead(int index, in HistoryOperation read, bool initiallyAbsent)
    {
        var ended = _clusters.EndedBefore(read.InvokeNanos);
        var from = _clusters.LatestStart(ended);
        if (from == ValueClusters.Never && initiallyAbsent)
        {
            return;
        }

        var to = LatestFree(read.CompleteNanos);
        if (from > to)
        {
            Unexplained.Add((index, _clusters.LatestStartBy(ended)));
            return;
        }

        _windows.Add(new Window(from, to, index, _clusters.LatestStartBy(ended)));
    }

    /// <summary>Places the deletes, and adds the reads that they cannot explain to <see cref="Unexplained"/>.</summary>
    public void Place()
    {
        _windows.Sort((a, b) => a.To.CompareTo(b.To));
        _candidates.Sort((a, b) => a.From.CompareTo(b.From));
        var next = 0;
        var placed = false;
        var lastPoint = ValueClusters.Never;
        foreach (var window in _windows)
        {
            if (placed && lastPoint >= window.From)
            {
                continue;
            }

            for (; next < _candidates.Count && _candidates[next].From <= window.To; next++)
            {
                _open.Enqueue(next, _candidates[next].To);
            }

            // Discard deletes that ended before this read's window starts. No later read can use them either, because
            // the windows that still need a delete start even later.
            while (_open.TryPeek(out _, out var deadline) && deadline < window.From)
            {
                _open.Dequeue();
            }

            if (!_open.TryDequeue(out var chosen, out var to))
            {
                Unexplained.Add((window.Read, window.Cause));
                continue;
            }

            placed = true;
            lastPoint = Math.Min(window.To, to);
            IndefiniteUsed += _candidates[chosen].Indefinite ? 1 : 0;
        }
    }

    /// <summary>
    /// Returns the first and last times in the interval at which a delete could take effect, that is, outside all
    /// forward zones. If there is no such time, <c>From</c> is greater than <c>To</c>.
    /// </summary>
    public (long From, long To) FreePart(long from, long to)
    {
        var zone = ZoneBefore(from);
        return (zone >= 0 && _zones[zone].To > from ? _zones[zone].To : from, LatestFree(to));
    }

    private long LatestFree(long time)
    {
        var zone = ZoneBefore(time);
        return zone >= 0 && _zones[zone].To > time ? _zones[zone].From : time;
    }

    /// <summary>
    /// Returns the index of the last zone that starts before the given time. Zones are disjoint, so no other zone can
    /// contain that time.
    /// </summary>
    private int ZoneBefore(long time)
    {
        var low = 0;
        var high = _zones.Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_zones[middle].From < time)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low - 1;
    }
}
