using System.Buffers.Binary;

namespace Testbed.Wire;

/// <summary>The common header of an ECC node's replies.</summary>
/// <param name="OperationId">The id of the request.</param>
/// <param name="Incarnation">The number of times that the node has started without its state. An acknowledgement is
/// invalid once a later incarnation is known.</param>
/// <param name="Ready">True if the version in <c>Fin</c> may count toward a quorum.</param>
/// <param name="Known">The crash vector: the highest known incarnation of each node, in four bytes each. Empty means
/// all zeros.</param>
/// <param name="Fin">The highest finalised version of the key known to the replying node.</param>
public readonly record struct EccReplyHead(
    ulong OperationId, uint Incarnation, bool Ready, ReadOnlyMemory<byte> Known, EccVersion Fin)
{
    /// <summary>The maximum size of a header, including the type byte.</summary>
    public const int MaxBytes = 31 + (4 * Limits.Nodes);

    /// <summary>The number of nodes in the crash vector.</summary>
    public int KnownCount => Known.Length / 4;

    /// <summary>Returns a node's highest known incarnation from the crash vector.</summary>
    public uint KnownOf(int node) => BinaryPrimitives.ReadUInt32LittleEndian(Known.Span[(node * 4)..]);

    internal void Write(ref WireWriter writer, byte type)
    {
        writer.U8(type);
        writer.U64(OperationId);
        writer.U32(Incarnation);
        writer.U8(Ready ? (byte)1 : (byte)0);
        writer.U8((byte)KnownCount);
        writer.Raw(Known.Span);
        writer.U128(Fin.Value);
    }

    /// <summary>Reads a header whose type byte has already been consumed.</summary>
    internal static EccReplyHead Read(ref WireReader reader)
    {
        var operationId = reader.U64();
        var incarnation = reader.U32();
        var ready = reader.U8() != 0;
        var count = reader.U8();
        var known = count <= Limits.Nodes ? reader.Raw(count * 4) : reader.Raw(-1);
        return new EccReplyHead(operationId, incarnation, ready, known, new EccVersion(reader.U128()));
    }
}
