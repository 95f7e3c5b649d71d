using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Testbed.Erasure.Simd;

/// <summary>
/// Table lookups with AVX-512 shuffles (see <see cref="ShuffleTables"/>). The 32 registers can hold 12 coefficients.
/// </summary>
internal readonly struct ShuffleLanes512 : ILanes<Vector512<byte>, ShuffleLanes512.Tables>
{
    private static readonly byte[] Multiples = ShuffleTables.Build(Bytes);

    private static readonly Kernel Next =
        new VectorKernel<ShuffleLanes256, Vector256<byte>, ShuffleLanes256.Tables>();

    public static string Name => "avx512";

    public static int Bytes => Vector512<byte>.Count;

    public static int Hoisted => 12;

    public static int Abreast => 4;

    public static Kernel Narrower => Next;

    public static ulong Cell(byte coefficient) => (ulong)ShuffleTables.PlaceIn(Multiples, Bytes, coefficient);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Tables Factor(ref ulong cell)
    {
        ref var tables = ref Unsafe.Add(ref MemoryMarshal.GetArrayDataReference(Multiples), (nuint)cell);
        return new Tables(Vector512.LoadUnsafe(ref tables), Vector512.LoadUnsafe(ref tables, (nuint)Bytes));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Load(ref byte row, nuint offset) => Vector512.LoadUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Vector512<byte> bytes, ref byte row, nuint offset) =>
        bytes.StoreUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Add(Vector512<byte> a, Vector512<byte> b) => a ^ b;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Multiply(Vector512<byte> bytes, Tables factor) =>
        Avx512BW.Shuffle(factor.Lower, bytes & Vector512.Create((byte)15))
        ^ Avx512BW.Shuffle(factor.Upper, (bytes.AsUInt16() >>> 4).AsByte() & Vector512.Create((byte)15));

    /// <summary>A coefficient's two lookup tables, each repeated in all four 128-bit lanes.</summary>
    internal readonly record struct Tables(Vector512<byte> Lower, Vector512<byte> Upper);
}
