using System.IO.Hashing;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft.Snapshots;

/// <summary>
/// The snapshot format, used both on the wire and in the log. A snapshot is a sequence of chunks: a header, any number
/// of record chunks, and a footer. Each chunk starts with an XXH3 checksum of the rest (8 bytes) and its kind (1). The
/// header holds the members by role, the member book and the client sessions. Each record is a key with a two-byte
/// length prefix, the index of the entry that wrote it (8), and a value with a four-byte length prefix. The footer
/// holds the record and byte counts, and a digest of all preceding chunk checksums in order.
/// </summary>
internal static class SnapshotFormat
{
    public const int PrefixBytes = 9;

    public const byte Head = 1;
    public const byte Records = 2;
    public const byte Foot = 3;

    public static int RecordBytes(int keyBytes, int valueBytes) => 14 + keyBytes + valueBytes;

    /// <summary>Writes the kind and checksum into the prefix of a filled chunk, and returns the checksum.</summary>
    public static ulong Seal(Span<byte> piece, byte kind)
    {
        piece[8] = kind;
        var checksum = XxHash3.HashToUInt64(piece[8..]);
        new WireWriter(piece).U64(checksum);
        return checksum;
    }

    /// <summary>Verifies a chunk's checksum and returns its kind. Returns 0 if the chunk is corrupt.</summary>
    public static byte Open(ReadOnlyMemory<byte> piece, out ulong checksum, out WireReader content)
    {
        content = new WireReader(piece);
        checksum = content.U64();
        var kind = content.U8();
        return !content.Failed && XxHash3.HashToUInt64(piece.Span[8..]) == checksum ? kind : (byte)0;
    }

    public static ulong Fold(ulong digest, ulong checksum) => new SplitMix64(digest ^ checksum).Next();

    public static int Bytes(RosterRecord record) =>
        5 + (5 * (record.Voters.Length + record.VotersOutgoing.Length
        + record.Learners.Length + record.LearnersNext.Length));

    public static void Write(ref WireWriter writer, RosterRecord record)
    {
        MemberId.WriteList(ref writer, record.Voters);
        MemberId.WriteList(ref writer, record.VotersOutgoing);
        MemberId.WriteList(ref writer, record.Learners);
        MemberId.WriteList(ref writer, record.LearnersNext);
        writer.U8(record.AutoLeave ? (byte)1 : (byte)0);
    }

    public static RosterRecord ReadRoster(ref WireReader reader) => new()
    {
        Voters = MemberId.ReadList(ref reader), VotersOutgoing = MemberId.ReadList(ref reader),
        Learners = MemberId.ReadList(ref reader), LearnersNext = MemberId.ReadList(ref reader),
        AutoLeave = reader.U8() == 1,
    };
}
