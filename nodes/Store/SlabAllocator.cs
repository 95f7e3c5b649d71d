using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Store;

/// <summary>
/// Allocates memory for records. A reference is a nonzero 32-bit value made of a segment number and an offset in
/// multiples of 8 bytes, so it can address 32 GiB. Small records use slabs of equal blocks, larger ones use runs of 1
/// KiB units, and the largest get their own arrays. Any size class can reuse a free slab. A record's first byte must be
/// below 128, because the value 128 marks a free block.
/// </summary>
/// <param name="maxSegments">The maximum number of segments, including the unused segment 0.</param>
internal sealed class SlabAllocator(int maxSegments)
{
    /// <summary>The number of segments that a reference can address.</summary>
    public const int MaxSegments = 1 << (32 - PlaceBits);

    /// <summary>The number of references in a group of 64 segments.</summary>
    public const uint StretchReferences = 64u << PlaceBits;

    private const int PlaceBits = 17;
    private const uint PlaceMask = (1u << PlaceBits) - 1;
    private const uint SlabMask = (SizeClasses.SlabBytes / SizeClasses.Grain) - 1;
    private const int GrainsPerUnit = SizeClasses.UnitBytes / SizeClasses.Grain;
    private const int FewestSegments = 8;

    // A mask with one bit for each slab in a segment.
    private const ushort AllSlabs =
        (1 << (SizeClasses.SegmentBytes / SizeClasses.SlabBytes)) - 1;

    private readonly SlabClass[] _classes = new SlabClass[SizeClasses.Count];

    // Indexed by segment number. Segment 0 is unused so that no reference is 0. Only segments divided into units have a
    // map, and only segments divided into slabs have free slabs.
    private byte[]?[] _memory = new byte[]?[FewestSegments];
    private SpanMap?[] _maps = new SpanMap?[FewestSegments];
    private ushort[] _freeSlabs = new ushort[FewestSegments];
    private ushort[] _longestRuns = new ushort[FewestSegments];
    private int _emptySlabSegments;
    private int _emptySpanSegments;
    private int _segments;
    private long _segmentBytes;

    // The size class of the last freed block, or -1 if no class needs to be checked for compaction.
    private int _freedClass = -1;

    /// <summary>The total size of the allocated memory, including free space and bookkeeping.</summary>
    public long AllocatedBytes => _segmentBytes + (_memory.Length * (2L * IntPtr.Size + 2 * sizeof(ushort)))
        + (_classes.Length * (long)Unsafe.SizeOf<SlabClass>());

    /// <summary>The address space that the records consume.</summary>
    public long OccupiedBytes { get; private set; }

    /// <summary>The size of the records' blocks, without the free space between them.</summary>
    public long UsedBytes { get; private set; }

    /// <summary>True if fragmentation has used up all segments although the records would fit in fewer.</summary>
    public bool IsScattered => _segments == maxSegments - 1
        && OccupiedBytes < _segments * (long)SizeClasses.SegmentBytes / 32 * 31;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Memory(uint reference) =>
        _memory[reference >> PlaceBits].AsSpan((int)(reference & PlaceMask) * SizeClasses.Grain);

    /// <summary>Allocates uninitialised memory for a record.</summary>
    public uint Allocate(int bytes)
    {
        OccupiedBytes += SizeClasses.Occupied(bytes);
        UsedBytes += SizeClasses.Rounded(bytes);
        if (bytes <= SizeClasses.LargestSlabRecord)
        {
            return AllocateBlock(SizeClasses.Of(bytes));
        }

        if (bytes <= SizeClasses.LargestSegmentRecord)
        {
            return AllocateUnits(SizeClasses.Units(bytes));
        }

        return Reference(AddSegment(SizeClasses.Rounded(bytes)), unit: 0);
    }

    /// <summary>Frees a record. <paramref name="bytes"/> must be the size that was requested for it.</summary>
    public void Free(uint reference, int bytes)
    {
        OccupiedBytes -= SizeClasses.Occupied(bytes);
        UsedBytes -= SizeClasses.Rounded(bytes);
        if (bytes > SizeClasses.LargestSegmentRecord)
        {
            RemoveSegment((int)(reference >> PlaceBits));
        }
        else if (bytes > SizeClasses.LargestSlabRecord)
        {
            ReleaseUnits(reference, SizeClasses.Units(bytes));
        }
        else
        {
            FreeBlock(reference, SizeClasses.Of(bytes));
        }
    }

    /// <summary>
    /// Returns a record to relocate because its size class is more than half free, or 0 if there is none. Call it after
    /// <see cref="Free"/> until it returns 0 or the limit on moves per change is reached.
    /// </summary>
    public uint NextToMove()
    {
        if (_freedClass < 0)
        {
            return 0;
        }

        ref var kind = ref _classes[_freedClass];
        var shape = SizeClasses.Shape(_freedClass);
        if (kind.Leaving == 0)
        {
            if (kind.Slabs < 3 || kind.FreeBlocks <= kind.Slabs * (long)shape.Blocks / 2)
            {
                _freedClass = -1;
                return 0;
            }

            // Evacuate the last slab in the list, which has had free blocks the longest. Unlink it so that it is not
            // refilled.
            kind.Leaving = kind.LastWithRoom;
            kind.LeavingBlock = 0;
            Unlink(kind.Leaving, ref kind);
        }

        for (; kind.LeavingBlock < Header(kind.Leaving).NeverUsed; kind.LeavingBlock++)
        {
            var block = Block(kind.Leaving, kind.LeavingBlock, shape);
            if (MemoryMarshal.AsRef<FreeBlockLink>(Memory(block)).Mark != FreeBlockLink.IsFree)
            {
                return block;
            }
        }

        throw new InvalidOperationException("an empty slab was not released");
    }

