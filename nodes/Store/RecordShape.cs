using System.Runtime.InteropServices;

namespace Testbed.Store;

/// <summary>
/// The first byte of a record, which encodes the presence and size of its fields. Fields with default values are
/// omitted, so the overhead is 13 bytes for Raft, 29 for ECC and at most 35. The possible sizes in bytes are:
/// <code>
/// shape 1 | key length 1, 2 | key | flags 1 | payload length 2, 4 | value length 0 (as payload), 2, 4
/// | version, lower half 8 | upper half 0, 6, 8 | checksum 0, 8 | payload
/// </code>
/// The key's offset never changes, so a record's shape can be updated in place.
/// </summary>
internal readonly struct RecordShape
{
    private const int LongKey = 1;
    private const int LongPayload = 2;
    private const int ShortValue = 4;
    private const int LongValue = 8;
    private const int ShortUpper = 16;
    private const int LongUpper = 32;
    private const int HasChecksum = 64;

    private const int ShortUpperBits = 48;

    private readonly byte _bits;

    private RecordShape(int bits) => _bits = (byte)bits;

    /// <summary>The offset of the key.</summary>
    public int KeyPlace => 2 + (_bits & LongKey);

    /// <summary>The size of the fields between the key and the payload.</summary>
    public int FieldBytes => 11 + (_bits & LongPayload) + ((_bits & (ShortValue | LongValue)) / 2)
        + UpperBytes + ((_bits & HasChecksum) / 8);

    private int UpperBytes => ((_bits & ShortUpper) * 6 / ShortUpper) + ((_bits & LongUpper) / 4);

    public static RecordShape At(ReadOnlySpan<byte> record) => new(record[0]);

    /// <summary>Returns the smallest shape that can represent the record.</summary>
    public static RecordShape Of(int keyBytes, in RecordHeader header, int payloadBytes)
    {
        var bits = keyBytes > byte.MaxValue ? LongKey : 0;
        bits |= payloadBytes > ushort.MaxValue ? LongPayload : 0;
        bits |= header.ValueBytes == payloadBytes ? 0
            : (uint)header.ValueBytes > ushort.MaxValue ? LongValue : ShortValue;
        var upper = (ulong)(header.Version >> 64);
        bits |= upper == 0 ? 0 : upper >> ShortUpperBits == 0 ? ShortUpper : LongUpper;
        bits |= header.Checksum == 0 ? 0 : HasChecksum;
        return new RecordShape(bits);
    }

    public int KeyBytes(ReadOnlySpan<byte> record) =>
        (_bits & LongKey) == 0 ? record[1] : MemoryMarshal.Read<ushort>(record[1..]);

    /// <summary>Reads the payload length from the fields after the key.</summary>
    public int PayloadBytes(ReadOnlySpan<byte> fields) => (_bits & LongPayload) == 0
        ? MemoryMarshal.Read<ushort>(fields[1..]) : MemoryMarshal.Read<int>(fields[1..]);

    public void WriteShape(Span<byte> record) => record[0] = _bits;

    public void WriteKeyBytes(Span<byte> record, int keyBytes)
    {
        if ((_bits & LongKey) == 0)
        {
            record[1] = (byte)keyBytes;
        }
        else
        {
            MemoryMarshal.Write(record[1..], (ushort)keyBytes);
        }
    }

    /// <summary>Writes the fields between the key and the payload.</summary>
    public void WriteFields(Span<byte> fields, in RecordHeader header, int payloadBytes)
    {
        fields[0] = header.Flags;
        fields = Put(fields[1..], payloadBytes, (_bits & LongPayload) == 0);
        if ((_bits & (ShortValue | LongValue)) != 0)
        {
            fields = Put(fields, header.ValueBytes, (_bits & ShortValue) != 0);
        }

        MemoryMarshal.Write(fields, (ulong)header.Version);
        fields = fields[8..];
        var upper = (ulong)(header.Version >> 64);
        if ((_bits & ShortUpper) != 0)
        {
            MemoryMarshal.Write(fields, (uint)upper);
            MemoryMarshal.Write(fields[4..], (ushort)(upper >> 32));
        }
        else if ((_bits & LongUpper) != 0)
        {
            MemoryMarshal.Write(fields, upper);
        }

        if ((_bits & HasChecksum) != 0)
        {
            MemoryMarshal.Write(fields[UpperBytes..], header.Checksum);
        }
    }

    public RecordHeader ReadFields(ReadOnlySpan<byte> fields)
    {
        var flags = fields[0];
        var valueBytes = PayloadBytes(fields);
        fields = fields[(3 + (_bits & LongPayload))..];
        if ((_bits & ShortValue) != 0)
        {
            valueBytes = MemoryMarshal.Read<ushort>(fields);
            fields = fields[2..];
        }
        else if ((_bits & LongValue) != 0)
        {
            valueBytes = MemoryMarshal.Read<int>(fields);
            fields = fields[4..];
        }

        var lower = MemoryMarshal.Read<ulong>(fields);
        fields = fields[8..];
        var upper = 0UL;
        if ((_bits & ShortUpper) != 0)
        {
            upper = MemoryMarshal.Read<uint>(fields)
                | ((ulong)MemoryMarshal.Read<ushort>(fields[4..]) << 32);
        }
        else if ((_bits & LongUpper) != 0)
        {
            upper = MemoryMarshal.Read<ulong>(fields);
        }

        var checksum = (_bits & HasChecksum) == 0 ? 0 : MemoryMarshal.Read<ulong>(fields[UpperBytes..]);
        return new RecordHeader(new UInt128(upper, lower), checksum, valueBytes, flags);
    }

    private static Span<byte> Put(Span<byte> fields, int number, bool isShort)
    {
        if (isShort)
        {
            MemoryMarshal.Write(fields, (ushort)number);
            return fields[2..];
        }

        MemoryMarshal.Write(fields, number);
        return fields[4..];
    }
}
