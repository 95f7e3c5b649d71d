using System.Buffers.Binary;

namespace Testbed.Wire;

/// <summary>
/// One erasure-coded element of a value, in the form used on the wire and in storage. The blob is an eight-byte XXH3
/// hash of the whole value followed by the element's bytes, and has a checksum of its own. The value hash prevents
/// elements of different values from being combined.
/// </summary>
/// <param name="Version">The element's version, or <see cref="EccVersion.None"/> if there is no element.</param>
/// <param name="Checksum">The XXH3 hash of <paramref name="Blob"/>.</param>
/// <param name="Blob">The value hash followed by the element's bytes. Empty for a tombstone.</param>
public readonly record struct EccElement(
    EccVersion Version, int ValueBytes, ulong Checksum, ReadOnlyMemory<byte> Blob)
{
    /// <summary>The size of the value hash that precedes the element's bytes.</summary>
    public const int PrefixBytes = 8;

    public const int MaxBlobBytes = Limits.ValueBytes + PrefixBytes;

    /// <summary>
    /// True if this element has a version. False for the default value, which represents a missing element.
    /// </summary>
    public bool Exists => !Version.IsNone;

    public ReadOnlyMemory<byte> Bytes => Blob[PrefixBytes..];

    /// <summary>The XXH3 hash of the original value.</summary>
    public ulong ValueChecksum => BinaryPrimitives.ReadUInt64LittleEndian(Blob.Span);

    /// <summary>The encoded size, excluding the blob.</summary>
    internal const int HeaderBytes = 32;

    /// <summary>Returns the size of a blob. A tombstone, whose width is 0, has none.</summary>
    public static int BlobBytes(int width, int valueBytes) =>
        width == 0 ? 0 : PrefixBytes + ((valueBytes + width - 1) / width);

    /// <summary>Writes the element's header. The caller must write the blob next.</summary>
    internal static void WriteHeader(ref WireWriter writer, EccVersion version, int valueBytes,
        ulong checksum,
        int blobBytes)
    {
        writer.U128(version.Value);
        writer.U32((uint)valueBytes);
        writer.U64(checksum);
        writer.U32((uint)blobBytes);
    }

    internal static EccElement Read(ref WireReader reader)
    {
        var version = new EccVersion(reader.U128());
        var valueBytes = reader.U32();
        var checksum = reader.U64();
        var blob = reader.Long(MaxBlobBytes);
        return new EccElement(version, (int)Math.Min(valueBytes, int.MaxValue), checksum, blob);
    }

    /// <summary>
    /// Returns true if the blob length matches the value size and the number of data elements. Does not verify
    /// checksums.
    /// </summary>
    internal bool IsWellFormed()
    {
        if (!Version.IsPlausible)
        {
            return false;
        }

        if (Version.IsNone || Version.Width == 0)
        {
            return Blob.IsEmpty && ValueBytes == 0;
        }

        return ValueBytes <= Limits.ValueBytes && Blob.Length == BlobBytes(Version.Width, ValueBytes);
    }
}
