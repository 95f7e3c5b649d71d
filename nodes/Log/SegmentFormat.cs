using System.Buffers.Binary;
using System.Globalization;

namespace Testbed.Log;

/// <summary>
/// The on-disk format of a segment. Files are numbered consecutively from 1 and start with this header:
/// <code>
/// magic u64 | format u32 | 0 u32 | number u64 | first sequence u64 | 0 (3 x u64) | chain u32 | crc u32
/// </code>
/// Groups follow the header. After the last group come zeros, or stale data if the file was reused. A spare file is
/// named after its last segment number. The format number covers the header and the groups. Only the positions of the
/// magic and the format number are the same in all formats.
/// </summary>
internal static class SegmentFormat
{
    public const int HeaderBytes = 64;

    /// <summary>The current format version, which covers segments, groups and record framing.</summary>
    public const uint Format = 3;

    /// <summary>The initial value of the CRC chain, used for the log's first record group.</summary>
    public const uint FirstChain = 0x54455354;

    private const ulong Magic = 0x474F4C4445425354;
    private const int StartBytes = 12;
    private const string Suffix = ".wal";
    private const string SpareSuffix = ".spare";
    private const int NameDigits = 10;

    public static string Name(long number) => number.ToString("d10", CultureInfo.InvariantCulture) + Suffix;

    /// <summary>Returns the file name of a released segment that is kept for reuse.</summary>
    public static string SpareName(long number) =>
        number.ToString("d10", CultureInfo.InvariantCulture) + SpareSuffix;

    /// <summary>Parses the segment number from a file name. Returns false if the file is not a segment.</summary>
    public static bool TryNumber(string name, out long number) => TryNumber(name, Suffix, out number);

    /// <summary>Returns true if the name belongs to a spare segment file.</summary>
    public static bool IsSpare(string name) => TryNumber(name, SpareSuffix, out _);

    /// <summary>
    /// Writes a segment header of <see cref="HeaderBytes"/> bytes and returns the segment's checksum salt.
    /// </summary>
    public static uint Write(Span<byte> header, long number, ulong firstSequence, uint chain)
    {
        header.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(header, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], Format);
        BinaryPrimitives.WriteInt64LittleEndian(header[16..], number);
        BinaryPrimitives.WriteUInt64LittleEndian(header[24..], firstSequence);
        BinaryPrimitives.WriteUInt32LittleEndian(header[56..], chain);
        var crc = GroupFormat.Crc(chain, header[..56]);
        BinaryPrimitives.WriteUInt32LittleEndian(header[60..], crc);
        return crc;
    }

    /// <summary>Returns the salt for a segment's checksums, which is the CRC of the segment header.</summary>
    public static uint Salt(ReadOnlySpan<byte> header) =>
        BinaryPrimitives.ReadUInt32LittleEndian(header[60..]);

    /// <summary>
    /// Parses a segment header. Returns false unless it is a complete, valid header of segment
    /// <paramref name="number"/>.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> header, long number, out ulong firstSequence,
        out uint chain)
    {
        firstSequence = 0;
        chain = 0;
        if (header.Length < HeaderBytes
            || BinaryPrimitives.ReadUInt64LittleEndian(header) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(header[8..]) != Format
            || BinaryPrimitives.ReadInt64LittleEndian(header[16..]) != number)
        {
            return false;
        }

        firstSequence = BinaryPrimitives.ReadUInt64LittleEndian(header[24..]);
        chain = BinaryPrimitives.ReadUInt32LittleEndian(header[56..]);
        return Salt(header) == GroupFormat.Crc(chain, header[..56]);
    }

    /// <summary>
    /// Returns the format number of a file in another release's format. Returns null for the current format, even if
    /// the file is torn or damaged. A header that is valid except for its format number counts as damaged.
    /// </summary>
    public static uint? OtherFormat(ReadOnlySpan<byte> header)
    {
        if (header.Length < StartBytes || BinaryPrimitives.ReadUInt64LittleEndian(header) != Magic
            || BinaryPrimitives.ReadUInt32LittleEndian(header[8..]) is var format && format is 0 or Format)
        {
            return null;
        }

        if (header.Length >= HeaderBytes)
        {
            Span<byte> ours = stackalloc byte[HeaderBytes];
            header[..HeaderBytes].CopyTo(ours);
            BinaryPrimitives.WriteUInt32LittleEndian(ours[8..], Format);
            if (TryRead(ours, BinaryPrimitives.ReadInt64LittleEndian(ours[16..]), out _, out _))
            {
                return null;
            }
        }

        return format;
    }

    /// <summary>
    /// Returns true if the header could result from a torn write: each byte of the magic and format number is either
    /// correct or zero. Anything else is corruption, or not a log file.
    /// </summary>
    public static bool MayBeTorn(ReadOnlySpan<byte> header)
    {
        Span<byte> start = stackalloc byte[StartBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(start, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(start[8..], Format);
        for (var i = 0; i < Math.Min(StartBytes, header.Length); i++)
        {
            if (header[i] != 0 && header[i] != start[i])
            {
                return false;
            }
        }

        return true;
    }

    private static bool TryNumber(string name, string suffix, out long number)
    {
        number = 0;
        return name.Length == NameDigits + suffix.Length && name.EndsWith(suffix, StringComparison.Ordinal)
            && long.TryParse(
                name.AsSpan(0, NameDigits), NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number > 0;
    }
}
