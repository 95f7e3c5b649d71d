using System.Runtime.CompilerServices;

namespace Testbed.Store;

/// <summary>
/// A B+-tree of record references, ordered bytewise by key. It stores no keys, so comparisons read the records. Every
/// reference, including those in inner nodes, points to a live record.
/// </summary>
internal sealed class OrderedIndex(RecordMemory records)
{
    // With at least 8 entries per node, 16 levels can hold all 2^32 possible references.
    private const int MaxLevels = 16;

    // The prefetch batch size for scans. It is small so that short scans waste little work.
    private const int FetchedAtOnce = 16;

    private readonly NodePool _nodes = new();
    private uint _root;

    public long AllocatedBytes => _nodes.AllocatedBytes;

    public long UsedBytes => _nodes.UsedBytes;

    /// <summary>Exposes the tree to tests.</summary>
    public (NodePool Nodes, uint Root) Tree => (_nodes, _root);

    /// <summary>Adds the reference for a new key.</summary>
    public void Add(ReadOnlySpan<byte> key, uint reference)
    {
        if (_root == 0)
        {
            _root = _nodes.Allocate(level: 0);
        }
        else if (IsFull(_root))
        {
            var root = _nodes.Allocate(_nodes.Level(_root) + 1);
            InsertEntry(root, 0, _root, _nodes.Lowest(_root)[0]);
            Split(root, 0, key, isLast: true);
            _root = root;
        }

        // Split full nodes on the way down, so that a parent always has space for another child.
        var node = _root;
        var isLast = true;
        while (_nodes.Level(node) > 0)
        {
            var place = ChildFor(node, key);
            if (IsFull(_nodes.Entries(node)[place]))
            {
                Split(node, place, key, isLast && place == _nodes.Count(node) - 1);
                place = ChildFor(node, key);
            }

            if (place == 0 && records.Key(_nodes.Lowest(node)[0]).SequenceCompareTo(key) > 0)
            {
                _nodes.Lowest(node)[0] = reference;
            }

            isLast &= place == _nodes.Count(node) - 1;
            node = _nodes.Entries(node)[place];
        }

        InsertEntry(node, LowerBound(node, key), reference, reference);
    }

    /// <summary>Bulk-loads the empty index from references sorted by key, without reading any record.</summary>
    public void Fill(ReadOnlySpan<uint> ascending)
    {
        var entries = ascending;
        var lowest = ascending;
        for (var level = 0; entries.Length > 0; level++)
        {
            // Leave one entry free. Otherwise the next insert would split a node on every level.
            var max = (level == 0 ? NodePool.LeafEntries : NodePool.InnerEntries) - 1;
            var nodes = new uint[(entries.Length + max - 1) / max];
            var lowestOfNodes = new uint[nodes.Length];
            for (var i = 0; i < nodes.Length; i++)
            {
                var count = Math.Min(max, entries.Length - (i * max));
                nodes[i] = _nodes.Allocate(level);
                lowestOfNodes[i] = lowest[i * max];
                entries.Slice(i * max, count).CopyTo(_nodes.Entries(nodes[i]));
                lowest.Slice(i * max, count).CopyTo(_nodes.Lowest(nodes[i]));
                _nodes.SetCount(nodes[i], count);
            }

            if (nodes.Length == 1)
            {
                _root = nodes[0];
                return;
            }

            entries = nodes;
            lowest = lowestOfNodes;
        }
    }

    /// <summary>Removes an existing key. Its record must still be readable.</summary>
    public void Remove(ReadOnlySpan<byte> key, uint reference)
    {
        var path = default(Path);
        var leaf = Descend(key, ref path, out var level);
        RemoveEntry(leaf, PlaceInLeaf(leaf, reference));
        var node = leaf;
        while (--level >= 0)
        {
            var parent = path[level].Node;
            var place = path[level].Place;
            if (_nodes.Count(node) == 0)
            {
                RemoveEntry(parent, place);
                _nodes.Free(node);
            }
            else
            {
                _nodes.Lowest(parent)[place] = _nodes.Lowest(node)[0];
                MergeIfSmall(parent, place);
            }

            node = parent;
        }

        ShrinkRoot();
    }

    /// <summary>Replaces the reference of an existing key. The old record must still be readable.</summary>
    public void Replace(ReadOnlySpan<byte> key, uint old, uint reference)
    {
        var path = default(Path);
        var leaf = Descend(key, ref path, out var level);
        _nodes.Entries(leaf)[PlaceInLeaf(leaf, old)] = reference;
        while (--level >= 0)
        {
            ref var lowest = ref _nodes.Lowest(path[level].Node)[path[level].Place];
            lowest = lowest == old ? reference : lowest;
        }
    }

    /// <summary>Visits the records at or after <paramref name="start"/> in key order.</summary>
    public void Scan(ReadOnlySpan<byte> start, ScanVisitor visitor)
    {
        if (_root == 0)
        {
            return;
        }

        var path = default(Path);
        var leaf = Descend(start, ref path, out var level);
        var place = LowerBound(leaf, start);
        while (true)
        {
            var entries = _nodes.Entries(leaf)[.._nodes.Count(leaf)];
            for (; place < entries.Length; place++)
            {
                if (place % FetchedAtOnce == 0)
                {
                    records.Fetch(entries[place..Math.Min(place + FetchedAtOnce, entries.Length)]);
                }

                var key = records.Read(entries[place], out var header, out var payload);
                if (!visitor(key, in header, payload))
                {
                    return;
                }
            }

            if (!NextLeaf(ref path, level, out leaf))
            {
                return;
            }

            place = 0;
        }
    }

