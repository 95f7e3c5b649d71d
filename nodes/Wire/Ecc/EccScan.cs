using System.Buffers.Binary;

namespace Testbed.Wire;

/// <summary>Requests a node's existing keys in byte order, with their elements.</summary>
/// <param name="OperationId">The request id, which the reply echoes.</param>
/// <param name="Start">The key at which the scan starts.</param>
/// <param name="AfterStart">True to exclude <paramref name="Start"/> itself.</param>
/// <param name="NodeMask">Selects the nodes that send elements, as in <see cref="EccFetch"/>.</param>
public readonly record struct EccScan(
    ulong OperationId, ReadOnlyMemory<byte> Start, bool AfterStart, int Limit, uint NodeMask)
{
    public int MaxBytes => 20 + Start.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Scan);
        writer.U64(OperationId);
        writer.Short(Start.Span);
        writer.U8(AfterStart ? (byte)1 : (byte)0);
        writer.U32((uint)Limit);
        writer.U32(NodeMask);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccScan scan)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        scan = new EccScan(reader.U64(), reader.Short(Limits.KeyBytes), reader.U8() != 0,
            (int)Math.Min(reader.U32(), int.MaxValue), reader.U32());
        return reader.Complete && type == EccTypes.Scan && scan.Limit is > 0 and <= Limits.ScanKeys;
    }
}

/// <summary>The reply to an <see cref="EccScan"/>: entries in key order, up to a size limit.</summary>
/// <param name="Head">The common reply header. <c>Fin</c> is unused.</param>
/// <param name="Truncated">True if the node has more keys after the last entry.</param>
public readonly record struct EccScanReply(EccReplyHead Head, bool Truncated, ReadOnlyMemory<byte> Entries)
{
    /// <summary>
    /// The maximum size of the entries in one reply. A key whose element is larger is returned without the element.
    /// </summary>
    public const int EntriesLimitBytes = 1024 * 1024;

    public static int MaxBytes(int entriesBytes) => EccReplyHead.MaxBytes + 5 + entriesBytes;

    /// <summary>Writes the header and returns the offset of the entries.</summary>
    public static int WriteHead(Span<byte> destination, in EccReplyHead head)
    {
        var writer = new WireWriter(destination);
        head.Write(ref writer, EccTypes.ScanReply);
        writer.U8(0);
        writer.U32(0);
        return writer.Position;
    }

    /// <summary>Fills in the length and the truncation flag after the entries have been written.</summary>
    public static void Seal(Span<byte> message, int entriesOffset, int entriesBytes, bool truncated)
    {
        message[entriesOffset - 5] = truncated ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt32LittleEndian(message[(entriesOffset - 4)..], (uint)entriesBytes);
    }

    /// <summary>Parses a message and validates its entries. Returns false if any part is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccScanReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reply = new EccScanReply(
            EccReplyHead.Read(ref reader), reader.U8() != 0, reader.Long(Limits.MessageBytes));
        if (!reader.Complete || type != EccTypes.ScanReply || !reply.Head.Fin.IsPlausible)
        {
            return false;
        }

        var rest = reply.Entries;
        while (!rest.IsEmpty)
        {
            if (!EccScanEntry.TryRead(ref rest, out _))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>An entry in a scan reply.</summary>
/// <param name="Fin">The key's highest finalised version on the replying node.</param>
/// <param name="Element">The node's element of that version. Absent if not requested, not stored or too large.</param>
public readonly record struct EccScanEntry(ReadOnlyMemory<byte> Key, EccVersion Fin, EccElement Element)
{
    /// <summary>Returns the size of an entry. Pass a negative blob size for an entry without an element.</summary>
    public static int Bytes(int keyBytes, int blobBytes) =>
        2 + keyBytes + 1 + (blobBytes < 0 ? 16 : EccElement.HeaderBytes + blobBytes);

    /// <summary>Writes one entry and returns its length.</summary>
    public static int Write(Span<byte> destination, ReadOnlySpan<byte> key, EccVersion fin, bool hasElement,
        int valueBytes, ulong checksum, ReadOnlySpan<byte> blob)
    {
        var writer = new WireWriter(destination);
        writer.Short(key);
        writer.U8(hasElement ? (byte)1 : (byte)0);
        if (hasElement)
        {
            EccElement.WriteHeader(ref writer, fin, valueBytes, checksum, blob.Length);
            writer.Raw(blob);
        }
        else
        {
            writer.U128(fin.Value);
        }

        return writer.Position;
    }

    /// <summary>Reads the first entry and advances <paramref name="rest"/> past it.</summary>
    public static bool TryRead(ref ReadOnlyMemory<byte> rest, out EccScanEntry entry)
    {
        var reader = new WireReader(rest);
        var key = reader.Short(Limits.KeyBytes);
        var hasElement = reader.U8() != 0;
        var element = hasElement ? EccElement.Read(ref reader) : default;
        var fin = hasElement ? element.Version : new EccVersion(reader.U128());
        entry = new EccScanEntry(key, fin, element);
        if (reader.Failed || key.IsEmpty || fin.IsNone || !fin.IsPlausible || !element.IsWellFormed())
        {
            return false;
        }

        rest = rest[^reader.Remaining..];
        return true;
    }
}
