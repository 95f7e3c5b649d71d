namespace Testbed.Workloads;

/// <summary>
/// The 64-bit FNV-1a hash (Fowler, Noll, Vo). It must match YCSB's hash of record numbers exactly, because key names
/// and the scrambled zipfian distribution depend on it.
/// </summary>
public static class Fnv
{
    private const ulong OffsetBasis = 0xCBF29CE484222325UL;
    private const ulong Prime = 1099511628211UL;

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
}