    private bool IsFull(uint node) => _nodes.Count(node) == _nodes.Capacity(node);

    private uint Descend(ReadOnlySpan<byte> key, ref Path path, out int level)
    {
        var node = _root;
        level = 0;
        while (_nodes.Level(node) > 0)
        {
            var place = ChildFor(node, key);
            path[level++] = new Step(node, place);
            node = _nodes.Entries(node)[place];
        }

        return node;
    }

    private bool NextLeaf(ref Path path, int levels, out uint leaf)
    {
        leaf = 0;
        var level = levels - 1;
        while (level >= 0 && path[level].Place == _nodes.Count(path[level].Node) - 1)
        {
            level--;
        }

        if (level < 0)
        {
            return false;
        }

        path[level].Place++;
        leaf = _nodes.Entries(path[level].Node)[path[level].Place];
        while (++level < levels)
        {
            path[level] = new Step(leaf, 0);
            leaf = _nodes.Entries(leaf)[0];
        }

        return true;
    }

    // Returns the last child whose smallest key is at most the given key, or the first child if there is none.
    private int ChildFor(uint node, ReadOnlySpan<byte> key)
    {
        var place = LowerBound(node, key);
        return place < _nodes.Count(node) && records.Key(_nodes.Lowest(node)[place]).SequenceEqual(key)
            ? place
            : Math.Max(0, place - 1);
    }

    // Searches by reference to avoid reading records.
    private int PlaceInLeaf(uint leaf, uint reference) =>
        _nodes.Entries(leaf)[.._nodes.Count(leaf)].IndexOf(reference);

    // Returns the first entry whose smallest key is at least the given key.
    private int LowerBound(uint node, ReadOnlySpan<byte> key)
    {
        var lowest = _nodes.Lowest(node);
        var low = 0;
        var high = _nodes.Count(node);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (records.Key(lowest[middle]).SequenceCompareTo(key) < 0)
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

    // Splits a node in half. When appending, keeps the left node nearly full so that ascending inserts pack tightly.
    private void Split(uint parent, int place, ReadOnlySpan<byte> key, bool isLast)
    {
        var left = _nodes.Entries(parent)[place];
        var count = _nodes.Count(left);
        var isAppend = isLast && records.Key(_nodes.Lowest(left)[count - 1]).SequenceCompareTo(key) < 0;
        var kept = isAppend ? count - 1 : count / 2;
        var right = _nodes.Allocate(_nodes.Level(left));
        MoveEntries(left, kept, count - kept, right, 0);
        _nodes.SetCount(left, kept);
        _nodes.SetCount(right, count - kept);
        InsertEntry(parent, place + 1, right, _nodes.Lowest(right)[0]);
    }

    private void MergeIfSmall(uint parent, int place)
    {
        var capacity = _nodes.Capacity(_nodes.Entries(parent)[place]);
        if (_nodes.Count(_nodes.Entries(parent)[place]) > capacity / 4 || _nodes.Count(parent) == 1)
        {
            return;
        }

        var leftPlace = place == 0 ? 0 : place - 1;
        var left = _nodes.Entries(parent)[leftPlace];
        var right = _nodes.Entries(parent)[leftPlace + 1];
        var leftCount = _nodes.Count(left);
        var sum = leftCount + _nodes.Count(right);
        if (sum > capacity * 3 / 4)
        {
            return;
        }

        MoveEntries(right, 0, sum - leftCount, left, leftCount);
        _nodes.SetCount(left, sum);
        RemoveEntry(parent, leftPlace + 1);
        _nodes.Free(right);
    }

    private void ShrinkRoot()
    {
        while (_nodes.Level(_root) > 0 && _nodes.Count(_root) == 1)
        {
            var child = _nodes.Entries(_root)[0];
            _nodes.Free(_root);
            _root = child;
        }

        if (_nodes.Count(_root) == 0)
        {
            _nodes.Free(_root);
            _root = 0;
        }
    }

    private void MoveEntries(uint from, int fromPlace, int count, uint to, int toPlace)
    {
        _nodes.Entries(from).Slice(fromPlace, count).CopyTo(_nodes.Entries(to)[toPlace..]);
        if (_nodes.Level(from) > 0)
        {
            _nodes.Lowest(from).Slice(fromPlace, count).CopyTo(_nodes.Lowest(to)[toPlace..]);
        }
    }

    private void InsertEntry(uint node, int place, uint entry, uint lowest)
    {
        var count = _nodes.Count(node);
        MoveEntries(node, place, count - place, node, place + 1);

        // In a leaf, Entries and Lowest are the same span.
        (_nodes.Entries(node)[place], _nodes.Lowest(node)[place]) = (entry, lowest);
        _nodes.SetCount(node, count + 1);
    }

    private void RemoveEntry(uint node, int place)
    {
        var count = _nodes.Count(node);
        MoveEntries(node, place + 1, count - place - 1, node, place);
        _nodes.SetCount(node, count - 1);
    }

    private record struct Step(uint Node, int Place);

    [InlineArray(MaxLevels)]
    private struct Path
    {
        private Step _first;
    }
}
