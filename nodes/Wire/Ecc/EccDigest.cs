namespace Testbed.Wire;

/// <summary>The keys greater than <paramref name="After"/> and less than or equal to <paramref name="Last"/>.</summary>
/// <param name="After">The exclusive lower bound. Empty means unbounded.</param>
/// <param name="Last">The inclusive upper bound. Empty means unbounded.</param>
public readonly record struct EccKeyRange(ReadOnlyMemory<byte> After, ReadOnlyMemory<byte> Last)
{
    internal int WireBytes => 4 + After.Length + Last.Length;

    internal void Write(ref WireWriter writer)
    {
        writer.Short(After.Span);
        writer.Short(Last.Span);
    }

    internal static EccKeyRange Read(ref WireReader reader) =>
        new(reader.Short(Limits.KeyBytes), reader.Short(Limits.KeyBytes));
}

/// <summary>
/// An anti-entropy request with the sender's key count and digest for a key range. The digest covers each key and its
/// highest finalised version.
/// </summary>
/// <param name="ExchangeId">The request id, which the reply echoes.</param>
/// <param name="Count">The number of keys that the sender has in the range.</param>
/// <param name="Sum">An order-independent checksum of the keys and their finalised versions.</param>
public readonly record struct EccDigest(ulong ExchangeId, EccKeyRange Range, uint Count, ulong Sum)
{
    public int MaxBytes => 21 + Range.WireBytes;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.Digest);
        writer.U64(ExchangeId);
        Range.Write(ref writer);
        writer.U32(Count);
        writer.U64(Sum);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccDigest digest)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        digest = new EccDigest(reader.U64(), EccKeyRange.Read(ref reader), reader.U32(), reader.U64());
        return reader.Complete && type == EccTypes.Digest;
    }
}

/// <summary>Encodes a list of keys, each with its highest finalised version.</summary>
public static class EccFinList
{
    public static int Bytes(int keyBytes) => 18 + keyBytes;

    /// <summary>Writes one entry and returns its length.</summary>
    public static int Write(Span<byte> destination, ReadOnlySpan<byte> key, EccVersion fin)
    {
        var writer = new WireWriter(destination);
        writer.Short(key);
        writer.U128(fin.Value);
        return writer.Position;
    }

    /// <summary>Reads the first entry and advances <paramref name="rest"/> past it.</summary>
    public static bool TryRead(ref ReadOnlyMemory<byte> rest, out ReadOnlyMemory<byte> key,
        out EccVersion fin)
    {
        var reader = new WireReader(rest);
        key = reader.Short(Limits.KeyBytes);
        fin = new EccVersion(reader.U128());
        if (reader.Failed || key.IsEmpty || fin.IsNone || !fin.IsPlausible)
        {
            return false;
        }

        rest = rest[^reader.Remaining..];
        return true;
    }

    internal static bool IsWellFormed(ReadOnlyMemory<byte> entries)
    {
        while (!entries.IsEmpty)
        {
            if (!TryRead(ref entries, out _, out _))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>The reply to an <see cref="EccDigest"/>.</summary>
/// <param name="Incarnation">The replying node's incarnation. Data reported by an earlier incarnation may have been
/// lost.</param>
/// <param name="Same">True if the count and sum match, in which case there are no entries.</param>
/// <param name="Last">The last key that the entries cover. Empty if they cover the whole range.</param>
/// <param name="Entries">The replying node's keys and finalised versions (<see cref="EccFinList"/>).</param>
public readonly record struct EccDigestReply(
    ulong ExchangeId, uint Incarnation, bool Same, ReadOnlyMemory<byte> Last, ReadOnlyMemory<byte> Entries)
{
    public int MaxBytes => 20 + Last.Length + Entries.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.DigestReply);
        writer.U64(ExchangeId);
        writer.U32(Incarnation);
        writer.U8(Same ? (byte)1 : (byte)0);
        writer.Short(Last.Span);
        writer.Long(Entries.Span);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccDigestReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reply = new EccDigestReply(reader.U64(), reader.U32(), reader.U8() != 0,
            reader.Short(Limits.KeyBytes), reader.Long(Limits.MessageBytes));
        return reader.Complete && type == EccTypes.DigestReply && EccFinList.IsWellFormed(reply.Entries);
    }
}

/// <summary>Sends a peer the finalised versions that it is missing.</summary>
/// <param name="Incarnation">The sender's incarnation.</param>
/// <param name="Entries">The keys and their finalised versions (<see cref="EccFinList"/>).</param>
public readonly record struct EccDigestPush(uint Incarnation, ReadOnlyMemory<byte> Entries)
{
    public int MaxBytes => 9 + Entries.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(EccTypes.DigestPush);
        writer.U32(Incarnation);
        writer.Long(Entries.Span);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out EccDigestPush push)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        push = new EccDigestPush(reader.U32(), reader.Long(Limits.MessageBytes));
        return reader.Complete && type == EccTypes.DigestPush && EccFinList.IsWellFormed(push.Entries);
    }
}
