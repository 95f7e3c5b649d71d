using System.Buffers.Binary;

namespace Testbed.Log;

/// <summary>
/// The range of records that the log must contain. The segments alone cannot show this, because a log that lost its
/// start or end just looks shorter. The range is stored in a separate file, which fits in one sector and is overwritten
/// in place:
/// <code>
/// magic u64 | format u32 | crc u32 | first u64 | last u64 | adopted u64
/// </code>
/// Future formats must keep the first three fields and the CRC over these 40 bytes.
/// </summary>
/// <param name="First">The first record that has not been released. It is made durable before a segment is
/// removed.</param>
/// <param name="Last">The last record known to be durable. It may lag behind the log, but is never ahead of it.</param>
/// <param name="Adopted">The last record that was written without maintaining the extent file.</param>
internal readonly record struct LogExtent(ulong First, ulong Last, ulong Adopted)
{
    public const string FileName = "extent";

    private const int Bytes = 40;
    private const uint Format = 1;
    private const ulong Magic = 0x5458454445425354;

    /// <summary>
    /// Reads the extent file. Returns null if it was never written, or if a crash lost its first write.
    /// </summary>
    public static LogExtent? Read(ILogDirectory directory)
    {
        if (!directory.List().Contains(FileName))
        {
            return null;
        }

        using var file = directory.Open(FileName);
        var bytes = new SegmentReader(file).Read(0, Bytes).Span;
        if (!bytes.ContainsAnyExcept((byte)0))
        {
            return null;
        }

        if (bytes.Length < Bytes || BinaryPrimitives.ReadUInt64LittleEndian(bytes) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]) != Crc(bytes))
        {
            throw new LogCorruptException(FileName, 0, "invalid length, magic number or checksum");
        }

        var format = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        return format != Format
            ? throw new LogFormatException(FileName, format, Format)
            : new LogExtent(
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]),
                BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]));
    }

    public void Write(ILogFile file)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[8..], Format);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], First);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[24..], Last);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[32..], Adopted);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[12..], Crc(bytes));
        file.Write(0, bytes);
    }

    private static uint Crc(ReadOnlySpan<byte> bytes) =>
        GroupFormat.Crc(BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]), bytes[16..]);
}
