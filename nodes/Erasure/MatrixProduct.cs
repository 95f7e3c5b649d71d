using System.Runtime.CompilerServices;

namespace Testbed.Erasure;

/// <summary>
/// Multiplies a fixed matrix by rows of bytes. The matrix is split into tiles that fit in the kernel's registers, each
/// with a specialised loop. With several tiles, the rows are processed in strips so that the inputs and partial sums
/// stay in the L2 cache.
/// </summary>
internal sealed class MatrixProduct
{
    /// <summary>
    /// The strip length, which is long enough for hardware prefetching (2 KiB strips were slower). Software prefetching
    /// made the loops 8 % to 24 % slower. Non-temporal stores were 7 % faster, but are not used because the sender
    /// would then have to reload the output from memory.
    /// </summary>
    internal const int StripBytes = 16384;

    internal const int MaxVectorBytes = 64;

    private readonly Kernel _kernel;
    private readonly CoefficientMatrix _matrix;
    private readonly int _rows;
    private readonly int _columns;
    private readonly int _vectorBytes;

    // The tiles in column-major order.
    private readonly Tile[] _tiles;

    // If the matrix is a single tile, these fields hold that tile and the maximum row length for its RunSlices method.
    // Otherwise they are null and -1.
    private readonly Tile? _only;
    private readonly int _maxSliceBytes;

    // Set if the matrix consists of a single small tile.
    private readonly SmallTile? _small;

    // The fallback for rows shorter than a vector, created on first use.
    private MatrixProduct? _narrower;

    private MatrixProduct? _part;

    /// <summary>Prepares the product. The matrix must not be modified afterwards.</summary>
    public MatrixProduct(Kernel kernel, CoefficientMatrix matrix)
    {
        _kernel = kernel;
        _matrix = matrix;
        (_rows, _columns, _vectorBytes) = (matrix.Rows, matrix.Columns, kernel.VectorBytes);
        var tiles = new List<Tile>();
        for (var column = 0; column < _columns; column += Tile.MaxColumns)
        {
            for (var row = 0; row < _rows; row += Tile.MaxRows)
            {
                var part = matrix.Part(row, column, Math.Min(Tile.MaxRows, _rows - row),
                    Math.Min(Tile.MaxColumns, _columns - column));
                tiles.Add(kernel.Prepare(KindOf(part, isAdded: column > 0), part));
            }
        }

        _tiles = [.. tiles];
        _only = _tiles.Length == 1 ? _tiles[0] : null;
        _small = _only as SmallTile;
        _maxSliceBytes = _only?.MaxSliceBytes ?? -1;
    }

    public int Rows => _rows;

    /// <summary>
    /// Returns the product for the top-left submatrix. Only the last result is cached, because callers always request
    /// the same size.
    /// </summary>
    public MatrixProduct Part(int rows, int columns)
    {
        if (_part is null || _part._rows != rows || _part._columns != columns)
        {
            _part = new MatrixProduct(_kernel, _matrix.Part(0, 0, rows, columns));
        }

        return _part;
    }

    /// <summary>
    /// Computes outputs[r] = sum over c of matrix[r][c] * inputs[c] for bytes <paramref name="begin"/> to
    /// <paramref name="end"/> of each row.
    /// </summary>
    // Inlined so that the row structs stay in registers.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Run<TInputs, TOutputs>(scoped TInputs inputs, scoped TOutputs outputs, int begin, int end)
        where TInputs : IRows, allows ref struct
        where TOutputs : IRows, allows ref struct
    {
        if (end - begin < _vectorBytes)
        {
            RunNarrower(inputs, outputs, begin, end);
            return;
        }

        if (TInputs.AreSlices && TOutputs.AreSlices && end - begin <= _maxSliceBytes)
        {
            _only!.RunSlices(ref Unsafe.Add(ref inputs[0], begin), (nuint)inputs.Stride,
                ref Unsafe.Add(ref outputs[0], begin), (nuint)outputs.Stride, (nuint)(end - begin));
            return;
        }

        if (_small is null)
        {
            RunTiles(inputs, outputs, begin, end);
            return;
        }

        ref var in0 = ref inputs[0];
        ref var out0 = ref outputs[0];
        _small.Run(ref in0, ref inputs[1], ref out0, (nuint)begin, (nuint)end,
            ref _columns > 2 ? ref inputs[2] : ref in0,
            ref _columns > 3 ? ref inputs[3] : ref in0,
            ref _rows > 1 ? ref outputs[1] : ref out0,
            ref _rows > 2 ? ref outputs[2] : ref out0,
            ref _rows > 3 ? ref outputs[3] : ref out0);
    }