    /// <summary>
    /// Returns true if the record was allocated as a run of 1 KiB units, rather than in a slab or its own array.
    /// </summary>
    public bool IsInUnits(uint reference) => _maps[reference >> PlaceBits] is not null;

    /// <summary>
    /// Releases a range of segments during defragmentation. The range starts at the segment containing <c>from</c> and
    /// ends before the segment containing <c>upTo</c>. Afterwards the allocator supports only reads of the remaining
    /// segments.
    /// </summary>
    public void Forget(uint from, uint upTo) =>
        _memory.AsSpan((int)(from >> PlaceBits)..(int)(upTo >> PlaceBits)).Clear();

    /// <summary>Recomputes <see cref="AllocatedBytes"/> from scratch, for tests.</summary>
    public long Recount()
    {
        var bytes = AllocatedBytes - _segmentBytes;
        for (var i = 0; i < _memory.Length; i++)
        {
            bytes += (_memory[i]?.Length ?? 0) + (_maps[i] is null ? 0 : SpanMap.Bytes);
        }

        return bytes;
    }

    private uint AllocateBlock(int sizeClass)
    {
        var shape = SizeClasses.Shape(sizeClass);
        ref var kind = ref _classes[sizeClass];
        if (kind.FirstWithRoom == 0)
        {
            AddRoom(ref kind, shape);
        }

        var slab = kind.FirstWithRoom;
        ref var header = ref Header(slab);
        int block = header.FirstFree;
        if (block == FreeBlockLink.None)
        {
            block = header.NeverUsed++;
        }
        else
        {
            header.FirstFree = MemoryMarshal.AsRef<FreeBlockLink>(Memory(Block(slab, block, shape))).Next;
        }

        kind.FreeBlocks--;
        if (--header.FreeBlocks == 0)
        {
            Unlink(slab, ref kind);
        }

        return Block(slab, block, shape);
    }

    private void AddRoom(ref SlabClass kind, in SlabShape shape)
    {
        var slab = kind.Leaving;
        kind.Leaving = 0;
        if (slab == 0)
        {
            slab = AllocateSlab();
            Header(slab) = new SlabHeader
            {
                FreeBlocks = (ushort)shape.Blocks,
                FirstFree = FreeBlockLink.None,
            };
            kind.Slabs++;
            kind.FreeBlocks += shape.Blocks;
        }

        Link(slab, ref kind);
    }

    private void FreeBlock(uint reference, int sizeClass)
    {
        var slab = reference & ~SlabMask;
        var shape = SizeClasses.Shape(sizeClass);
        ref var kind = ref _classes[sizeClass];
        ref var header = ref Header(slab);
        var block = (reference - Block(slab, 0, shape)) / (uint)(shape.BlockBytes / SizeClasses.Grain);
        MemoryMarshal.AsRef<FreeBlockLink>(Memory(reference)) =
            new FreeBlockLink { Mark = FreeBlockLink.IsFree, Next = header.FirstFree };
        header.FirstFree = (ushort)block;
        header.FreeBlocks++;
        kind.FreeBlocks++;
        _freedClass = sizeClass;
        if (header.FreeBlocks == shape.Blocks)
        {
            if (slab == kind.Leaving)
            {
                kind.Leaving = 0;
            }
            else
            {
                Unlink(slab, ref kind);
            }

            kind.Slabs--;
            kind.FreeBlocks -= shape.Blocks;
            ReleaseSlab(slab);
        }
        else if (header.FreeBlocks == 1)
        {
            Link(slab, ref kind);
        }
    }

    // Uses the lowest free slab, so that the highest segments eventually become empty.
    private uint AllocateSlab()
    {
        var number = _freeSlabs.AsSpan().IndexOfAnyExcept((ushort)0);
        if (number < 0)
        {
            number = AddSegment(SizeClasses.SegmentBytes);
            _freeSlabs[number] = AllSlabs;
            _emptySlabSegments++;
        }

        _emptySlabSegments -= _freeSlabs[number] == AllSlabs ? 1 : 0;
        var slab = ushort.TrailingZeroCount(_freeSlabs[number]);
        _freeSlabs[number] ^= (ushort)(1 << slab);
        return Reference(number, slab * (SizeClasses.SlabBytes / SizeClasses.UnitBytes));
    }

