using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;

namespace Testbed.Erasure.Simd;

/// <summary>
/// 128-bit table lookups (see <see cref="ShuffleTables"/>) using TBL on AdvSimd or PSHUFB on SSSE3. Both share this
/// code, so tests on either CPU cover it. All indices are below 16, where the two instructions behave identically.
/// </summary>
internal readonly struct ShuffleLanes128 : ILanes<Vector128<byte>, ShuffleLanes128.Tables>
{
    private static readonly Kernel Next = new VectorKernel<
        HalfLanes<ShuffleLanes128, Tables>, Vector128<byte>, Tables>();

    public static string Name => AdvSimd.Arm64.IsSupported ? "advsimd" : "ssse3";

    public static int Bytes => Vector128<byte>.Count;

    public static int Hoisted => 8;

    public static int Abreast => 2;

    public static Kernel Narrower => Next;

    public static ulong Cell(byte coefficient) => ShuffleTables.PlaceOf(coefficient);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Tables Factor(ref ulong cell)
    {
        ref var tables = ref ShuffleTables.At(cell);
        return new Tables(
            Vector128.LoadUnsafe(ref tables), Vector128.LoadUnsafe(ref tables, ShuffleTables.Upper));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Load(ref byte row, nuint offset) => Vector128.LoadUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Vector128<byte> bytes, ref byte row, nuint offset) =>
        bytes.StoreUnsafe(ref row, offset);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Add(Vector128<byte> a, Vector128<byte> b) => a ^ b;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Multiply(Vector128<byte> bytes, Tables factor) =>
        LookUp(factor.Lower, bytes & Vector128.Create((byte)15))
            ^ LookUp(factor.Upper, Vector128.ShiftRightLogical(bytes, 4));

    // With Native AOT for baseline x64, only the explicit SSSE3 intrinsic compiles to a single instruction.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> LookUp(Vector128<byte> table, Vector128<byte> indices) =>
        Ssse3.IsSupported ? Ssse3.Shuffle(table, indices) : Vector128.ShuffleNative(table, indices);

    internal readonly record struct Tables(Vector128<byte> Lower, Vector128<byte> Upper);
}
