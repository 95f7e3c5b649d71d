namespace Testbed.Wire;

/// <summary>
/// A recovering node's request for the keys and versions that a peer has in a hash range. The peer records the
/// requester's incarnation before scanning.
/// </summary>
/// <param name="ExchangeId">The request id, which the reply echoes.</param>
/// <param name="Incarnation">The requester's incarnation. The request is invalid if the peer knows a later one.</param>
/// <param name="First">The first hash group. A key's group is the leading 24 bits of its hash.</param>
/// <param name="End">The exclusive end of the range of groups.</param>
/// <param name="Limit">The approximate maximum number of keys. A group is never split.</param>
public readonly record struct EccSlotScan(
    ulong ExchangeId, uint Incarnation, uint First, uint End, int Limit)
{
    /// <summary>The number of leading bits of a key's hash that identify its group.</summary>
    public const int GroupBits = 24;

    /// <summary>
    /// The number of hash slots. A key's slot is the leading eight bits of its hash. A recovering node rejoins quorums
    /// one slot at a time.
    /// </summary>
    public const int Slots = 256;

    public const uint GroupsPerSlot = (1u << GroupBits) / Slots;

    /// <summary>The maximum size of the message.</summary>
    public const int Bytes = 26;

    /// <summary>
    /// Asks the peer to add its element to each small finalised version whose width exceeds this number. Peers with the
    /// ranks 0, 1, 2 and so on thus send just enough elements. Must be null unless the peer has shown
    /// <see cref="EccSlotScanReply.OffersElements"/>.
    /// </summary>
    public byte? Rank { get; init; }

    public static uint GroupOf(ulong hash) => (uint)(hash >> (64 - GroupBits));

    public static int SlotOf(ulong hash) => (int)(hash >> 56);

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.SlotScan);
        writer.U64(ExchangeId);
        writer.U32(Incarnation);
        writer.U32(First);
        writer.U32(End);
        writer.U32((uint)Limit);
        if (Rank is { } rank)
        {
            writer.U8(rank);
        }

        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccSlotScan scan)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        scan = new EccSlotScan(reader.U64(), reader.U32(), reader.U32(), reader.U32(),
            (int)Math.Min(reader.U32(), Limits.ScanKeys));
        if (reader.Remaining > 0)
        {
            scan = scan with { Rank = reader.U8() };
        }

        return reader.Complete && type == EccTypes.SlotScan && scan.Limit > 0 && scan.First < scan.End
            && scan.End <= 1u << GroupBits;
    }
}

/// <summary>The reply to an <see cref="EccSlotScan"/>.</summary>
/// <param name="Head">The common reply header. <c>Ready</c> refers to the first group's slot, and <c>Fin</c>
/// only holds <see cref="OffersElements"/>.</param>
/// <param name="Next">The group at which to continue the scan. The entries of all earlier groups are complete.</param>
/// <param name="Entries">The unordered entries, to be read with <see cref="EccSlotEntry.TryRead"/>.</param>
public readonly record struct EccSlotScanReply(EccReplyHead Head, uint Next, ReadOnlyMemory<byte> Entries)
{
    /// <summary>The <c>Fin</c> of a peer that offers elements. A peer that is not ready sends none.</summary>
    public static EccVersion Offer => new(1);

    /// <summary>True if the peer may be sent a <see cref="EccSlotScan.Rank"/>.</summary>
    public bool OffersElements => Head.Fin == Offer;

    public int MaxBytes => EccReplyHead.MaxBytes + 8 + Entries.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        Head.Write(ref writer, EccTypes.SlotScanReply);
        writer.U32(Next);
        writer.Long(Entries.Span);
        return writer.Position;
    }

    /// <summary>Parses a message and validates its entries. Returns false if any part is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccSlotScanReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reply = new EccSlotScanReply(
            EccReplyHead.Read(ref reader), reader.U32(), reader.Long(Limits.MessageBytes));
        if (!reader.Complete || type != EccTypes.SlotScanReply)
        {
            return false;
        }

        var rest = reply.Entries;
        while (!rest.IsEmpty)
        {
            if (!EccSlotEntry.TryRead(ref rest, out _))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>An entry in a slot scan reply, describing one version of a key.</summary>
/// <param name="IsFin">True for the peer's highest finalised version of the key, false for a pre-write.</param>
/// <param name="Holds">True if the peer stores an element of this version.</param>
public readonly record struct EccSlotEntry(
    ReadOnlyMemory<byte> Key, EccVersion Version, int ValueBytes, bool IsFin, bool Holds)
{
    /// <summary>The peer's <see cref="EccElement.Blob"/> if the scan asked for it, and otherwise empty.</summary>
    public ReadOnlyMemory<byte> Blob { get; init; }

    /// <summary>Returns the size of an entry without its blob.</summary>
    public static int Bytes(int keyBytes) => 23 + keyBytes;

    /// <summary>Writes one entry and returns its length.</summary>
    public static int Write(Span<byte> destination, ReadOnlySpan<byte> key, EccVersion version,
        int valueBytes, bool isFin, bool holds, ReadOnlySpan<byte> blob = default)
    {
        var writer = new WireWriter(destination);
        writer.Short(key);
        writer.U128(version.Value);
        writer.U32((uint)valueBytes);
        writer.U8((byte)((isFin ? 1 : 0) | (holds ? 2 : 0) | (blob.IsEmpty ? 0 : 4)));
        writer.Raw(blob);
        return writer.Position;
    }

    /// <summary>Reads the first entry and advances <paramref name="rest"/> past it.</summary>
    public static bool TryRead(ref ReadOnlyMemory<byte> rest, out EccSlotEntry entry)
    {
        var reader = new WireReader(rest);
        var key = reader.Short(Limits.KeyBytes);
        var version = new EccVersion(reader.U128());
        var valueBytes = reader.U32();
        var flags = reader.U8();
        if (reader.Failed || key.IsEmpty || version.IsNone || !version.IsPlausible || valueBytes > Limits.ValueBytes)
        {
            entry = default;
            return false;
        }

        var blob = reader.Raw((flags & 4) == 0 ? 0 : EccElement.BlobBytes(version.Width, (int)valueBytes));
        entry = new EccSlotEntry(key, version, (int)valueBytes, (flags & 1) != 0, (flags & 2) != 0) { Blob = blob };
        if (reader.Failed)
        {
            return false;
        }

        rest = rest[^reader.Remaining..];
        return true;
    }
}

/// <summary>A recovering node's request for elements that it found in a slot scan.</summary>
/// <param name="ExchangeId">The request id, which the reply echoes.</param>
/// <param name="Incarnation">The requester's incarnation.</param>
/// <param name="Wanted">The requested keys and versions, encoded as an <see cref="EccFinList"/>.</param>
public readonly record struct EccPull(ulong ExchangeId, uint Incarnation, ReadOnlyMemory<byte> Wanted)
{
    public int MaxBytes => 17 + Wanted.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Pull);
        writer.U64(ExchangeId);
        writer.U32(Incarnation);
        writer.Long(Wanted.Span);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccPull pull)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        pull = new EccPull(reader.U64(), reader.U32(), reader.Long(Limits.MessageBytes));
        return reader.Complete && type == EccTypes.Pull && EccFinList.IsWellFormed(pull.Wanted);
    }
}

