namespace Testbed.Checker;

/// <summary>A value cluster: the write of one value, together with all reads that returned that value.</summary>
internal struct ValueCluster
{
    public ulong Value;

    /// <summary>The index of the write, or -1 for the initial value, which precedes all operations.</summary>
    public int Write;

    /// <summary>True if the write was acknowledged. False for an unknown outcome and for the initial value.</summary>
    public bool Acknowledged;

    public int Reads;

    /// <summary>True when a read returned the value, or a compare-and-set replaced it.</summary>
    public bool Seen;

    /// <summary>
    /// The earliest completion time of the write and its reads (m in the description of the algorithm). The write took
    /// effect by this time.
    /// </summary>
    public long FirstEnd;

    /// <summary>The index of the operation that ended first, or -1 for the initial value.</summary>
    public int FirstEndBy;

    /// <summary>
    /// The latest start time of the write and its reads (M in the description of the algorithm). The key held the value
    /// at or after this time.
    /// </summary>
    public long LastStart;

    /// <summary>The index of the operation that started last, or -1 for the initial value.</summary>
    public int LastStartBy;

    /// <summary>The latest end time of the reads, or the write's end time if the value was never read.</summary>
    public long LastSeen;

    /// <summary>True if the cluster was merged into the first cluster of its compare-and-set chain.</summary>
    public bool Merged;

    /// <summary>
    /// True if the key must have held this value throughout the interval (FirstEnd, LastStart). Such an interval is
    /// called a forward zone.
    /// </summary>
    public readonly bool Forward => FirstEnd < LastStart;
}

/// <summary>
/// The clusters of one key, sorted by <see cref="ValueCluster.FirstEnd"/>. The buffers are reused for every key.
/// </summary>
internal sealed class ValueClusters
{
    /// <summary>A timestamp earlier than any operation.</summary>
    public const long Never = long.MinValue;

    /// <summary>A timestamp later than any operation.</summary>
    public const long Forever = long.MaxValue;

    /// <summary>Insertion sort is abandoned once it exceeds this average number of moves per element.</summary>
    private const int MaxStepsEach = 8;

    private ValueCluster[] _clusters = new ValueCluster[16];
    private long[] _sortKeys = new long[16];
    private ValueCluster[] _sorted = new ValueCluster[16];
    private long[] _firstEnds = new long[16];
    private long[] _latestStart = new long[16];
    private int[] _latestStartBy = new int[16];
    private int[] _order = new int[16];
    private int[] _table = new int[32];
    private int _mask = 31;
    private int _added;

    /// <summary>The value clusters, ordered by earliest completion time. Valid only after <see cref="Sort"/>.</summary>
    public Span<ValueCluster> Sorted => _sorted.AsSpan(0, Count);

    /// <summary>The number of entries in <c>Sorted</c>.</summary>
    public int Count { get; private set; }

    /// <summary>Resets the state for a new key.</summary>
    public void Begin(int maxClusters)
    {
        _added = 0;
        Count = 0;
        var size = 32;
        while (size < maxClusters * 2)
        {
            size *= 2;
        }

        if (_table.Length < size)
        {
            _table = new int[size];
        }

        _mask = size - 1;
        _table.AsSpan(0, size).Clear();
        if (_clusters.Length < maxClusters)
        {
            var capacity = Math.Max(maxClusters, _clusters.Length * 2);
            _clusters = new ValueCluster[capacity];
            _sortKeys = new long[capacity];
            _sorted = new ValueCluster[capacity];
            _firstEnds = new long[capacity];
            _latestStart = new long[capacity];
            _latestStartBy = new int[capacity];
            _order = new int[capacity];
        }
    }

    /// <summary>Adds the cluster for a write. Returns false if its value already has a cluster.</summary>
    public bool TryAdd(in ValueCluster cluster)
    {
        var slot = Slot(cluster.Value);
        if (_table[slot] != 0)
        {
            return false;
        }

        _clusters[_added++] = cluster;
        _table[slot] = _added;
        return true;
    }

    /// <summary>Returns the insertion index of the value's cluster, or -1 if the value was never written.</summary>
    public int Find(ulong value) => _table[Slot(value)] - 1;

    public int AddedCount => _added;

    /// <summary>Returns the cluster with the given insertion index.</summary>
    public ref ValueCluster Added(int index) => ref _clusters[index];

