using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Testbed.Erasure.Simd;

/// <summary>
/// A tile whose coefficients do not fit in registers. It keeps a few accumulator vectors per row in registers and adds
/// the inputs in turn, so each output is stored once.
/// </summary>
internal sealed class WideTile<TLanes, TVector, TFactor, TRows, TKind>(CoefficientMatrix matrix) : Tile
    where TLanes : struct, ILanes<TVector, TFactor>
    where TVector : struct
    where TFactor : struct
    where TRows : struct, ICount
    where TKind : struct, IKind
{
    private readonly ulong[] _cells = VectorKernel<TLanes, TVector, TFactor>.CellsOf(matrix);
    private readonly int _columns = matrix.Columns;

    public override int MaxSliceBytes => 512;

    private static bool IsAdded
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => TKind.Value >= TileKind.Add;
    }

    private static bool IsOnes
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => TKind.Value is TileKind.SetOnes or TileKind.AddOnes or TileKind.SetRest;
    }

    // In a SetRest tile, output row 0 is the sum of all inputs, minus the other output rows and an equal number of
    // trailing inputs. Returns that number, or 0 for other tile kinds.
    private static int RestRows
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => TKind.Value == TileKind.SetRest ? TRows.Value - 1 : 0;
    }

    public override void Run(in TileRefs refs, nuint begin, nuint end)
    {
        // Accumulating tiles skip the unrolled loop, because they must read the overlapping last vector before storing
        // the one before it.
        ref var cells = ref MemoryMarshal.GetArrayDataReference(_cells);
        if (!IsAdded && end - begin >= (nuint)WideLanes<TLanes, TVector, TFactor>.Bytes)
        {
            begin = RunAbreast(refs, ref cells, _columns, begin, end);
        }

        if (begin < end)
        {
            RunOneByOne(refs, ref cells, _columns, begin, end);
        }
    }

    // Not inlined, for the same reason as NarrowTile.Run.
    [MethodImpl(MethodImplOptions.NoInlining)]
    public override void RunSlices(ref byte inputs, nuint inputStride, ref byte outputs, nuint outputStride,
        nuint bytes)
    {
        // If the number of vectors is odd, process the last one separately.
        var vectors = (bytes + (nuint)TLanes.Bytes - 1) / (nuint)TLanes.Bytes;
        if (vectors % 2 == 1)
        {
            var last = bytes - (nuint)TLanes.Bytes;
            SumSlices<TLanes, TVector>(ref Unsafe.Add(ref inputs, last), inputStride,
                ref Unsafe.Add(ref outputs, last), outputStride, 0);
            bytes = (vectors - 1) * (nuint)TLanes.Bytes;
        }

        if (bytes > 0)
        {
            RunEnds(ref inputs, inputStride, ref outputs, outputStride, bytes);
        }
    }

    // The loops are separate methods because the JIT has a limited inlining budget per method.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static nuint RunAbreast(in TileRefs refs, ref ulong cells, int columns, nuint at, nuint end)
    {
        var wideBytes = (nuint)WideLanes<TLanes, TVector, TFactor>.Bytes;
        for (; end - at >= wideBytes; at += wideBytes)
        {
            Sums<WideLanes<TLanes, TVector, TFactor>, Vectors<TVector>>(
                refs, ref cells, columns, at, false, default, default, default, default);
        }

        return at;
    }

    // The last vector is aligned to the end of the row and may overlap the previous one, so its old output is read
    // before the loop overwrites it.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void RunOneByOne(in TileRefs refs, ref ulong cells, int columns, nuint at, nuint end)
    {
        var last = end - (nuint)TLanes.Bytes;
        var old0 = Old(ref refs.Output(0), last);
        var old1 = TRows.Value > 1 ? Old(ref refs.Output(1), last) : default;
        var old2 = TRows.Value > 2 ? Old(ref refs.Output(2), last) : default;
        var old3 = TRows.Value > 3 ? Old(ref refs.Output(3), last) : default;
        for (; at < end; at += (nuint)TLanes.Bytes)
        {
            var isLast = at >= last;
            at = isLast ? last : at;
            Sums<TLanes, TVector>(refs, ref cells, columns, at, isLast, old0, old1, old2, old3);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Sums<TWide, TBytes>(in TileRefs refs, ref ulong cells, int columns, nuint at,
        bool isLast, TBytes old0, TBytes old1, TBytes old2, TBytes old3)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct
    {
        var x = TWide.Load(ref refs.Input(0), at);
        var sum0 = IsOnes ? x : Product<TWide, TBytes>(x, ref cells, 0);
        var sum1 = TRows.Value > 1 ? First<TWide, TBytes>(x, ref cells, 1) : default;
        var sum2 = TRows.Value > 2 ? First<TWide, TBytes>(x, ref cells, 2) : default;
        var sum3 = TRows.Value > 3 ? First<TWide, TBytes>(x, ref cells, 3) : default;
        for (var column = 1; column < columns; column++)
        {
            cells = ref Unsafe.Add(ref cells, TRows.Value);
            x = TWide.Load(ref refs.Input(column), at);
            sum0 = TWide.Add(sum0, IsOnes ? x : Product<TWide, TBytes>(x, ref cells, 0));
            sum1 = TRows.Value > 1 ? TWide.Add(sum1, Product<TWide, TBytes>(x, ref cells, 1)) : default;
            sum2 = TRows.Value > 2 ? TWide.Add(sum2, Product<TWide, TBytes>(x, ref cells, 2)) : default;
            sum3 = TRows.Value > 3 ? TWide.Add(sum3, Product<TWide, TBytes>(x, ref cells, 3)) : default;
        }

        if (RestRows > 0)
        {
            sum0 = Without<TWide, TBytes>(sum0, sum1, ref refs.Input(columns - 1), at);
            sum0 = RestRows > 1 ? Without<TWide, TBytes>(sum0, sum2, ref refs.Input(columns - 2), at) : sum0;
            sum0 = RestRows > 2 ? Without<TWide, TBytes>(sum0, sum3, ref refs.Input(columns - 3), at) : sum0;
        }

        Store<TWide, TBytes>(sum0, ref refs.Output(0), at, isLast, old0);
        if (TRows.Value > 1)
        {
            Store<TWide, TBytes>(sum1, ref refs.Output(1), at, isLast, old1);
        }

        if (TRows.Value > 2)
        {
            Store<TWide, TBytes>(sum2, ref refs.Output(2), at, isLast, old2);
        }

        if (TRows.Value > 3)
        {
            Store<TWide, TBytes>(sum3, ref refs.Output(3), at, isLast, old3);
        }
    }

    // Returns the first column's contribution to a row other than row 0.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TBytes First<TWide, TBytes>(TBytes x, ref ulong cells, int row)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct =>
        TKind.Value == TileKind.SetOnes ? x : Product<TWide, TBytes>(x, ref cells, row);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TBytes Product<TWide, TBytes>(TBytes x, ref ulong cells, int row)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct =>
        TWide.Multiply(x, TLanes.Factor(ref Unsafe.Add(ref cells, row)));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TBytes Without<TWide, TBytes>(TBytes sum, TBytes row, ref byte input, nuint at)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct =>
        TWide.Add(TWide.Add(sum, TWide.Load(ref input, at)), row);

    // Adds the products of two consecutive inputs to the sum.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TBytes Both<TWide, TBytes>(TBytes sum, TBytes x, TBytes y, ref ulong cells, int row)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct =>
        TWide.Add(TWide.Add(sum, Product<TWide, TBytes>(x, ref cells, row)),
            Product<TWide, TBytes>(y, ref cells, TRows.Value + row));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Store<TWide, TBytes>(TBytes sum, ref byte output, nuint at, bool isLast, TBytes old)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct
    {
        if (IsAdded)
        {
            sum = TWide.Add(sum, isLast ? old : TWide.Load(ref output, at));
        }

        TWide.Store(sum, ref output, at);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static TVector Old(ref byte output, nuint last) =>
        IsAdded ? TLanes.Load(ref output, last) : default;

    // Processes two vectors per iteration. The last pair is aligned to the end of the row.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunEnds(ref byte inputs, nuint inputStride, ref byte outputs, nuint outputStride,
        nuint bytes)
    {
        var both = Math.Min(2 * (nuint)TLanes.Bytes, bytes);
        var last = bytes - both;
        for (nuint at = 0; ; at = Math.Min(at + both, last))
        {
            SumSlices<EndLanes<TLanes, TVector, TFactor>, Ends<TVector>>(ref Unsafe.Add(ref inputs, at),
                inputStride, ref Unsafe.Add(ref outputs, at), outputStride, both - (nuint)TLanes.Bytes);
            if (at == last)
            {
                return;
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void SumSlices<TWide, TBytes>(ref byte input, nuint inputStride, ref byte output,
        nuint outputStride, nuint offset)
        where TWide : struct, IVectors<TBytes, TFactor>
        where TBytes : struct
    {
        ref var cells = ref MemoryMarshal.GetArrayDataReference(_cells);
        var x = TWide.Load(ref input, offset);
        var sum0 = IsOnes ? x : Product<TWide, TBytes>(x, ref cells, 0);
        var sum1 = TRows.Value > 1 ? First<TWide, TBytes>(x, ref cells, 1) : default;
        var sum2 = TRows.Value > 2 ? First<TWide, TBytes>(x, ref cells, 2) : default;
        var sum3 = TRows.Value > 3 ? First<TWide, TBytes>(x, ref cells, 3) : default;
        var left = _columns - 1;

        // If there are enough registers, process two inputs at a time to halve the iterations.
        for (; TLanes.Abreast == 4 && left > 1; left -= 2)
        {
            cells = ref Unsafe.Add(ref cells, TRows.Value);
            x = TWide.Load(ref Unsafe.Add(ref input, inputStride), offset);
            input = ref Unsafe.Add(ref input, 2 * inputStride);
            var y = TWide.Load(ref input, offset);
            sum0 = IsOnes ? TWide.Add(TWide.Add(sum0, x), y) : Both<TWide, TBytes>(sum0, x, y, ref cells, 0);
            sum1 = TRows.Value > 1 ? Both<TWide, TBytes>(sum1, x, y, ref cells, 1) : default;
            sum2 = TRows.Value > 2 ? Both<TWide, TBytes>(sum2, x, y, ref cells, 2) : default;
            sum3 = TRows.Value > 3 ? Both<TWide, TBytes>(sum3, x, y, ref cells, 3) : default;
            cells = ref Unsafe.Add(ref cells, TRows.Value);
        }

        for (; left > 0; left--)
        {
            input = ref Unsafe.Add(ref input, inputStride);
            cells = ref Unsafe.Add(ref cells, TRows.Value);
            x = TWide.Load(ref input, offset);
            sum0 = TWide.Add(sum0, IsOnes ? x : Product<TWide, TBytes>(x, ref cells, 0));
            sum1 = TRows.Value > 1 ? TWide.Add(sum1, Product<TWide, TBytes>(x, ref cells, 1)) : default;
            sum2 = TRows.Value > 2 ? TWide.Add(sum2, Product<TWide, TBytes>(x, ref cells, 2)) : default;
            sum3 = TRows.Value > 3 ? TWide.Add(sum3, Product<TWide, TBytes>(x, ref cells, 3)) : default;
        }

        if (RestRows > 0)
        {
            sum0 = Without<TWide, TBytes>(sum0, sum1, ref input, offset);
            input = ref Unsafe.Subtract(ref input, inputStride);
            sum0 = RestRows > 1 ? Without<TWide, TBytes>(sum0, sum2, ref input, offset) : sum0;
            sum0 = RestRows > 2
                ? Without<TWide, TBytes>(sum0, sum3, ref Unsafe.Subtract(ref input, inputStride), offset)
                : sum0;
        }

        TWide.Store(sum0, ref output, offset);
        if (TRows.Value > 1)
        {
            output = ref Unsafe.Add(ref output, outputStride);
            TWide.Store(sum1, ref output, offset);
        }

        if (TRows.Value > 2)
        {
            output = ref Unsafe.Add(ref output, outputStride);
            TWide.Store(sum2, ref output, offset);
        }

        if (TRows.Value > 3)
        {
            output = ref Unsafe.Add(ref output, outputStride);
            TWide.Store(sum3, ref output, offset);
        }
    }
}
