using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>The node metadata that a configuration entry stores in the <see cref="MemberBook"/>.</summary>
/// <param name="Nonce">The nonce of the process that receives the node's newest incarnation, or 0 if there is
/// none.</param>
/// <param name="MayJoin">Whether the node is admitted automatically when it asks to join with empty state.</param>
/// <param name="Address">The node's address as <c>host:port</c>. If empty, the address is unchanged.</param>
internal readonly record struct NodeNote(
    NodeId Node, ulong Nonce, bool MayJoin, ReadOnlyMemory<byte> Address);

internal readonly record struct MembershipEntry(ConfigurationChange Change, NodeNote? Note)
{
    public int Bytes =>
        3 + (6 * Change.Changes.Length) + (Note is { } note ? 1 + 8 + 1 + 2 + note.Address.Length : 0);

    public void Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8((byte)Change.Transition);
        writer.U8((byte)Change.Changes.Length);
        foreach (var (kind, member) in Change.Changes.Span)
        {
            writer.U8((byte)kind);
            member.Write(ref writer);
        }

        writer.U8(Note is null ? (byte)0 : (byte)1);
        if (Note is { } note)
        {
            writer.U8(note.Node.Index);
            writer.U64(note.Nonce);
            writer.U8(note.MayJoin ? (byte)1 : (byte)0);
            writer.Short(note.Address.Span);
        }
    }

    /// <summary>Parses an entry's content. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> content, out MembershipEntry entry)
    {
        var reader = new WireReader(content.ToArray());
        var transition = reader.U8();
        var changes = new MemberChange[reader.U8()];
        var sane = transition <= (byte)Transition.JointExplicit;
        for (var i = 0; i < changes.Length; i++)
        {
            changes[i] = new MemberChange((MemberChangeKind)reader.U8(), MemberId.Read(ref reader));
            sane &= changes[i].Kind <= MemberChangeKind.Learner
                && changes[i].Member.Node.Index < Limits.Nodes;
        }

        NodeNote? note = null;
        if (reader.U8() == 1)
        {
            note = new NodeNote(
                new NodeId(reader.U8()), reader.U64(), reader.U8() == 1,
                reader.Short(RaftMessage.AddressBytes));
            sane &= note.Value.Node.Index < Limits.Nodes;
        }

        entry = new MembershipEntry(new ConfigurationChange((Transition)transition, changes), note);
        return sane && reader.Complete;
    }
}
