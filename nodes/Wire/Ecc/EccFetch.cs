namespace Testbed.Wire;

/// <summary>
/// A Read or Finalize request. The reply carries the key's highest finalised version and, if requested, a coded
/// element. A Finalize request first marks <paramref name="Version"/> as finalised.
/// </summary>
/// <param name="OperationId">The request id, which the reply echoes.</param>
/// <param name="Key">The key, 1 to <see cref="Limits.KeyBytes"/> bytes long.</param>
/// <param name="Version">The version to finalise; none for a read.</param>
/// <param name="NodeMask">The nodes that were asked for elements. For a version of width w, only the w nodes with the
/// lowest element indexes send theirs, so a healthy read transfers exactly the value's size. A mask with one node
/// always yields that node's element, and 0 yields none.</param>
/// <param name="Pin">Whether to retain this version and later ones for one second, even if a higher version is
/// finalised.</param>
/// <param name="Evidence">The acknowledgement that justifies a Finalize. Unused for a read.</param>
public readonly record struct EccFetch(
    ulong OperationId, ReadOnlyMemory<byte> Key, EccVersion Version, uint NodeMask, bool Pin,
    EccEvidence Evidence)
{
    public static int MaxBytes(int keyBytes) => 37 + keyBytes;

    /// <summary>Writes the message and returns its length.</summary>
    public static int Write(Span<byte> destination, ulong operationId, ReadOnlySpan<byte> key,
        EccVersion version, uint nodeMask, bool pin, EccEvidence evidence = default)
    {
        var writer = new WireWriter(destination);
        writer.U8(version.IsNone ? EccTypes.Read : EccTypes.Finalize);
        writer.U64(operationId);
        writer.Short(key);
        if (!version.IsNone)
        {
            writer.U128(version.Value);
            evidence.Write(ref writer);
        }

        writer.U32(nodeMask);
        writer.U8(pin ? (byte)1 : (byte)0);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccFetch fetch)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        var operationId = reader.U64();
        var key = reader.Short(Limits.KeyBytes);
        var finalizes = type == EccTypes.Finalize;
        var version = finalizes ? new EccVersion(reader.U128()) : EccVersion.None;
        var evidence = finalizes ? EccEvidence.Read(ref reader) : default;
        fetch = new EccFetch(operationId, key, version, reader.U32(), reader.U8() != 0, evidence);
        return reader.Complete && !key.IsEmpty && version.IsPlausible
            && (type == EccTypes.Finalize ? !version.IsNone : type == EccTypes.Read);
    }
}

/// <summary>
/// The evidence that a version may be finalised: a node acknowledged its pre-write to the writer, or reported it as
/// finalised. A receiver that knows a later incarnation of that node treats the evidence and the Finalize as invalid.
/// </summary>
/// <param name="Incarnation">The node's incarnation in that acknowledgement.</param>
/// <param name="IsWriters">True if the sender is the version's writer. In that case it is possible that no node has
/// finalised the version yet.</param>
public readonly record struct EccEvidence(int Node, uint Incarnation, bool IsWriters)
{
    /// <summary>A reserved node number that marks a Finalize without evidence, which only queries the node.</summary>
    public const int NoNode = Limits.Nodes;

    private const byte WritersFlag = 0x80;

    /// <summary>
    /// Set if a four-byte incarnation follows. Otherwise the incarnation is 0, meaning that the node never lost its
    /// state.
    /// </summary>
    private const byte IncarnationFlag = 0x40;

    internal void Write(ref WireWriter writer)
    {
        writer.U8((byte)(Node | (IsWriters ? WritersFlag : 0) | (Incarnation > 0 ? IncarnationFlag : 0)));
        if (Incarnation > 0)
        {
            writer.U32(Incarnation);
        }
    }

    internal static EccEvidence Read(ref WireReader reader)
    {
        var head = reader.U8();
        var incarnation = (head & IncarnationFlag) != 0 ? reader.U32() : 0;
        return new EccEvidence(head & (IncarnationFlag - 1), incarnation, (head & WritersFlag) != 0);
    }
}

/// <summary>The reply to an <see cref="EccFetch"/>.</summary>
/// <param name="Element">The element of the requested version, or else of the highest finalised version. Absent if not
/// requested or not stored.</param>
public readonly record struct EccFetchReply(EccReplyHead Head, EccElement Element)
{
    /// <summary>Returns an upper bound on the size of a reply with a blob of the given size.</summary>
    public static int MaxBytes(int blobBytes) => EccReplyHead.MaxBytes + EccElement.HeaderBytes + blobBytes;

    /// <summary>Writes the message, copying the blob directly from the store, and returns its length.</summary>
    public static int Write(Span<byte> destination, in EccReplyHead head, EccVersion version, int valueBytes,
        ulong checksum, ReadOnlySpan<byte> blob)
    {
        var writer = new WireWriter(destination);
        head.Write(ref writer, EccTypes.FetchReply);
        if (!version.IsNone)
        {
            EccElement.WriteHeader(ref writer, version, valueBytes, checksum, blob.Length);
            writer.Raw(blob);
        }

        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccFetchReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        var head = EccReplyHead.Read(ref reader);
        reply = new EccFetchReply(head, reader.Remaining > 0 ? EccElement.Read(ref reader) : default);
        return reader.Complete && type == EccTypes.FetchReply && head.Fin.IsPlausible
            && reply.Element.IsWellFormed();
    }
}
