using System.Buffers.Binary;

namespace Testbed.Wire;

public enum EccStoreStatus : byte
{
    /// <summary>The node has stored the element at its durability level.</summary>
    Stored = 0,

    /// <summary>The node has already finalised this version or a later one. This counts as stored.</summary>
    Superseded = 1,

    /// <summary>
    /// The client must resend the element data, because the version to be renamed is missing or the element was
    /// corrupt.
    /// </summary>
    NeedData = 2,

    /// <summary>Too many writes are in progress. Nothing was stored.</summary>
    Refused = 3,

    /// <summary>
    /// The node's store is full. Nothing was stored. On the wire, this is <see cref="Refused"/> without a version.
    /// </summary>
    Full = 4,
}

/// <summary>
/// Asks a node to store an element of a pending version and to report the key's highest finalised version.
/// </summary>
/// <param name="OperationId">The request id, which the reply echoes.</param>
/// <param name="Key">The key, 1 to <see cref="Limits.KeyBytes"/> bytes long.</param>
/// <param name="From">If set, the node reuses the element stored under this version for the new version, and the
/// message carries no element data.</param>
public readonly record struct EccPreWrite(
    ulong OperationId, ReadOnlyMemory<byte> Key, EccVersion From, EccElement Element)
{
    public static int MaxBytes(int keyBytes, int blobBytes) =>
        9 + 2 + keyBytes + 16 + EccElement.HeaderBytes + blobBytes;

    /// <summary>
    /// Writes everything except the blob and its checksum, and returns the blob's offset. The caller writes
    /// <paramref name="blobBytes"/> bytes there and calls <see cref="Seal"/>.
    /// </summary>
    public static int Write(Span<byte> destination, ulong operationId, ReadOnlySpan<byte> key,
        EccVersion from,
        EccVersion version, int valueBytes, int blobBytes)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.PreWrite);
        writer.U64(operationId);
        writer.Short(key);
        writer.U128(from.Value);
        EccElement.WriteHeader(ref writer, version, valueBytes, 0, blobBytes);
        return writer.Position;
    }

    /// <summary>Writes the checksum of the blob that starts at <paramref name="blobOffset"/>.</summary>
    public static void Seal(Span<byte> message, int blobOffset, ulong checksum) =>
        BinaryPrimitives.WriteUInt64LittleEndian(message[(blobOffset - 12)..], checksum);

    /// <summary>Parses a message. Returns false if it is malformed or exceeds a limit.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccPreWrite preWrite)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        preWrite = new EccPreWrite(reader.U64(), reader.Short(Limits.KeyBytes),
            new EccVersion(reader.U128()),
            EccElement.Read(ref reader));
        var rename = !preWrite.From.IsNone;
        return reader.Complete && type == EccTypes.PreWrite && !preWrite.Key.IsEmpty
            && preWrite.Element.Exists
            && preWrite.From.IsPlausible && preWrite.Element.Version.IsPlausible
            && (rename ? preWrite.Element.Blob.IsEmpty : preWrite.Element.IsWellFormed());
    }
}

/// <summary>
/// The reply to an <see cref="EccPreWrite"/>. It reports whether the element was stored, and the key's highest
/// finalised version.
/// </summary>
/// <param name="Version">The version of the pre-write, or None if the store is full.</param>
public readonly record struct EccPreWriteAck(EccReplyHead Head, EccVersion Version, EccStoreStatus Status)
{
    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        Head.Write(ref writer, EccTypes.PreWriteAck);
        var isFull = Status == EccStoreStatus.Full;
        writer.U128(isFull ? EccVersion.None.Value : Version.Value);
        writer.U8((byte)(isFull ? EccStoreStatus.Refused : Status));
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccPreWriteAck ack)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        ack = new EccPreWriteAck(
            EccReplyHead.Read(ref reader), new EccVersion(reader.U128()), (EccStoreStatus)reader.U8());
        var isKnown = ack.Status <= EccStoreStatus.Refused;
        ack = ack is { Status: EccStoreStatus.Refused, Version.IsNone: true }
            ? ack with { Status = EccStoreStatus.Full } : ack;
        return reader.Complete && type == EccTypes.PreWriteAck && ack.Head.Fin.IsPlausible
            && ack.Version.IsPlausible && isKnown;
    }
}

/// <summary>Withdraws a pre-write that its writer has not finalised and never will.</summary>
/// <param name="Version">The version to withdraw. All encodings of the same write are dropped.</param>
public readonly record struct EccRetract(ReadOnlyMemory<byte> Key, EccVersion Version)
{
    public int MaxBytes => 19 + Key.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Retract);
        writer.Short(Key.Span);
        writer.U128(Version.Value);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccRetract retract)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        retract = new EccRetract(reader.Short(Limits.KeyBytes), new EccVersion(reader.U128()));
        return reader.Complete && type == EccTypes.Retract && !retract.Key.IsEmpty
            && !retract.Version.IsNone;
    }
}
