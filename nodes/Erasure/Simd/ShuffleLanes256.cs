using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Testbed.Erasure.Simd;

/// <summary>Table lookups with AVX2 shuffles. See <see cref="ShuffleTables"/>.</summary>
internal readonly struct ShuffleLanes256 : ILanes<Vector256<byte>, ShuffleLanes256.Tables>
{
    private static readonly Kernel Next =
        new VectorKernel<ShuffleLanes128, Vector128<byte>, ShuffleLanes128.Tables>();

    public static string Name => "avx2";

    public static int Bytes => Vector256<byte>.Count;

    public static int Hoisted => 8;

    public static int Abreast => 2;

    public static Kernel Narrower => Next;

    public static ulong Cell(byte coefficient) => ShuffleTables.PlaceOf(coefficient);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Tables Factor(ref ulong cell)
    {
        ref var tables = ref ShuffleTables.At(cell);
        return new Tables(
            Vector256.LoadUnsafe(ref tables), Vector256.LoadUnsafe(ref tables, ShuffleTables.Upper));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Load(ref byte row, nuint offset) => Vector256.LoadUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Vector256<byte> bytes, ref byte row, nuint offset) =>
        bytes.StoreUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Add(Vector256<byte> a, Vector256<byte> b) => a ^ b;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Multiply(Vector256<byte> bytes, Tables factor) =>
        Avx2.Shuffle(factor.Lower, bytes & Vector256.Create((byte)15))
        ^ Avx2.Shuffle(factor.Upper, (bytes.AsUInt16() >>> 4).AsByte() & Vector256.Create((byte)15));

    /// <summary>A coefficient's two lookup tables, each repeated in both 128-bit lanes.</summary>
    internal readonly record struct Tables(Vector256<byte> Lower, Vector256<byte> Upper);
}
