using System.Buffers.Binary;
using Testbed.Raft.Membership;
using Testbed.Wire;

namespace Testbed.Raft;

/// <summary>
/// Encodes and decodes the node's log records. Sizes are in bytes. Hard state: term (8), vote (node 1, incarnation 4; 0
/// if none), incarnation (4), commit (8), trim (8). Entries: commit (8), trim (8), then entries in wire format.
/// Snapshot: index (8), term (8), chunk number (4), then a chunk in wire format. Commit and trim are hints that may be
/// stale when read. An entries record replaces all earlier entries from its first index onward.
/// </summary>
internal static class RaftRecords
{
    public const byte Entries = 16;

    /// <summary>The type of the log record that stores the term and vote.</summary>
    public const byte HardState = 17;

    public const byte Snapshot = 18;

    private const int EntriesHeadBytes = 16;
    private const int HardStateBytes = 33;
    private const int SnapshotHeadBytes = 20;

    public static LogSequence AppendHardState(RaftProtocol raft, ICoreOutput output)
    {
        Span<byte> head = stackalloc byte[HardStateBytes];
        var writer = new WireWriter(head);
        writer.U64(raft.Term);
        (raft.ForgetsVotes ? MemberId.None : raft.Vote).Write(ref writer);
        writer.U32(raft.Incarnation);

        // Limit the commit index to entries already written. Beyond them, earlier records may still hold conflicting
        // entries that this batch replaces.
        writer.U64(ulong.Min(raft.Commit, raft.Unwritten - 1));
        writer.U64(raft.Trim);
        return output.Append(HardState, head, default);
    }

    /// <summary>Writes one contiguous block of entries, starting at <paramref name="first"/>.</summary>
    public static LogSequence AppendEntries(
        RaftProtocol raft, ulong first, out ulong last, ICoreOutput output)
    {
        var run = raft.Log.Run(first, raft.Log.LastIndex, out last);
        Span<byte> head = stackalloc byte[EntriesHeadBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(head, ulong.Min(raft.Commit, last));
        BinaryPrimitives.WriteUInt64LittleEndian(head[8..], raft.Trim);
        return output.Append(Entries, head, run);
    }

    public static LogSequence AppendSnapshot(
        ulong index, ulong term, uint number, ReadOnlySpan<byte> piece, ICoreOutput output)
    {
        Span<byte> head = stackalloc byte[SnapshotHeadBytes];
        var writer = new WireWriter(head);
        writer.U64(index);
        writer.U64(term);
        writer.U32(number);
        return output.Append(Snapshot, head, piece);
    }

    public static bool TryReadSnapshot(
        byte type, ReadOnlyMemory<byte> payload, out ulong index, out ulong term,
        out uint number, out ReadOnlyMemory<byte> piece)
    {
        var reader = new WireReader(payload);
        (index, term, number) = (reader.U64(), reader.U64(), reader.U32());
        piece = reader.Raw(reader.Remaining);
        return type == Snapshot && !reader.Failed;
    }

    /// <summary>Creates the exception for a log whose initial cluster size differs from the configured one.</summary>
    public static InvariantViolation Foreign(int founders) =>
        new($"its cluster was not founded by {founders} nodes: use the original node list and "
            + "--founders value");

    public static void Recover(RaftProtocol raft, byte type, ReadOnlyMemory<byte> payload)
    {
        var reader = new WireReader(payload);
        if (type == HardState)
        {
            var term = reader.U64();
            var vote = MemberId.Read(ref reader);
            var incarnation = reader.U32();
            var commit = reader.U64();
            var trim = reader.U64();
            Invariant.Holds(reader.Complete, "R3 log matching");
            if (vote.Incarnation == 1 && vote.Node.Index >= raft.Founders)
            {
                throw Foreign(raft.Founders);
            }

            raft.RecoverHardState(term, vote, incarnation);
            raft.RecoverEntries(default, commit, trim);
        }
        else if (type == Entries)
        {
            var commit = reader.U64();
            var trim = reader.U64();
            Invariant.Holds(!reader.Failed, "R3 log matching");
            raft.RecoverEntries(reader.Raw(reader.Remaining).Span, commit, trim);
        }
        else
        {
            throw new InvariantViolation(
                $"record type {type} is not a Raft record: the data directory belongs to another kind of node");
        }
    }
}
