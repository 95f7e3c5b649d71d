using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Erasure.Simd;

/// <summary>
/// A tile with few inputs. Its coefficients stay in registers, each input vector is loaded once, and each output vector
/// is stored once. The loop is specialised for each shape and instruction set, so constant conditions are folded away.
/// </summary>
internal sealed class NarrowTile<TLanes, TVector, TFactor, TRows, TColumns, TKind>(
    CoefficientMatrix matrix) : SmallTile
    where TLanes : struct, ILanes<TVector, TFactor>
    where TVector : struct
    where TFactor : struct
    where TRows : struct, ICount
    where TColumns : struct, ICount
    where TKind : struct, IKind
{
    private readonly ulong[] _cells = VectorKernel<TLanes, TVector, TFactor>.CellsOf(matrix);

    public override int MaxSliceBytes => int.MaxValue;

    private static bool IsRest
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => TKind.Value == TileKind.SetRest;
    }

    // Prevent inlining. The JIT would otherwise copy the loop into each caller, but only for the first tile type seen
    // there.
    [MethodImpl(MethodImplOptions.NoInlining)]
    public override void Run(ref byte in0, ref byte in1, ref byte out0, nuint begin, nuint end, ref byte in2,
        ref byte in3, ref byte out1, ref byte out2, ref byte out3) =>
        Sum(ref in0, ref in1, ref in2, ref in3, ref out0, ref out1, ref out2, ref out3, begin, end);

    [MethodImpl(MethodImplOptions.NoInlining)]
    public override void RunSlices(ref byte inputs, nuint inputStride, ref byte outputs, nuint outputStride,
        nuint bytes) => Sum(
            ref inputs,
            ref Unsafe.Add(ref inputs, inputStride),
            ref Unsafe.Add(ref inputs, TColumns.Value > 2 ? 2 * inputStride : 0),
            ref Unsafe.Add(ref inputs, TColumns.Value > 3 ? 3 * inputStride : 0),
            ref outputs,
            ref Unsafe.Add(ref outputs, TRows.Value > 1 ? outputStride : 0),
            ref Unsafe.Add(ref outputs, TRows.Value > 2 ? 2 * outputStride : 0),
            ref Unsafe.Add(ref outputs, TRows.Value > 3 ? 3 * outputStride : 0),
            0, bytes);

    // The last vector ends where the rows end and may overlap the one before it.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Sum(ref byte in0, ref byte in1, ref byte in2, ref byte in3, ref byte out0, ref byte out1,
        ref byte out2, ref byte out3, nuint begin, nuint end)
    {
        // Use separate locals, because the JIT would keep structs of factors or inputs in memory.
        ref var cells = ref MemoryMarshal.GetArrayDataReference(_cells);
        var f00 = Hoist(ref cells, 0, 0);
        var f01 = Hoist(ref cells, 0, 1);
        var f02 = Hoist(ref cells, 0, 2);
        var f03 = Hoist(ref cells, 0, 3);
        var f10 = Hoist(ref cells, 1, 0);
        var f11 = Hoist(ref cells, 1, 1);
        var f12 = Hoist(ref cells, 1, 2);
        var f13 = Hoist(ref cells, 1, 3);
        var f20 = Hoist(ref cells, 2, 0);
        var f21 = Hoist(ref cells, 2, 1);
        var f22 = Hoist(ref cells, 2, 2);
        var f23 = Hoist(ref cells, 2, 3);
        var f30 = Hoist(ref cells, 3, 0);
        var f31 = Hoist(ref cells, 3, 1);
        var f32 = Hoist(ref cells, 3, 2);
        var f33 = Hoist(ref cells, 3, 3);
        var last = end - (nuint)TLanes.Bytes;
        for (var at = begin; ; at = last)
        {
            do
            {
                var x0 = TLanes.Load(ref in0, at);
                var x1 = TColumns.Value > 1 ? TLanes.Load(ref in1, at) : default;
                var x2 = TColumns.Value > 2 ? TLanes.Load(ref in2, at) : default;
                var x3 = TColumns.Value > 3 ? TLanes.Load(ref in3, at) : default;
                var rest = IsRest ? Summed(x0, x1, x2, x3) : default;
                if (!IsRest)
                {
                    Step<One>(x0, x1, x2, x3, f00, f01, f02, f03, ref out0, at, rest);
                }

                if (TRows.Value > 1)
                {
                    rest = Step<Two>(x0, x1, x2, x3, f10, f11, f12, f13, ref out1, at, rest);
                }

                if (TRows.Value > 2)
                {
                    rest = Step<Two>(x0, x1, x2, x3, f20, f21, f22, f23, ref out2, at, rest);
                }

                if (TRows.Value > 3)
                {
                    rest = Step<Two>(x0, x1, x2, x3, f30, f31, f32, f33, ref out3, at, rest);
                }

                if (IsRest)
                {
                    TLanes.Store(rest, ref out0, at);
                }

                at += (nuint)TLanes.Bytes;
            }
            while (at <= last);

            if (at == end)
            {
                break;
            }
        }
    }

    // For SetRest tiles, computes the sum of all output rows directly from the inputs.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TVector Summed(TVector x0, TVector x1, TVector x2, TVector x3)
    {
        var sum = TColumns.Value > TRows.Value ? TLanes.Add(x0, x1) : x0;
        sum = TColumns.Value > TRows.Value + 1 ? TLanes.Add(sum, x2) : sum;
        return TColumns.Value > TRows.Value + 2 ? TLanes.Add(sum, x3) : sum;
    }

    // Computes and stores one output row. For SetRest tiles, also subtracts it from the total that yields row 0.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TVector Step<TRow>(TVector x0, TVector x1, TVector x2, TVector x3,
        TFactor f0, TFactor f1, TFactor f2, TFactor f3, ref byte output, nuint at, TVector rest)
        where TRow : struct, ICount
    {
        var ones = IsOnes(TRow.Value - 1);
        var sum = ones || TKind.Value == TileKind.SetOnes ? x0 : TLanes.Multiply(x0, f0);
        sum = TColumns.Value > 1 ? TLanes.Add(sum, ones ? x1 : TLanes.Multiply(x1, f1)) : sum;
        sum = TColumns.Value > 2 ? TLanes.Add(sum, ones ? x2 : TLanes.Multiply(x2, f2)) : sum;
        sum = TColumns.Value > 3 ? TLanes.Add(sum, ones ? x3 : TLanes.Multiply(x3, f3)) : sum;
        TLanes.Store(sum, ref output, at);
        return IsRest ? TLanes.Add(rest, sum) : rest;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TFactor Hoist(ref ulong cells, int row, int column) =>
        row < TRows.Value && column < TColumns.Value && !IsOnes(row)
            && !(column == 0 && TKind.Value == TileKind.SetOnes)
            ? TLanes.Factor(ref Unsafe.Add(ref cells, (column * TRows.Value) + row))
            : default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsOnes(int row) => row == 0 && TKind.Value is TileKind.SetOnes or TileKind.SetRest;
}
