namespace Testbed.Erasure.Simd;

/// <summary>A SIMD kernel that selects the specialised loop for each tile's shape.</summary>
internal sealed class VectorKernel<TLanes, TVector, TFactor>() : Kernel(TLanes.Bytes)
    where TLanes : struct, ILanes<TVector, TFactor>
    where TVector : struct
    where TFactor : struct
{
    public override string Name => TLanes.Name;

    internal override Kernel Narrower => TLanes.Narrower;

    internal override Tile Prepare(TileKind kind, CoefficientMatrix cells) => cells.Rows switch
    {
        1 => Prepare<One>(kind, cells),
        2 => Prepare<Two>(kind, cells),
        3 => Prepare<Three>(kind, cells),
        _ => Prepare<Four>(kind, cells),
    };

    /// <summary>Returns the precomputed coefficients in column-major order, as the tile loops expect.</summary>
    internal static ulong[] CellsOf(CoefficientMatrix matrix)
    {
        var cells = new ulong[matrix.Rows * matrix.Columns];
        for (var row = 0; row < matrix.Rows; row++)
        {
            for (var column = 0; column < matrix.Columns; column++)
            {
                cells[(column * matrix.Rows) + row] = TLanes.Cell(matrix.Row(row)[column]);
            }
        }

        return cells;
    }

    private static Tile Prepare<TRows>(TileKind kind, CoefficientMatrix cells)
        where TRows : struct, ICount => kind switch
        {
            TileKind.Set => Prepare<TRows, SetKind>(cells),
            TileKind.SetOnes => Prepare<TRows, SetOnesKind>(cells),
            TileKind.SetRest => Prepare<TRows, SetRestKind>(cells),
            TileKind.Add => new WideTile<TLanes, TVector, TFactor, TRows, AddKind>(cells),
            _ => new WideTile<TLanes, TVector, TFactor, TRows, AddOnesKind>(cells),
        };

    private static Tile Prepare<TRows, TKind>(CoefficientMatrix cells)
        where TRows : struct, ICount
        where TKind : struct, IKind => cells.Columns switch
        {
            2 when 2 * TRows.Value <= TLanes.Hoisted =>
                new NarrowTile<TLanes, TVector, TFactor, TRows, Two, TKind>(cells),
            3 when 3 * TRows.Value <= TLanes.Hoisted =>
                new NarrowTile<TLanes, TVector, TFactor, TRows, Three, TKind>(cells),
            4 when 4 * TRows.Value <= TLanes.Hoisted =>
                new NarrowTile<TLanes, TVector, TFactor, TRows, Four, TKind>(cells),
            _ => new WideTile<TLanes, TVector, TFactor, TRows, TKind>(cells),
        };
}
