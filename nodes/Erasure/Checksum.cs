using System.IO.Hashing;

namespace Testbed.Erasure;

public static class Checksum
{
    /// <summary>Returns the 64-bit XXH3 hash of the bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes);
}
