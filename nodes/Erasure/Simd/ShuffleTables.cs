using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Erasure.Simd;

/// <summary>
/// Lookup tables for multiplication. A product is the XOR of two lookups in 16-entry tables, indexed by the low and
/// high nibbles. One vector shuffle performs 16 lookups.
/// </summary>
internal static class ShuffleTables
{
    /// <summary>The offset of the high-nibble table from the reference that <see cref="At"/> returns.</summary>
    public const int Upper = 32;

    private const int CacheLineBytes = 64;

    // The tables for vectors of up to 256 bits.
    private static readonly byte[] Bytes = Build(Upper);

    public static ulong PlaceOf(byte coefficient) => (ulong)PlaceIn(Bytes, Upper, coefficient);

    /// <summary>Returns a reference to the 64-byte pair of tables at the given offset.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ref byte At(ulong place) =>
        ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(Bytes), (nuint)place);

    /// <summary>
    /// Returns the offset of a coefficient's tables. They are cache-line aligned, because loads that cross a line are
    /// slower.
    /// </summary>
    public static int PlaceIn(byte[] tables, int vectorBytes, int coefficient) =>
        (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(tables, 0) & (CacheLineBytes - 1))
        + (coefficient * 2 * vectorBytes);

    /// <summary>
    /// Builds two vectors per coefficient. The first repeats its products with 0 to 15, and the second its products
    /// with 0, 16, 32, ..., 240.
    /// </summary>
    public static byte[] Build(int vectorBytes)
    {
        var tables = GC.AllocateArray<byte>((256 * 2 * vectorBytes) + CacheLineBytes, pinned: true);
        for (var coefficient = 0; coefficient < 256; coefficient++)
        {
            for (var i = 0; i < vectorBytes; i++)
            {
                var at = PlaceIn(tables, vectorBytes, coefficient) + i;
                tables[at] = GaloisField.Multiply((byte)coefficient, (byte)(i & 15));
                tables[at + vectorBytes] = GaloisField.Multiply((byte)coefficient, (byte)((i & 15) << 4));
            }
        }

        return tables;
    }
}
