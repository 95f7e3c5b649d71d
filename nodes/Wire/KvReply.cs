using System.Text;
using Testbed.Operations;

namespace Testbed.Wire;

/// <summary>The status of a reply to a <see cref="KvRequest"/>.</summary>
public enum KvStatus : byte
{
    Ok = 0,
    NotFound = 1,

    /// <summary>
    /// Rejected without effect because this node is not the leader. <see cref="KvReply.LeaderHint"/> may name the
    /// leader.
    /// </summary>
    NotLeader = 2,

    /// <summary>Rejected without effect because a limit was reached. The client should retry later.</summary>
    Busy = 3,

    /// <summary>Rejected permanently and without effect, because the request cannot be executed.</summary>
    Rejected = 4,

    /// <summary>
    /// The outcome is unknown, because leadership was lost after the append or the coordinator timed out.
    /// </summary>
    Unknown = 5,

    /// <summary>A compare-and-set found a value other than the expected one, and had no effect.</summary>
    PreconditionFailed = 6,

    /// <summary>
    /// This attempt had no effect because the write's session is unknown or was evicted. An earlier attempt may have
    /// been applied.
    /// </summary>
    SessionExpired = 7,

    /// <summary>
    /// The scan reply filled up before reaching the key limit, and more keys follow. It contains at least one entry.
    /// </summary>
    More = 8,
}

/// <summary>The reply to a <see cref="KvRequest"/>.</summary>
/// <param name="CorrelationId">The id of the request.</param>
/// <param name="LeaderHint">The index of the presumed leader, or 255 if it is unknown.</param>
/// <param name="Value">The value for a get, the eight-byte id of a new session, or an optional text reason for Rejected
/// or Busy. Empty otherwise.</param>
/// <param name="Entries">The scan results, encoded by <see cref="KvEntryCodec"/>. Empty for other operations.</param>
public readonly record struct KvReply(
    ulong CorrelationId, KvStatus Status, byte LeaderHint, ReadOnlyMemory<byte> Value,
    ReadOnlyMemory<byte> Entries)
{
    /// <summary>
    /// The error message for a write to a full store. The sizes in the text assume the default capacity.
    /// </summary>
    public const string StoreFull =
        "FULL: a node's store holds 32 GiB and takes writes up to 30; delete keys to make room";

    /// <summary>The error message for a request that an overloaded node has rejected.</summary>
    public const string NodeBusy = "the node is busy";

    private static readonly byte[] s_storeFull = Encoding.ASCII.GetBytes(StoreFull);

    /// <summary>No leader is known.</summary>
    public const byte NoLeader = 255;

    public const int HeaderBytes = 19;

    /// <summary>A reply without value or entries.</summary>
    public static KvReply Plain(ulong correlationId, KvStatus status, byte leaderHint = NoLeader) =>
        new(correlationId, status, leaderHint, default, default);

    /// <summary>Rejects a write because a store is full.</summary>
    public static KvReply Full(ulong correlationId, byte leaderHint = NoLeader) =>
        new(correlationId, KvStatus.Rejected, leaderHint, s_storeFull, default);

    /// <summary>Rejects a request because too many are waiting. Unlike other refusals, it names no leader.</summary>
    public static KvReply Overloaded(ulong correlationId) => Plain(correlationId, KvStatus.Busy);

    public bool IsOverloaded => this is { Status: KvStatus.Busy, LeaderHint: NoLeader, Value.IsEmpty: true };

    public bool IsFull => Status == KvStatus.Rejected && Value.Span.SequenceEqual(s_storeFull);

    public int MaxBytes => HeaderBytes + Value.Length + Entries.Length;

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination) =>
        Write(destination, CorrelationId, Status, LeaderHint, Value.Span, Entries.Span);

    /// <summary>Writes a reply, copying the value directly from the store, and returns its length.</summary>
    public static int Write(Span<byte> destination, ulong correlationId, KvStatus status, byte leaderHint,
        ReadOnlySpan<byte> value, ReadOnlySpan<byte> entries)
    {
        var writer = new WireWriter(destination);
        writer.U8(MessageTypes.KvReply);
        writer.U64(correlationId);
        writer.U8((byte)status);
        writer.U8(leaderHint);
        writer.Long(value);
        writer.Long(entries);
        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed or exceeds a limit.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out KvReply reply)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        reply = new KvReply(reader.U64(), (KvStatus)reader.U8(), reader.U8(), default, default);
        reply = reply with { Value = reader.Long(Limits.ValueBytes),
            Entries = reader.Long(Limits.MessageBytes) };
        return reader.Complete && type == MessageTypes.KvReply && reply.Status <= KvStatus.More;
    }
}

/// <summary>
/// Encodes the entries of a scan. Each key has a two-byte length prefix, and each value a four-byte one.
/// </summary>
public static class KvEntryCodec
{
    public static int Bytes(int keyBytes, int valueBytes) => 6 + keyBytes + valueBytes;

    /// <summary>
    /// Parses all entries. Returns null if they are malformed or exceed <see cref="Limits.ScanKeys"/>.
    /// </summary>
    public static IReadOnlyList<KvEntry>? TryRead(ReadOnlyMemory<byte> entries)
    {
        var reader = new WireReader(entries);
        var list = new List<KvEntry>();
        while (!reader.Failed && reader.Remaining > 0 && list.Count <= Limits.ScanKeys)
        {
            list.Add(new KvEntry(reader.Short(Limits.KeyBytes), reader.Long(Limits.ValueBytes)));
        }

        return reader.Complete ? list : null;
    }
}
