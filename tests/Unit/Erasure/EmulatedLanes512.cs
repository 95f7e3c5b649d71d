using System.Runtime.Intrinsics;
using Testbed.Erasure;
using Testbed.Erasure.Simd;

namespace Testbed.Tests.Unit.Erasure;

/// <summary>
/// <see cref="GfniLanes512"/> with products by table, so that its loops, which differ from those of narrower
/// lanes, are tested on every CPU.
/// </summary>
internal readonly struct EmulatedLanes512 : ILanes<Vector512<byte>, byte>
{
    public static string Name => "emulated512";

    public static int Bytes => GfniLanes512.Bytes;

    public static int Hoisted => GfniLanes512.Hoisted;

    public static int Abreast => GfniLanes512.Abreast;

    public static Kernel Narrower => ScalarKernel.Instance;

    public static ulong Cell(byte coefficient) => coefficient;

    public static byte Factor(ref ulong cell) => (byte)cell;

    public static Vector512<byte> Load(ref byte row, nuint offset) => Vector512.LoadUnsafe(ref row, offset);

    public static void Store(Vector512<byte> bytes, ref byte row, nuint offset) =>
        bytes.StoreUnsafe(ref row, offset);

    public static Vector512<byte> Add(Vector512<byte> a, Vector512<byte> b) => a ^ b;

    public static Vector512<byte> Multiply(Vector512<byte> bytes, byte factor)
    {
        Span<byte> products = stackalloc byte[Vector512<byte>.Count];
        bytes.CopyTo(products);
        foreach (ref var product in products)
        {
            product = GaloisField.Multiply(product, factor);
        }

        return Vector512.Create<byte>(products);
    }
}
