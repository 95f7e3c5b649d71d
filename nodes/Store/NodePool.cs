namespace Testbed.Store;

/// <summary>
/// Allocates the 64-word nodes of the ordered index in chunks, which are released when the last node is freed. The
/// first word holds the level (0 for a leaf) and the entry count. A leaf then holds record references. An inner node
/// holds its children in the first half, and a reference to each child's smallest key in the second half.
/// </summary>
internal sealed class NodePool
{
    public const int LeafEntries = Words - 1;

    /// <summary>The maximum number of children of an inner node.</summary>
    public const int InnerEntries = LeafEntries / 2;

    private const int Words = 64;
    private const int ChunkNodes = 64;

    private readonly List<uint[]> _chunks = [];

    // The head of the free list, or 0 if it is empty. Free nodes are linked through their first word, and node numbers
    // start at 1.
    private uint _firstFree;
    private uint _neverUsed = 1;
    private int _count;

    /// <summary>The total size of all nodes, used or free.</summary>
    public long AllocatedBytes => (_chunks.Count * (long)ChunkNodes * Words * sizeof(uint))
        + (_chunks.Capacity * (long)IntPtr.Size);

    /// <summary>The total size of the nodes that are not free.</summary>
    public long UsedBytes => _count * (long)Words * sizeof(uint);

    /// <summary>Allocates an empty node.</summary>
    public uint Allocate(int level)
    {
        var node = _firstFree;
        if (node != 0)
        {
            _firstFree = All(node)[0];
        }
        else
        {
            node = _neverUsed++;
            if ((node - 1) / ChunkNodes == _chunks.Count)
            {
                _chunks.Add(new uint[ChunkNodes * Words]);
            }
        }

        All(node)[0] = (uint)level << 16;
        _count++;
        return node;
    }

    public void Free(uint node)
    {
        All(node)[0] = _firstFree;
        _firstFree = node;
        if (--_count == 0)
        {
            // Keep one chunk, so that refilling an emptied store does not allocate.
            _chunks.RemoveRange(1, _chunks.Count - 1);
            _chunks.Capacity = 1;
            _firstFree = 0;
            _neverUsed = 1;
        }
    }

    /// <summary>Returns the node's height, which is 0 for a leaf.</summary>
    public int Level(uint node) => (int)(All(node)[0] >> 16);

    public int Count(uint node) => (int)(All(node)[0] & 0xFFFF);

    public void SetCount(uint node, int count) => All(node)[0] = (All(node)[0] & 0xFFFF0000) | (uint)count;

    public int Capacity(uint node) => Level(node) == 0 ? LeafEntries : InnerEntries;

    /// <summary>Returns the children of an inner node, or the record references of a leaf.</summary>
    public Span<uint> Entries(uint node) => All(node)[1..];

    /// <summary>Returns the references to each child's smallest key, or the record references of a leaf.</summary>
    public Span<uint> Lowest(uint node) =>
        All(node)[(Level(node) == 0 ? 1 : 1 + InnerEntries)..];

    private Span<uint> All(uint node) =>
        _chunks[(int)((node - 1) / ChunkNodes)].AsSpan((int)((node - 1) % ChunkNodes) * Words, Words);
}