    // Handles rows shorter than a vector with a narrower kernel.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunNarrower<TInputs, TOutputs>(scoped TInputs inputs, scoped TOutputs outputs, int begin,
        int end)
        where TInputs : IRows, allows ref struct
        where TOutputs : IRows, allows ref struct
    {
        if (begin < end)
        {
            _narrower ??= new MatrixProduct(_kernel.Narrower, _matrix);
            _narrower.Run(inputs, outputs, begin, end);
        }
    }

    // Kept separate from Run because the runtime zeroes the TileRefs local on every call.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunTiles<TInputs, TOutputs>(scoped TInputs inputs, scoped TOutputs outputs, int begin,
        int end)
        where TInputs : IRows, allows ref struct
        where TOutputs : IRows, allows ref struct
    {
        Unsafe.SkipInit(out TileRefs refs);
        if (_tiles.Length == 1)
        {
            SetInputs(ref refs, inputs, 0, _columns);
            SetOutputs(ref refs, outputs, 0, _rows);
            _tiles[0].Run(refs, (nuint)begin, (nuint)end);
            return;
        }

        while (begin < end)
        {
            // Include the remainder in this strip if it is shorter than a vector.
            var stripEnd = end - begin < StripBytes + _vectorBytes ? end : begin + StripBytes;
            var tile = 0;
            for (var column = 0; column < _columns; column += Tile.MaxColumns)
            {
                SetInputs(ref refs, inputs, column, Math.Min(Tile.MaxColumns, _columns - column));
                for (var row = 0; row < _rows; row += Tile.MaxRows)
                {
                    SetOutputs(ref refs, outputs, row, Math.Min(Tile.MaxRows, _rows - row));
                    _tiles[tile++].Run(refs, (nuint)begin, (nuint)stripEnd);
                }
            }

            begin = stripEnd;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void SetInputs<TInputs>(scoped ref TileRefs refs, scoped TInputs inputs, int first,
        int count)
        where TInputs : IRows, allows ref struct
    {
        for (var i = 0; i < count; i++)
        {
            refs.SetInput(i, ref inputs[first + i]);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void SetOutputs<TOutputs>(scoped ref TileRefs refs, scoped TOutputs outputs, int first,
        int count)
        where TOutputs : IRows, allows ref struct
    {
        for (var i = 0; i < count; i++)
        {
            refs.SetOutput(i, ref outputs[first + i]);
        }
    }

    /// <summary>Returns the cheapest tile kind that these coefficients allow.</summary>
    internal static TileKind KindOf(CoefficientMatrix tile, bool isAdded)
    {
        var isFirstRowOnes = !tile.Row(0).ContainsAnyExcept((byte)1);
        if (isAdded)
        {
            return isFirstRowOnes ? TileKind.AddOnes : TileKind.Add;
        }

        for (var row = 1; row < tile.Rows && isFirstRowOnes; row++)
        {
            isFirstRowOnes = tile.Row(row)[0] == 1;
        }

        return isFirstRowOnes ? TileKind.SetOnes : IsFirstRowRest(tile) ? TileKind.SetRest : TileKind.Set;
    }

    private static bool IsFirstRowRest(CoefficientMatrix tile)
    {
        var summed = tile.Columns - (tile.Rows - 1);
        return summed > 0 && Enumerable.Range(0, tile.Columns).All(column =>
            Enumerable.Range(0, tile.Rows).Aggregate(0, (sum, row) => sum ^ tile.Row(row)[column])
            == (column < summed ? 1 : 0));
    }
}
