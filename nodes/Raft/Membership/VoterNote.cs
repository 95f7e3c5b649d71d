using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// A record of the voter set as one node knows it. The host persists this record across restarts, so the serialized
/// form starts with a format version. A record with an unknown version is treated as missing.
/// </summary>
/// <param name="AsOf">The log index up to which this record reflects all membership changes.</param>
/// <param name="Logged">The index of the last membership change in the node's log, which may be uncommitted.</param>
/// <param name="Incoming">The voters. In a joint configuration, the new voters.</param>
/// <param name="Outgoing">The old voters of a joint configuration.</param>
/// <param name="HasBegun">False if the node was an initial member still in term 0, and so had neither voted nor
/// acknowledged an entry.</param>
internal sealed record VoterNote(
    ulong AsOf, ulong Logged, MemberId[] Incoming, MemberId[] Outgoing, bool HasBegun = true)
{
    private const byte Version = 1;
    private const int MemberBytes = 5;

    /// <summary>
    /// Creates the record for a process that has agreed to bootstrap a cluster but has not yet acted as a member.
    /// </summary>
    public static VoterNote OfFounders(int nodes) => new(
        0, 0, [.. Enumerable.Range(0, nodes).Select(node => new MemberId(new NodeId((byte)node), 1))], [],
        HasBegun: false);

    public byte[] ToBytes()
    {
        var bytes = new byte[1 + 8 + 8 + 2 + (MemberBytes * (Incoming.Length + Outgoing.Length)) + 1];
        var writer = new WireWriter(bytes);
        writer.U8(Version);
        writer.U64(AsOf);
        writer.U64(Logged);
        MemberId.WriteList(ref writer, Incoming);
        MemberId.WriteList(ref writer, Outgoing);
        writer.U8(HasBegun ? (byte)1 : (byte)0);
        return bytes;
    }

    /// <summary>Parses a serialized record. Returns null if it is malformed or has an unknown version.</summary>
    public static VoterNote? Read(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        var version = reader.U8();
        var note = new VoterNote(
            reader.U64(), reader.U64(), MemberId.ReadList(ref reader), MemberId.ReadList(ref reader),
            reader.U8() != 0);
        return reader.Complete && version == Version && note.Incoming.Length > 0
            && note.Incoming.Concat(note.Outgoing).All(member => member.Node.Index < Limits.Nodes)
            ? note : null;
    }

    public bool HasVotersOf(VoterNote other) =>
        Incoming.AsSpan().SequenceEqual(other.Incoming) && Outgoing.AsSpan().SequenceEqual(other.Outgoing);
}
