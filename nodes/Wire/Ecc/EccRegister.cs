using System.Buffers.Binary;

namespace Testbed.Wire;

/// <summary>The recovery state of an ECC node.</summary>
public enum EccStanding : byte
{
    /// <summary>The node has no registered incarnation and acknowledges nothing.</summary>
    Starting = 0,

    /// <summary>
    /// The node accepts writes, but the versions that it reports count toward a quorum only for the hash slots that it
    /// has recovered.
    /// </summary>
    Recovering = 1,

    /// <summary>The node is fully recovered and counts toward quorums for every key.</summary>
    Ready = 2,
}

/// <summary>Identifies one process of a node. Each process has a different nonce.</summary>
/// <param name="Incarnation">The incarnation that the process has registered or proposes.</param>
/// <param name="Nonce">A random value unique to the process, or 0 if no process is known.</param>
/// <param name="Since">Orders the processes of a node: a process can register only if this value exceeds that of every
/// process registered before. It is the process's previous incarnation if it has already acknowledged writes, and the
/// proposed incarnation otherwise.</param>
public readonly record struct EccProcess(uint Incarnation, ulong Nonce, uint Since)
{
    public const int Bytes = 16;

    /// <summary>
    /// Returns true if this is a different, later process. A process whose <c>Since</c> is 0 is never later.
    /// </summary>
    public bool CameAfter(EccProcess other) => Nonce != other.Nonce && Since > other.Since;

    /// <summary>Returns true if both the incarnation and the nonce match.</summary>
    public bool Is(uint incarnation, ulong nonce) => Incarnation == incarnation && Nonce == nonce;

    public void Write(ref WireWriter writer)
    {
        writer.U32(Incarnation);
        writer.U64(Nonce);
        writer.U32(Since);
    }

    public static EccProcess Read(ref WireReader reader) => new(reader.U32(), reader.U64(), reader.U32());
}

/// <summary>
/// Asks a peer to register the sender as the current incarnation of its node, which invalidates the acknowledgements of
/// earlier incarnations.
/// </summary>
/// <param name="Process">The sender and its proposed incarnation.</param>
/// <param name="HasMemory">True if the sender is registered and still has all the data that it acknowledged.</param>
public readonly record struct EccRegister(EccProcess Process, bool HasMemory)
{
    /// <summary>A sanity limit on incarnation numbers, far above any realistic number of restarts.</summary>
    public const uint MaxIncarnations = 1 << 30;

    public const int Bytes = 2 + EccProcess.Bytes;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Register);
        Process.Write(ref writer);
        writer.U8(HasMemory ? (byte)1 : (byte)0);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccRegister register)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        register = new EccRegister(EccProcess.Read(ref reader), reader.U8() != 0);
        return reader.Complete && type == EccTypes.Register && register.Process.Incarnation < MaxIncarnations
            && register.Process.Since <= register.Process.Incarnation;
    }
}

/// <summary>The reply to an <see cref="EccRegister"/>.</summary>
/// <param name="Asked">The requesting process and its proposed incarnation.</param>
/// <param name="Own">The replying process. Its incarnation is tentative while it is STARTING.</param>
/// <param name="Fresh">True if the replying node has never taken part in a quorum, as far as it knows, even before a
/// restart.</param>
/// <param name="Known">The replying node's crash vector, with four bytes per node, including the requester.</param>
/// <param name="Processes">The last <see cref="EccProcess"/> known to have registered for each node. Any higher
/// incarnation in the crash vector is known only indirectly.</param>
/// <param name="Founders">The eight-byte nonces of the processes that bootstrapped the cluster. Empty if the replying
/// node does not know them.</param>
/// <param name="Fences">All fences known to the replying node (<see cref="EccFences"/>).</param>
public readonly record struct EccRegisterReply(
    EccProcess Asked, EccProcess Own, EccStanding Standing, bool Fresh, ReadOnlyMemory<byte> Known,
    ReadOnlyMemory<byte> Processes, ReadOnlyMemory<byte> Founders, ReadOnlyMemory<byte> Fences)
{
    public int MaxBytes => 42 + (28 * Limits.Nodes) + Fences.Length;

    /// <summary>The number of nodes that the reply describes.</summary>
    public int Nodes => Known.Length / 4;

    /// <summary>Returns a node's highest known incarnation from the crash vector.</summary>
    public uint KnownOf(int node) => BinaryPrimitives.ReadUInt32LittleEndian(Known.Span[(node * 4)..]);

    /// <summary>The last process of a node that is known to have registered.</summary>
    public EccProcess ProcessOf(int node)
    {
        var reader = new WireReader(Processes.Slice(node * EccProcess.Bytes, EccProcess.Bytes));
        return EccProcess.Read(ref reader);
    }

    public ulong FounderOf(int node) => BinaryPrimitives.ReadUInt64LittleEndian(Founders.Span[(node * 8)..]);

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.RegisterReply);
        Asked.Write(ref writer);
        Own.Write(ref writer);
        writer.U8((byte)Standing);
        writer.U8(Fresh ? (byte)1 : (byte)0);
        writer.U8((byte)Nodes);
        writer.Raw(Known.Span);
        writer.Raw(Processes.Span);
        writer.U8(Founders.IsEmpty ? (byte)0 : (byte)1);
        writer.Raw(Founders.Span);
        writer.Long(Fences.Span);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccRegisterReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        var asked = EccProcess.Read(ref reader);
        var own = EccProcess.Read(ref reader);
        var standing = (EccStanding)reader.U8();
        var fresh = reader.U8() != 0;
        var nodes = reader.U8();
        nodes = nodes <= Limits.Nodes ? nodes : (byte)0;
        var known = reader.Raw(nodes * 4);
        var processes = reader.Raw(nodes * EccProcess.Bytes);
        var founders = reader.U8() != 0 ? reader.Raw(nodes * 8) : default;
        reply = new EccRegisterReply(asked, own, standing, fresh, known, processes, founders,
            reader.Long(EccFences.MaxBytes));
        return reader.Complete && type == EccTypes.RegisterReply && nodes > 0
            && standing <= EccStanding.Ready && reply.Fences.Length % EccFences.EntryBytes == 0;
    }
}

/// <summary>
/// Rejects an operation because this node and more than f others have lost their state. The operation cannot succeed
/// until that changes.
/// </summary>
/// <param name="OperationId">The id of the rejected request.</param>
public readonly record struct EccRefusal(ulong OperationId)
{
    public const int Bytes = 9;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Refusal);
        writer.U64(OperationId);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccRefusal refusal)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        refusal = new EccRefusal(reader.U64());
        return reader.Complete && type == EccTypes.Refusal;
    }
}

/// <summary>
/// An operator's request to discard the data of a LOST cluster. The node clears its state and takes part in
/// bootstrapping a new cluster. Every node must be reset. The reply is a <see cref="KvReply"/>: either Rejected, or Ok
/// once the data is discarded (durably, if the node keeps a log).
/// </summary>
/// <param name="CorrelationId">The request id, which the reply echoes.</param>
/// <param name="Incarnation">The node's incarnation, as shown in its status. The request is rejected if it does not
/// match.</param>
public readonly record struct EccReset(ulong CorrelationId, uint Incarnation)
{
    public const int Bytes = 13;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Reset);
        writer.U64(CorrelationId);
        writer.U32(Incarnation);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccReset reset)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reset = new EccReset(reader.U64(), reader.U32());
        return reader.Complete && type == EccTypes.Reset;
    }
}
