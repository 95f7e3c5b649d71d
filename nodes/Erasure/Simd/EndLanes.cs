using System.Runtime.CompilerServices;

namespace Testbed.Erasure.Simd;

/// <summary>The first and last vectors of a row.</summary>
internal readonly struct Ends<TVector>(TVector first, TVector last)
    where TVector : struct
{
    public readonly TVector First = first;
    public readonly TVector Last = last;
}

/// <summary>
/// Operates on a row's first vector and the vector at the given offset together. The two may overlap, so they can cover
/// any row that is between one and two vectors long.
/// </summary>
internal readonly struct EndLanes<TLanes, TVector, TFactor> : IVectors<Ends<TVector>, TFactor>
    where TLanes : struct, ILanes<TVector, TFactor>
    where TVector : struct
    where TFactor : struct
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Ends<TVector> Load(ref byte row, nuint offset) =>
        new(TLanes.Load(ref row, 0), TLanes.Load(ref row, offset));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Store(Ends<TVector> bytes, ref byte row, nuint offset)
    {
        TLanes.Store(bytes.First, ref row, 0);
        TLanes.Store(bytes.Last, ref row, offset);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Ends<TVector> Add(Ends<TVector> a, Ends<TVector> b) =>
        new(TLanes.Add(a.First, b.First), TLanes.Add(a.Last, b.Last));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Ends<TVector> Multiply(Ends<TVector> bytes, TFactor factor) =>
        new(TLanes.Multiply(bytes.First, factor), TLanes.Multiply(bytes.Last, factor));
}
