namespace Testbed.Erasure;

/// <summary>A row-major matrix of GF(2^8) coefficients, initially all zero.</summary>
internal sealed class CoefficientMatrix(int rows, int columns)
{
    private readonly byte[] _cells = new byte[rows * columns];

    /// <summary>The number of rows, one per output.</summary>
    public int Rows => rows;

    public int Columns => columns;

    public Span<byte> Row(int row) => _cells.AsSpan(row * columns, columns);

    public CoefficientMatrix Part(int row, int column, int partRows, int partColumns)
    {
        var part = new CoefficientMatrix(partRows, partColumns);
        for (var i = 0; i < partRows; i++)
        {
            Row(row + i).Slice(column, partColumns).CopyTo(part.Row(i));
        }

        return part;
    }

    public byte[] ToArray() => [.. _cells];
}