    /// <summary>Merges a cluster into another, which then represents both.</summary>
    public void Merge(int child, int into)
    {
        ref var cluster = ref _clusters[child];
        ref var block = ref _clusters[into];
        cluster.Merged = true;
        block.Acknowledged |= cluster.Acknowledged;
        block.Reads += cluster.Reads;
        if (cluster.FirstEnd < block.FirstEnd)
        {
            (block.FirstEnd, block.FirstEndBy) = (cluster.FirstEnd, cluster.FirstEndBy);
        }

        if (cluster.LastStart > block.LastStart)
        {
            (block.LastStart, block.LastStartBy) = (cluster.LastStart, cluster.LastStartBy);
        }

        if (cluster.LastSeen != Forever && (block.LastSeen == Forever || cluster.LastSeen > block.LastSeen))
        {
            block.LastSeen = cluster.LastSeen;
        }
    }

    /// <summary>
    /// Sorts the value clusters by earliest completion time. Writes with an unknown outcome that were never read are
    /// dropped, because they cannot affect linearizability.
    /// </summary>
    public void Sort()
    {
        Gather();
        if (!SortByInsertion())
        {
            Gather();
            Array.Sort(_sortKeys, _order, 0, Count);
        }

        var latest = Never;
        var latestBy = -1;
        for (var i = 0; i < Count; i++)
        {
            _sorted[i] = _clusters[_order[i]];
            _firstEnds[i] = _sorted[i].FirstEnd;
            if (_sorted[i].LastStart > latest)
            {
                latest = _sorted[i].LastStart;
                latestBy = i;
            }

            _latestStart[i] = latest;
            _latestStartBy[i] = latestBy;
        }
    }

    private void Gather()
    {
        Count = 0;
        for (var i = 0; i < _added; i++)
        {
            ref var cluster = ref _clusters[i];
            if (cluster.FirstEnd == Forever || cluster.Merged)
            {
                continue;
            }

            _sortKeys[Count] = cluster.FirstEnd;
            _order[Count++] = i;
        }
    }

    /// <summary>
    /// Tries insertion sort, because writes usually arrive almost sorted by end time. Returns false if they do not, or
    /// if two end times are equal. Ties are left to the general sort, so that a verdict's text does not depend on which
    /// sort was used.
    /// </summary>
    private bool SortByInsertion()
    {
        var ends = _sortKeys.AsSpan(0, Count);
        var order = _order.AsSpan(0, Count);
        var steps = (long)Count * MaxStepsEach;
        for (var i = 1; i < ends.Length; i++)
        {
            var (end, cluster) = (ends[i], order[i]);
            var at = i;
            for (; at > 0 && ends[at - 1] > end; at--)
            {
                (ends[at], order[at]) = (ends[at - 1], order[at - 1]);
            }

            steps -= i - at;
            if (steps < 0 || (at > 0 && ends[at - 1] == end))
            {
                return false;
            }

            (ends[at], order[at]) = (end, cluster);
        }

        return true;
    }

    /// <summary>
    /// Returns true if two clusters must each precede the other. One sweep suffices: until a conflict is found, at most
    /// one earlier cluster extends past the current cluster's FirstEnd, namely the one with the largest LastStart.
    /// </summary>
    public bool HasConflict()
    {
        for (var i = 1; i < Count; i++)
        {
            ref var cluster = ref _sorted[i];
            if (_latestStart[i - 1] > cluster.FirstEnd
                && _sorted[_latestStartBy[i - 1]].FirstEnd < cluster.LastStart)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Counts the clusters with an operation that ended before the given time.</summary>
    public int EndedBefore(long time)
    {
        var low = 0;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_firstEnds[middle] < time)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>
    /// Returns the latest operation start time in the first <paramref name="count"/> sorted value clusters.
    /// </summary>
    public long LatestStart(int count) => count == 0 ? Never : _latestStart[count - 1];

    /// <summary>
    /// Returns the sorted index of the cluster that determines <c>LatestStart</c>, or -1 if there is none.
    /// </summary>
    public int LatestStartBy(int count) => count == 0 ? -1 : _latestStartBy[count - 1];

    private int Slot(ulong value)
    {
        var hash = value * 0x9E3779B97F4A7C15ul;
        var slot = (int)(hash >> 32) & _mask;
        while (_table[slot] != 0 && _clusters[_table[slot] - 1].Value != value)
        {
            slot = (slot + 1) & _mask;
        }

        return slot;
    }
}