/// <summary>The reply to an <see cref="EccPull"/>, with one entry per requested element, in request order.</summary>
/// <param name="Head">The common reply header. <c>Fin</c> is unused.</param>
public readonly record struct EccPullReply(EccReplyHead Head, ReadOnlyMemory<byte> Entries)
{
    public static int MaxBytes(int entriesBytes) => EccReplyHead.MaxBytes + 4 + entriesBytes;

    /// <summary>Writes the message and returns its length.</summary>
    public static int Write(Span<byte> destination, in EccReplyHead head, ReadOnlySpan<byte> entries)
    {
        var writer = new WireWriter(destination);
        head.Write(ref writer, EccTypes.PullReply);
        writer.Long(entries);
        return writer.Position;
    }

    /// <summary>Parses a message and validates its entries. Returns false if any part is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccPullReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reply = new EccPullReply(EccReplyHead.Read(ref reader), reader.Long(Limits.MessageBytes));
        if (!reader.Complete || type != EccTypes.PullReply)
        {
            return false;
        }

        var rest = reply.Entries;
        while (!rest.IsEmpty)
        {
            if (!EccPullEntry.TryRead(ref rest, out _))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>A peer's result for one requested element.</summary>
/// <param name="Fin">The peer's highest finalised version of the key. Lower versions are obsolete.</param>
/// <param name="Element">The element. Absent if the peer no longer stores it.</param>
public readonly record struct EccPullEntry(EccVersion Fin, EccElement Element)
{
    public static int Bytes(int blobBytes) => 16 + EccElement.HeaderBytes + blobBytes;

    /// <summary>Writes one entry and returns its length.</summary>
    public static int Write(Span<byte> destination, EccVersion fin, in EccElement element,
        ReadOnlySpan<byte> blob)
    {
        var writer = new WireWriter(destination);
        writer.U128(fin.Value);
        EccElement.WriteHeader(
            ref writer, element.Version, element.ValueBytes, element.Checksum, blob.Length);
        writer.Raw(blob);
        return writer.Position;
    }

    /// <summary>Reads the first entry and advances <paramref name="rest"/> past it.</summary>
    public static bool TryRead(ref ReadOnlyMemory<byte> rest, out EccPullEntry entry)
    {
        var reader = new WireReader(rest);
        entry = new EccPullEntry(new EccVersion(reader.U128()), EccElement.Read(ref reader));
        if (reader.Failed || !entry.Fin.IsPlausible || !entry.Element.IsWellFormed())
        {
            return false;
        }

        rest = rest[^reader.Remaining..];
        return true;
    }
}
