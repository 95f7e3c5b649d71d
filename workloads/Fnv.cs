namespace Testbed.Workloads;

/// <summary>
/// The 64-bit FNV-1a hash (Fowler, Noll, Vo). It must match YCSB's hash of record numbers exactly, because key names
/// and the scrambled zipfian distribution depend on it.
/// </summary>
public static class Fnv
{
    /// <summary>The highest number that <see cref="NumberOf"/> finds.</summary>
    public const long MaxInvertible = uint.MaxValue;

    private const ulong OffsetBasis = 0xCBF29CE484222325UL;
    private const ulong Prime = 1099511628211UL;
    private const ulong InverseOfPrime = 0xCE965057AFF6957BUL;

    /// <summary>
    /// Hashes the eight bytes of <paramref name="value"/> in little-endian order, and returns the absolute value of the
    /// signed result.
    /// </summary>
    public static long HashNumber(long value)
    {
        var bits = (ulong)value;
        var hash = OffsetBasis;
        for (var octet = 0; octet < 8; octet++)
        {
            hash = (hash ^ (byte)bits) * Prime;
            bits >>= 8;
        }

        var signed = (long)hash;

        // long.MinValue has no positive counterpart and is returned unchanged, as in Java.
        return signed < 0 ? unchecked(-signed) : signed;
    }

    /// <summary>Returns the number up to <see cref="MaxInvertible"/> with this hash, or null if none has it.</summary>
    public static long? NumberOf(long hash)
    {
        // The hash has lost its sign.
        foreach (var signed in (ReadOnlySpan<long>)[hash, -hash])
        {
            var number = Invert((ulong)signed);
            if (HashNumber(number) == hash)
            {
                return number;
            }
        }

        return null;
    }

    /// <summary>Returns the initial hash value to pass to <c>Append</c>.</summary>
    public static ulong Begin() => OffsetBasis;

    public static ulong Append(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var octet in bytes)
        {
            hash = (hash ^ octet) * Prime;
        }

        return hash;
    }

    /// <summary>
    /// Undoes the hash of a four-byte number. In the low 40 bits the prime is 435, and four bytes do not overflow them.
    /// Each byte changed only the low 8 bits of a multiple of 435, so a division recovers that multiple and the byte.
    /// </summary>
    private static long Invert(ulong hash)
    {
        const ulong LowBits = (1UL << 40) - 1;
        const ulong Factor = Prime & LowBits;

        // Undo the multiplications after the fourth byte and after the four zeros.
        for (var i = 0; i < 5; i++)
        {
            hash *= InverseOfPrime;
        }

        var state = (hash - unchecked((OffsetBasis & ~0xFFUL) * Factor * Factor * Factor)) & LowBits;
        long number = 0;
        for (var i = 0; i < 3; i++)
        {
            var earlier = (state | 0xFF) / Factor;
            number = (number << 8) | (byte)(state ^ (earlier * Factor));
            state = earlier;
        }

        return (number << 8) | (byte)(state ^ OffsetBasis);
    }
}
