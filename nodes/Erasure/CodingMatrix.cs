namespace Testbed.Erasure;

/// <summary>
/// Builds the n x k generator matrix of a systematic code: an identity matrix above a normalised Cauchy block. Every
/// square submatrix of a Cauchy matrix is invertible, even after scaling rows and columns, so any k rows of the
/// generator form an invertible matrix.
/// </summary>
internal static class CodingMatrix
{
    /// <summary>
    /// Returns the (n - k) x k parity block in row-major order. Columns are scaled so that row 0 is all ones, which
    /// makes the first parity element a plain XOR. Rows are then scaled so that column 0 is all ones, so the first data
    /// element is never multiplied.
    /// </summary>
    public static byte[] Parity(int elements, int dataElements)
    {
        var rows = elements - dataElements;
        var block = new byte[rows * dataElements];
        for (var row = 0; row < rows; row++)
        {
            for (var column = 0; column < dataElements; column++)
            {
                // x = k + row and y = column are different numbers below n <= 255, so the sum is never zero.
                var sum = (byte)((dataElements + row) ^ column);
                var scale = (byte)(dataElements ^ column);
                block[(row * dataElements) + column] = GaloisField.Divide(scale, sum);
            }
        }

        for (var row = 1; row < rows; row++)
        {
            var first = block[row * dataElements];
            for (var column = 0; column < dataElements; column++)
            {
                ref var cell = ref block[(row * dataElements) + column];
                cell = GaloisField.Divide(cell, first);
            }
        }

        return block;
    }

    /// <summary>Returns the full generator matrix. Row e computes element e from the data elements.</summary>
    public static CoefficientMatrix Generator(int elements, int dataElements)
    {
        var generator = new CoefficientMatrix(elements, dataElements);
        for (var i = 0; i < dataElements; i++)
        {
            generator.Row(i)[i] = 1;
        }

        var parity = Parity(elements, dataElements);
        for (var i = dataElements; i < elements; i++)
        {
            parity.AsSpan((i - dataElements) * dataElements, dataElements).CopyTo(generator.Row(i));
        }

        return generator;
    }

    /// <summary>
    /// Returns the matrix that computes the <paramref name="wanted"/> elements from k <paramref name="sources"/>. It is
    /// derived by inverting the sources' rows of the generator.
    /// </summary>
    public static CoefficientMatrix Recovery(CoefficientMatrix generator, ReadOnlySpan<byte> sources,
        ReadOnlySpan<byte> wanted)
    {
        var size = generator.Columns;
        var inverse = new byte[size * size];
        for (var i = 0; i < size; i++)
        {
            generator.Row(sources[i]).CopyTo(inverse.AsSpan(i * size));
        }

        if (!TryInvert(inverse, size))
        {
            throw new ArgumentException("the source elements must be distinct", nameof(sources));
        }

        var rows = new CoefficientMatrix(wanted.Length, size);
        for (var row = 0; row < wanted.Length; row++)
        {
            for (var data = 0; data < size; data++)
            {
                AddRow(inverse.AsSpan(data * size, size), generator.Row(wanted[row])[data], rows.Row(row));
            }
        }

        return rows;
    }

    /// <summary>
    /// Inverts a square matrix in place by Gauss-Jordan elimination. Returns false if it is singular.
    /// </summary>
    public static bool TryInvert(Span<byte> matrix, int size)
    {
        // Augment the matrix with the identity, which elimination turns into the inverse.
        var both = new CoefficientMatrix(size, 2 * size);
        for (var row = 0; row < size; row++)
        {
            matrix.Slice(row * size, size).CopyTo(both.Row(row));
            both.Row(row)[size + row] = 1;
        }

        for (var column = 0; column < size; column++)
        {
            var pivot = both.Row(column);
            for (var row = column + 1; row < size && pivot[column] == 0; row++)
            {
                AddRow(both.Row(row), 1, pivot);
            }

            if (pivot[column] == 0)
            {
                return false;
            }

            // Adding (s + 1) times a row to itself scales it by s.
            AddRow(pivot, (byte)(GaloisField.Inverse(pivot[column]) ^ 1), pivot);
            for (var row = 0; row < size; row++)
            {
                AddRow(pivot, row == column ? (byte)0 : both.Row(row)[column], both.Row(row));
            }
        }

        both.Part(0, size, size, size).ToArray().CopyTo(matrix);
        return true;
    }

    private static void AddRow(ReadOnlySpan<byte> source, byte factor, Span<byte> target)
    {
        for (var i = 0; i < source.Length; i++)
        {
            target[i] ^= GaloisField.Multiply(source[i], factor);
        }
    }
}