    // Keep one empty segment of each type in reserve, so that a store whose size fluctuates around a segment boundary
    // does not allocate repeatedly.
    private void ReleaseSlab(uint slab)
    {
        var number = (int)(slab >> PlaceBits);
        _freeSlabs[number] |= (ushort)(1 << (int)((slab & PlaceMask) / (SlabMask + 1)));
        if (_freeSlabs[number] == AllSlabs && ++_emptySlabSegments > 1)
        {
            _emptySlabSegments--;
            RemoveSegment(_freeSlabs.AsSpan().LastIndexOf(AllSlabs));
        }
    }

    private uint AllocateUnits(int units)
    {
        while (true)
        {
            var number = _longestRuns.AsSpan().IndexOfAnyInRange((ushort)units, (ushort)SpanMap.Units);
            if (number < 0)
            {
                number = AddSegment(SizeClasses.SegmentBytes);
                _maps[number] = new SpanMap();
                _segmentBytes += SpanMap.Bytes;
                _emptySpanSegments++;
            }

            var map = _maps[number]!;
            var wasEmpty = map.FreeUnits == SpanMap.Units;
            var unit = map.Take(units);
            _longestRuns[number] = (ushort)map.LongestRun;
            if (unit >= 0)
            {
                _emptySpanSegments -= wasEmpty ? 1 : 0;
                return Reference(number, unit);
            }
        }
    }

    private void ReleaseUnits(uint reference, int units)
    {
        var number = (int)(reference >> PlaceBits);
        var map = _maps[number]!;
        map.Release((int)(reference & PlaceMask) / GrainsPerUnit, units);
        _longestRuns[number] = (ushort)map.LongestRun;
        if (map.FreeUnits == SpanMap.Units && ++_emptySpanSegments > 1)
        {
            _emptySpanSegments--;
            RemoveSegment(_longestRuns.AsSpan().LastIndexOf((ushort)SpanMap.Units));
        }
    }

    private int AddSegment(int bytes)
    {
        var number = Array.IndexOf(_memory, null, 1);
        if (number < 0)
        {
            number = _memory.Length;
            if (number == maxSegments)
            {
                throw new InsufficientMemoryException("the store is full: check HasRoomFor before writing");
            }

            ResizeTables(Math.Min(number * 2, maxSegments));
        }

        _memory[number] = GC.AllocateUninitializedArray<byte>(bytes);
        _segmentBytes += bytes;
        _segments++;
        return number;
    }

    private void RemoveSegment(int number)
    {
        _segmentBytes -= _memory[number]!.Length + (_maps[number] is null ? 0 : SpanMap.Bytes);
        _memory[number] = null;
        _maps[number] = null;
        _freeSlabs[number] = 0;
        _longestRuns[number] = 0;
        _segments--;
        var last = Array.FindLastIndex(_memory, static memory => memory is not null);
        var length = _memory.Length;
        while (length > FewestSegments && last < length / 4)
        {
            length /= 2;
        }

        ResizeTables(length);
    }

    private void ResizeTables(int length)
    {
        Array.Resize(ref _memory, length);
        Array.Resize(ref _maps, length);
        Array.Resize(ref _freeSlabs, length);
        Array.Resize(ref _longestRuns, length);
    }

    private ref SlabHeader Header(uint slab) => ref MemoryMarshal.AsRef<SlabHeader>(Memory(slab));

    private void Link(uint slab, ref SlabClass kind)
    {
        ref var header = ref Header(slab);
        header.Previous = 0;
        header.Next = kind.FirstWithRoom;
        (header.Next == 0 ? ref kind.LastWithRoom : ref Header(header.Next).Previous) = slab;
        kind.FirstWithRoom = slab;
    }

    private void Unlink(uint slab, ref SlabClass kind)
    {
        ref var header = ref Header(slab);
        (header.Previous == 0 ? ref kind.FirstWithRoom : ref Header(header.Previous).Next) = header.Next;
        (header.Next == 0 ? ref kind.LastWithRoom : ref Header(header.Next).Previous) = header.Previous;
    }

    private static uint Block(uint slab, int block, in SlabShape shape) =>
        slab + ((SizeClasses.SlabHeaderBytes + ((uint)block * (uint)shape.BlockBytes)) / SizeClasses.Grain);

    private static uint Reference(int number, int unit) =>
        ((uint)number << PlaceBits) + ((uint)unit * GrainsPerUnit);

    private struct SlabClass
    {
        // The list of slabs with free blocks, linked through their headers. Both are 0 if it is empty.
        public uint FirstWithRoom;
        public uint LastWithRoom;

        // The slab being evacuated (0 if none), and its first block that may still hold a record. This slab is excluded
        // from the list above.
        public uint Leaving;
        public int LeavingBlock;

        public int Slabs;
        public long FreeBlocks;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private struct SlabHeader
    {
        // The links in the size class's list of slabs with free blocks. 0 ends the list.
        public uint Previous;
        public uint Next;

        public ushort FirstFree;
        public ushort FreeBlocks;

        // The index of the first block that has never been allocated.
        public ushort NeverUsed;
    }

    /// <summary>The free list entry stored in a freed block.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private struct FreeBlockLink
    {
        public const byte IsFree = 128;
        public const ushort None = ushort.MaxValue;

        public byte Mark;
        public ushort Next;
    }
}
