using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Testbed.Erasure.Simd;

/// <summary>GFNI with 256-bit registers. Up to 8 coefficients are kept in registers.</summary>
internal readonly struct GfniLanes256 : ILanes<Vector256<byte>, Vector256<byte>>
{
    private static readonly Kernel Next = new VectorKernel<GfniLanes128, Vector128<byte>, Vector128<byte>>();

    public static string Name => "gfni256";

    public static int Bytes => Vector256<byte>.Count;

    public static int Hoisted => 8;

    public static int Abreast => 2;

    public static Kernel Narrower => Next;

    public static ulong Cell(byte coefficient) => GfniTables.Matrix(coefficient);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Factor(ref ulong cell) => Vector256.Create(cell).AsByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Load(ref byte row, nuint offset) => Vector256.LoadUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Vector256<byte> bytes, ref byte row, nuint offset) =>
        bytes.StoreUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Add(Vector256<byte> a, Vector256<byte> b) => a ^ b;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Multiply(Vector256<byte> bytes, Vector256<byte> factor) =>
        Gfni.V256.GaloisFieldAffineTransform(bytes, factor, 0);
}
