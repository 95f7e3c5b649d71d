using System.Buffers.Binary;

namespace Testbed.Wire;

/// <summary>
/// Encodes a list of fences. Each fence takes twelve bytes: a client id and a timestamp. A fence prevents that client's
/// pending writes up to the timestamp from being finalised. It does not affect versions that are already known to be
/// finalised.
/// </summary>
public static class EccFences
{
    public const int EntryBytes = 12;

    /// <summary>The maximum number of fences that a node keeps.</summary>
    public const int Max = 4_096;

    public const int MaxBytes = Max * EntryBytes;

    public static void Write(Span<byte> destination, uint client, ulong hlc)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, client);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[4..], hlc);
    }

    public static (uint Client, ulong Hlc) Read(ReadOnlySpan<byte> source) =>
        (BinaryPrimitives.ReadUInt32LittleEndian(source),
            BinaryPrimitives.ReadUInt64LittleEndian(source[4..]));
}

/// <summary>
/// Asks a node to stop finalising the versions that a client wrote up to a clock value, and to report which of the
/// listed keys are already finalised at or above the listed versions.
/// </summary>
/// <param name="ExchangeId">The request id, which the reply echoes.</param>
/// <param name="Incarnation">The sender's incarnation.</param>
/// <param name="Known">The sender's crash vector: the highest known incarnation of each node, in four bytes
/// each.</param>
/// <param name="Orphans">The keys and versions to check, encoded as an <see cref="EccFinList"/>. Empty in the first
/// round.</param>
public readonly record struct EccFence(
    ulong ExchangeId, uint Incarnation, uint Client, ulong Hlc, ReadOnlyMemory<byte> Known,
    ReadOnlyMemory<byte> Orphans)
{
    public int MaxBytes => 30 + Known.Length + Orphans.Length;

    /// <summary>The number of nodes in the crash vector.</summary>
    public int Nodes => Known.Length / 4;

    /// <summary>Returns a node's highest known incarnation from the crash vector.</summary>
    public uint KnownOf(int node) => BinaryPrimitives.ReadUInt32LittleEndian(Known.Span[(node * 4)..]);

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Fence);
        writer.U64(ExchangeId);
        writer.U32(Incarnation);
        writer.U32(Client);
        writer.U64(Hlc);
        writer.U8((byte)Nodes);
        writer.Raw(Known.Span);
        writer.Long(Orphans.Span);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccFence fence)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        var (exchange, incarnation, client, hlc) = (reader.U64(), reader.U32(), reader.U32(), reader.U64());
        var nodes = reader.U8();
        var known = reader.Raw(nodes <= Limits.Nodes ? nodes * 4 : -1);
        fence = new EccFence(exchange, incarnation, client, hlc, known, reader.Long(Limits.MessageBytes));
        return reader.Complete && type == EccTypes.Fence && EccFinList.IsWellFormed(fence.Orphans);
    }
}

/// <summary>The reply to an <see cref="EccFence"/>.</summary>
/// <param name="Head">The common reply header. <c>Ready</c> is true if the node has installed the fence and is fully
/// recovered. <c>Fin</c> is unused.</param>
/// <param name="Reached">One byte per requested key: 1 if its finalised version has reached the requested version's
/// tag, otherwise 0.</param>
public readonly record struct EccFenceReply(EccReplyHead Head, ReadOnlyMemory<byte> Reached)
{
    public int MaxBytes => EccReplyHead.MaxBytes + 4 + Reached.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        Head.Write(ref writer, EccTypes.FenceReply);
        writer.Long(Reached.Span);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccFenceReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reply = new EccFenceReply(EccReplyHead.Read(ref reader), reader.Long(Limits.MessageBytes));
        return reader.Complete && type == EccTypes.FenceReply;
    }
}
