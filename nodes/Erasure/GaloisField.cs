namespace Testbed.Erasure;

/// <summary>
/// GF(2^8) with the polynomial x^8 + x^4 + x^3 + x^2 + 1 (0x11D), in which 2 generates every element but
/// zero. Addition and subtraction are XOR.
/// </summary>
internal static class GaloisField
{
    /// <summary>The polynomial with its leading term.</summary>
    public const int Polynomial = 0x11D;

    private static readonly byte[] Products = BuildProducts();

    /// <summary>The product of two elements.</summary>
    public static byte Multiply(byte a, byte b) => Products[(a << 8) | b];

    /// <summary>Returns the multiplicative inverse of <paramref name="a"/>, which must not be zero.</summary>
    public static byte Inverse(byte a) =>
        a == 0 ? throw new DivideByZeroException("zero has no inverse in a field") : (byte)Row(a).IndexOf((byte)1);

    /// <summary>Divides <paramref name="a"/> by <paramref name="b"/>, which must not be zero.</summary>
    public static byte Divide(byte a, byte b) => Multiply(a, Inverse(b));

    /// <summary>All 256 multiples of a coefficient: row[x] = coefficient * x.</summary>
    public static ReadOnlySpan<byte> Row(byte coefficient) => Products.AsSpan(coefficient << 8, 256);

    // Uses the recurrence a * b = 2 * (a * (b / 2)), plus a if b is odd.
    private static byte[] BuildProducts()
    {
        var products = new byte[256 * 256];
        for (var a = 1; a < 256; a++)
        {
            for (var b = 1; b < 256; b++)
            {
                var twice = products[(a << 8) | (b >> 1)] << 1;
                products[(a << 8) | b] = (byte)((twice > 0xFF ? twice ^ Polynomial : twice) ^ (a * (b & 1)));
            }
        }

        return products;
    }
}
