using Testbed.Wire;

namespace Testbed.Raft.Membership;

/// <summary>
/// Identifies one incarnation of a node. A node that has lost its state rejoins with a higher incarnation. It is then a
/// different member, and its predecessor's acknowledgements do not count for it. Ids are never reused.
/// </summary>
/// <param name="Node">The node on which the member runs.</param>
/// <param name="Incarnation">The incarnation number, starting at 1.</param>
internal readonly record struct MemberId(NodeId Node, uint Incarnation) : IComparable<MemberId>
{
    /// <summary>The null id. A change with this id was withdrawn by its proposer and is skipped.</summary>
    public static MemberId None => default;

    public int CompareTo(MemberId other) => Incarnation != other.Incarnation
        ? Incarnation.CompareTo(other.Incarnation)
        : Node.CompareTo(other.Node);

    public static MemberId Read(ref WireReader reader) => new(new NodeId(reader.U8()), reader.U32());

    public static MemberId[] ReadList(ref WireReader reader)
    {
        var members = new MemberId[reader.U8()];
        foreach (ref var member in members.AsSpan())
        {
            member = Read(ref reader);
        }

        return members;
    }

    public static void WriteList(ref WireWriter writer, MemberId[] members)
    {
        writer.U8((byte)members.Length);
        foreach (var member in members)
        {
            member.Write(ref writer);
        }
    }

    public void Write(ref WireWriter writer)
    {
        writer.U8(Node.Index);
        writer.U32(Incarnation);
    }
}
