using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Testbed.Erasure.Simd;

/// <summary>
/// Uses half of a 128-bit register for rows of 8 to 15 bytes, which occur with short values and wide codes.
/// </summary>
internal readonly struct HalfLanes<TLanes, TFactor> : ILanes<Vector128<byte>, TFactor>
    where TLanes : struct, ILanes<Vector128<byte>, TFactor>
    where TFactor : struct
{
    public static string Name => TLanes.Name + "/2";

    public static int Bytes => sizeof(ulong);

    public static int Hoisted => TLanes.Hoisted;

    public static int Abreast => TLanes.Abreast;

    public static Kernel Narrower => ScalarKernel.Instance;

    public static ulong Cell(byte coefficient) => TLanes.Cell(coefficient);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static TFactor Factor(ref ulong cell) => TLanes.Factor(ref cell);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Load(ref byte row, nuint offset) =>
        Vector128.CreateScalar(Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref row, offset))).AsByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Vector128<byte> bytes, ref byte row, nuint offset) =>
        Unsafe.WriteUnaligned(ref Unsafe.Add(ref row, offset), bytes.AsUInt64().ToScalar());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Add(Vector128<byte> a, Vector128<byte> b) => TLanes.Add(a, b);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Multiply(Vector128<byte> bytes, TFactor factor) =>
        TLanes.Multiply(bytes, factor);
}
