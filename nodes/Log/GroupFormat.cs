using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Testbed.Log;

/// <summary>
/// The on-disk format of a group of records. It is little-endian and aligned to 8 bytes:
/// <code>
/// magic u32 | bytes u32 | first sequence u64 | durable before u64 | records u32 | chain u32 | crc u32 | 0
/// (u32), then each record: payload bytes u32 | type u8 | 0 u24 | payload | padding to 8
/// </code>
/// crc is the CRC32C of the whole group with the crc field zeroed, seeded with chain XOR salt. chain is the previous
/// group's crc, and salt is the crc of the segment header. A group is recovered completely or not at all. A stale group
/// in a reused file cannot be mistaken for a current one: its sequence number is too low, its chain differs, and its
/// crc fails because of the different salt. A client's value cannot imitate a group either, because the client does not
/// know the salt. The byte after the first record's type is 1 if the writer maintained the <see cref="LogExtent"/>.
/// Releases without an extent file write 0 there and ignore the byte.
/// </summary>
internal static class GroupFormat
{
    public const int HeaderBytes = 40;

    public const int RecordHeaderBytes = 8;

    /// <summary>The alignment of groups and records, in bytes.</summary>
    public const int Alignment = 8;

    /// <summary>The magic number at the start of every record group.</summary>
    public const uint Magic = 0x50524754;

    /// <summary>The offset of the flag that says whether the group's writer maintained the extent file.</summary>
    public const int KeepsExtentOffset = HeaderBytes + 5;

    private const int CrcOffset = 32;

    /// <summary>Rounds up to a multiple of <see cref="Alignment"/>.</summary>
    public static int Aligned(int bytes) => (bytes + Alignment - 1) & -Alignment;

    /// <summary>Writes the header of a group whose records are already in place, and returns the CRC.</summary>
    public static uint Seal(Span<byte> group, int records, ulong firstSequence, ulong durableBefore,
        uint chain, uint salt)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(group, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(group[4..], group.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(group[8..], firstSequence);
        BinaryPrimitives.WriteUInt64LittleEndian(group[16..], durableBefore);
        BinaryPrimitives.WriteInt32LittleEndian(group[24..], records);
        BinaryPrimitives.WriteUInt32LittleEndian(group[28..], chain);
        BinaryPrimitives.WriteUInt64LittleEndian(group[CrcOffset..], 0);
        var crc = Crc(chain ^ salt, group);
        BinaryPrimitives.WriteUInt32LittleEndian(group[CrcOffset..], crc);
        return crc;
    }

    /// <summary>Parses a group header. Returns false if it is invalid.</summary>
    public static bool TryRead(ReadOnlySpan<byte> header, out GroupHeader group)
    {
        group = default;
        if (header.Length < HeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(header) != Magic)
        {
            return false;
        }

        group = new GroupHeader(
            BinaryPrimitives.ReadInt32LittleEndian(header[4..]),
            BinaryPrimitives.ReadUInt64LittleEndian(header[8..]),
            BinaryPrimitives.ReadUInt64LittleEndian(header[16..]),
            BinaryPrimitives.ReadInt32LittleEndian(header[24..]),
            BinaryPrimitives.ReadUInt32LittleEndian(header[28..]),
            BinaryPrimitives.ReadUInt32LittleEndian(header[CrcOffset..]));
        return group.Bytes >= HeaderBytes + RecordHeaderBytes && group.Bytes % Alignment == 0
            && group.Records > 0 && group.Records <= (group.Bytes - HeaderBytes) / RecordHeaderBytes
            && BinaryPrimitives.ReadUInt32LittleEndian(header[(CrcOffset + 4)..]) == 0;
    }

    /// <summary>Verifies a group's CRC, using the segment's salt.</summary>
    public static bool CrcHolds(in GroupHeader header, ReadOnlySpan<byte> group, uint salt)
    {
        var crc = Crc(header.Chain ^ salt, group[..CrcOffset]);
        crc = BitOperations.Crc32C(crc, 0UL);
        return Crc(crc, group[HeaderBytes..]) == header.Crc;
    }

    /// <summary>Computes the CRC32C of a buffer whose length is a multiple of 8.</summary>
    public static uint Crc(uint crc, ReadOnlySpan<byte> bytes)
    {
        foreach (var word in MemoryMarshal.Cast<byte, ulong>(bytes))
        {
            var value = BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word);
            crc = BitOperations.Crc32C(crc, value);
        }

        return crc;
    }
}

/// <summary>A parsed group header.</summary>
/// <param name="FirstSequence">The sequence number of the group's first record.</param>
/// <param name="DurableBefore">The last sequence that was known to be durable when the group was
/// written.</param>
/// <param name="Chain">The CRC of the previous group.</param>
/// <param name="Crc">The CRC of this group.</param>
internal readonly record struct GroupHeader(
    int Bytes, ulong FirstSequence, ulong DurableBefore, int Records, uint Chain, uint Crc);
