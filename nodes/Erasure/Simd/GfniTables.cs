namespace Testbed.Erasure.Simd;

/// <summary>
/// Bit matrices for GFNI. Multiplication by a constant is linear over GF(2), so it is an 8 x 8 bit matrix that the
/// affine instruction applies to every byte of a vector. GFNI's multiply instruction cannot be used, because it is
/// fixed to a different polynomial.
/// </summary>
internal static class GfniTables
{
    private static readonly ulong[] Matrices = Build();

    /// <summary>The bit matrix of a coefficient.</summary>
    public static ulong Matrix(byte coefficient) => Matrices[coefficient];

    // Bit i of the result is the parity of the operand ANDed with byte 7 - i of the matrix.
    private static ulong[] Build()
    {
        var matrices = new ulong[256];
        for (var coefficient = 0; coefficient < 256; coefficient++)
        {
            for (var j = 0; j < 8; j++)
            {
                var product = GaloisField.Multiply((byte)coefficient, (byte)(1 << j));
                for (var i = 0; i < 8; i++)
                {
                    matrices[coefficient] |= (ulong)((product >> i) & 1) << (((7 - i) * 8) + j);
                }
            }
        }

        return matrices;
    }
}
