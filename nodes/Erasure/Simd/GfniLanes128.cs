using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Testbed.Erasure.Simd;

/// <summary>GFNI with 128-bit registers, for rows that are too short for wider vectors.</summary>
internal readonly struct GfniLanes128 : ILanes<Vector128<byte>, Vector128<byte>>
{
    private static readonly Kernel Next = new VectorKernel<
        HalfLanes<GfniLanes128, Vector128<byte>>, Vector128<byte>, Vector128<byte>>();

    public static string Name => "gfni128";

    public static int Bytes => Vector128<byte>.Count;

    public static int Hoisted => 8;

    public static int Abreast => 2;

    public static Kernel Narrower => Next;

    public static ulong Cell(byte coefficient) => GfniTables.Matrix(coefficient);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Factor(ref ulong cell) => Vector128.Create(cell).AsByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Load(ref byte row, nuint offset) => Vector128.LoadUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Vector128<byte> bytes, ref byte row, nuint offset) =>
        bytes.StoreUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Add(Vector128<byte> a, Vector128<byte> b) => a ^ b;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Multiply(Vector128<byte> bytes, Vector128<byte> factor) =>
        Gfni.GaloisFieldAffineTransform(bytes, factor, 0);
}
