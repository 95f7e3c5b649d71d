namespace Testbed.Store;

/// <summary>
/// Rounds record sizes to size classes. Small records share 128 KiB slabs of equal blocks. Each class divides a slab
/// into a fixed number of blocks that are as large as possible, which wastes at most one block per slab and rarely more
/// than 8 bytes per record. Records up to 256 KiB are rounded to 1 KiB units. Larger records are rounded to 8 bytes and
/// get their own array.
/// </summary>
internal static class SizeClasses
{
    /// <summary>The alignment of records in bytes. References store offsets in multiples of this size.</summary>
    public const int Grain = 8;

    /// <summary>The allocation unit, in bytes, for records that are too large for a slab.</summary>
    public const int UnitBytes = 1024;

    public const int SegmentBytes = SpanMap.Units * UnitBytes;
    public const int SlabBytes = 128 * 1024;

    /// <summary>The space reserved for the header at the start of a slab.</summary>
    public const int SlabHeaderBytes = 24;

    /// <summary>The largest record that is stored in a slab. Sixteen of them fill one slab.</summary>
    public const int LargestSlabRecord = (SlabBytes - SlabHeaderBytes) / 16 / Grain * Grain;

    /// <summary>The maximum size of a record in a shared segment. Larger records get their own array.</summary>
    public const int LargestSegmentRecord = 256 * 1024;

    private static readonly byte[] ClassOfGrains = new byte[(LargestSlabRecord / Grain) + 1];
    private static readonly SlabShape[] Shapes = BuildShapes();

    public static int Count => Shapes.Length;

    /// <summary>
    /// Returns the size class of a record, which must not exceed <see cref="LargestSlabRecord"/> bytes.
    /// </summary>
    public static int Of(int bytes) => ClassOfGrains[(bytes + Grain - 1) / Grain];

    public static SlabShape Shape(int sizeClass) => Shapes[sizeClass];

    public static int Rounded(int bytes) => bytes switch
    {
        <= LargestSlabRecord => Shapes[Of(bytes)].BlockBytes,
        <= LargestSegmentRecord => Units(bytes) * UnitBytes,
        _ => (bytes + Grain - 1) & -Grain,
    };

    /// <summary>
    /// Returns the address space that a record of this size consumes, including the space wasted when a segment is
    /// filled with such records. A record with its own array consumes at least one whole segment.
    /// </summary>
    public static int Occupied(int bytes) => bytes switch
    {
        <= LargestSlabRecord => Shapes[Of(bytes)].BlockBytes,
        <= LargestSegmentRecord => SegmentBytes / (SpanMap.Units / Units(bytes)),
        _ => Math.Max(SegmentBytes, Rounded(bytes)),
    };

    public static int Units(int bytes) => (bytes + UnitBytes - 1) / UnitBytes;

    private static SlabShape[] BuildShapes()
    {
        var shapes = new List<SlabShape>();
        for (var grains = 1; grains < ClassOfGrains.Length; grains++)
        {
            var blocks = (SlabBytes - SlabHeaderBytes) / (grains * Grain);
            if (shapes.Count == 0 || shapes[^1].BlockBytes < grains * Grain)
            {
                shapes.Add(new SlabShape((SlabBytes - SlabHeaderBytes) / blocks / Grain * Grain, blocks));
            }

            ClassOfGrains[grains] = (byte)(shapes.Count - 1);
        }

        return [.. shapes];
    }
}

internal readonly record struct SlabShape(int BlockBytes, int Blocks);
