using System.Buffers.Binary;

namespace Testbed.Wire;

public enum RaftEntryKind : byte
{
    /// <summary>
    /// The no-op that a new leader appends, which lets it commit entries from earlier terms (section 8).
    /// </summary>
    Nothing = 0,

    Put = 1,
    Delete = 2,

    /// <summary>A membership change. The codec treats the entry's value as opaque bytes.</summary>
    Configuration = 3,

    /// <summary>Sets a key only if it has the expected value, or is absent as expected.</summary>
    CompareAndSet = 4,

    /// <summary>Opens a session (thesis, 6.3). The value is the client's eight-byte nonce.</summary>
    OpenSession = 5,
}

/// <summary>The content of a log entry, without its index and term.</summary>
public readonly ref struct RaftCommand
{
    public required RaftEntryKind Kind { get; init; }

    /// <summary>The session id and sequence number of a write. A write without them is not deduplicated.</summary>
    public SessionStamp Stamp { get; init; }

    /// <summary>The key of a write; empty otherwise.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The value to write, an encoded configuration change, or a session nonce. Empty otherwise.</summary>
    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>True if a compare-and-set requires the key to exist.</summary>
    public bool ExpectsValue { get; init; }

    /// <summary>The value that a compare-and-set expects. Empty unless <c>ExpectsValue</c> is true.</summary>
    public ReadOnlySpan<byte> Expected { get; init; }
}

/// <summary>
/// A view of an encoded log entry. The encoding is the same in memory, on disk and in append messages.
/// </summary>
public readonly ref struct RaftEntryView
{
    public required int Bytes { get; init; }

    /// <summary>The entry's one-based log index.</summary>
    public required ulong Index { get; init; }

    public required ulong Term { get; init; }
    public required RaftCommand Command { get; init; }

    public RaftEntryKind Kind => Command.Kind;

    /// <summary>The key of a write; empty otherwise.</summary>
    public ReadOnlySpan<byte> Key => Command.Key;

    /// <summary>The value to write, an encoded configuration change, or a session nonce. Empty otherwise.</summary>
    public ReadOnlySpan<byte> Value => Command.Value;
}

/// <summary>
/// Encodes and decodes log entries. An entry starts with its total length (4 bytes), index (8), term (8) and kind (1).
/// If the kind's high bit is set, a stamp follows: session (8), sequence number (8) and distance to the first
/// unanswered write (2). A write then has its key, with a two-byte length prefix. A compare-and-set adds either the
/// byte 0, or the byte 1 and the expected value with a four-byte length prefix. The rest is the value. Each entry is
/// encoded once, by the leader that creates it.
/// </summary>
public static class RaftEntryCodec
{
    /// <summary>The largest valid index or term, chosen to leave a wide margin against overflow.</summary>
    public const ulong Largest = 1UL << 62;

    public const int ConfigurationBytes = 64 * 1024;

    private const int HeadBytes = 21;

    public static int Bytes(in RaftCommand command) =>
        HeadBytes + (command.Stamp.IsNone ? 0 : SessionStamp.Bytes)
        + (HasKey(command.Kind) ? 2 + command.Key.Length : 0)
        + (command.Kind != RaftEntryKind.CompareAndSet
            ? 0 : command.ExpectsValue ? 5 + command.Expected.Length : 1)
        + command.Value.Length;

    /// <summary>
    /// Writes an entry. The destination must have exactly the size returned by <see cref="Bytes"/>.
    /// </summary>
    public static void Write(Span<byte> destination, ulong index, ulong term, in RaftCommand command)
    {
        var writer = new WireWriter(destination);
        writer.U32((uint)destination.Length);
        writer.U64(index);
        writer.U64(term);
        writer.U8((byte)((byte)command.Kind | (command.Stamp.IsNone ? 0 : SessionStamp.Flag)));
        if (!command.Stamp.IsNone)
        {
            command.Stamp.Write(ref writer);
        }

        if (HasKey(command.Kind))
        {
            writer.Short(command.Key);
        }

        if (command.Kind == RaftEntryKind.CompareAndSet)
        {
            writer.U8(command.ExpectsValue ? (byte)1 : (byte)0);
            if (command.ExpectsValue)
            {
                writer.Long(command.Expected);
            }
        }

        writer.Raw(command.Value);
    }

    /// <summary>Parses the first entry in the buffer. Returns false if it is malformed or exceeds a limit.</summary>
    public static bool TryRead(ReadOnlySpan<byte> source, out RaftEntryView entry)
    {
        entry = default;
        if (source.Length < HeadBytes)
        {
            return false;
        }

        var bytes = BinaryPrimitives.ReadUInt32LittleEndian(source);
        var index = BinaryPrimitives.ReadUInt64LittleEndian(source[4..]);
        var term = BinaryPrimitives.ReadUInt64LittleEndian(source[12..]);
        if (bytes < HeadBytes || bytes > (uint)source.Length
            || index is 0 or > Largest || term is 0 or > Largest
            || !TryRead(source[20], source[HeadBytes..(int)bytes], out var command))
        {
            return false;
        }

        entry = new RaftEntryView { Bytes = (int)bytes, Index = index, Term = term, Command = command };
        return true;
    }

    /// <summary>
    /// Returns true if the buffer holds complete entries with consecutive indexes after <c>previousIndex</c>, whose
    /// terms never decrease and never exceed the sender's term.
    /// </summary>
    public static bool IsRun(
        ReadOnlySpan<byte> entries, ulong previousIndex, ulong previousTerm, ulong senderTerm)
    {
        while (!entries.IsEmpty)
        {
            if (!TryRead(entries, out var entry) || entry.Index != previousIndex + 1
                || entry.Term < previousTerm
                || entry.Term > senderTerm)
            {
                return false;
            }

            previousIndex = entry.Index;
            previousTerm = entry.Term;
            entries = entries[entry.Bytes..];
        }

        return true;
    }

    private static bool TryRead(byte kindAndFlag, ReadOnlySpan<byte> body, out RaftCommand command)
    {
        var kind = (RaftEntryKind)(kindAndFlag & ~SessionStamp.Flag);
        command = new RaftCommand { Kind = kind };
        SessionStamp stamp = default;
        if ((kindAndFlag & SessionStamp.Flag) != 0)
        {
            if (body.Length < SessionStamp.Bytes || !HasKey(kind))
            {
                return false;
            }

            stamp = SessionStamp.Of(
                BinaryPrimitives.ReadUInt64LittleEndian(body),
                BinaryPrimitives.ReadUInt64LittleEndian(body[8..]),
                BinaryPrimitives.ReadUInt16LittleEndian(body[16..]));
            body = body[SessionStamp.Bytes..];
            if (!stamp.IsSane)
            {
                return false;
            }
        }

        var key = default(ReadOnlySpan<byte>);
        if (HasKey(kind))
        {
            var keyBytes = body.Length < 2 ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(body);
            if (keyBytes is 0 or > Limits.KeyBytes || keyBytes > body.Length - 2)
            {
                return false;
            }

            key = body.Slice(2, keyBytes);
            body = body[(2 + keyBytes)..];
        }

        var expected = default(ReadOnlySpan<byte>);
        var expectsValue = false;
        if (kind == RaftEntryKind.CompareAndSet
            && !TryTakeExpected(body, out expectsValue, out expected, out body))
        {
            return false;
        }

        command = new RaftCommand
        {
            Kind = kind, Stamp = stamp, Key = key, Value = body, ExpectsValue = expectsValue,
            Expected = expected,
        };
        return kind <= RaftEntryKind.OpenSession && body.Length <= MaxValueBytes(kind) - expected.Length
            && (kind != RaftEntryKind.OpenSession || body.Length == KvRequest.NonceBytes);
    }

    private static bool TryTakeExpected(
        ReadOnlySpan<byte> body, out bool expectsValue, out ReadOnlySpan<byte> expected,
        out ReadOnlySpan<byte> value)
    {
        expectsValue = false;
        expected = default;
        value = default;
        if (body.IsEmpty || body[0] > 1)
        {
            return false;
        }

        expectsValue = body[0] == 1;
        value = body[1..];
        if (!expectsValue)
        {
            return true;
        }

        var bytes = value.Length < 4 ? uint.MaxValue : BinaryPrimitives.ReadUInt32LittleEndian(value);
        if (bytes > Limits.ValueBytes || bytes > value.Length - 4)
        {
            return false;
        }

        expected = value.Slice(4, (int)bytes);
        value = value[(4 + (int)bytes)..];
        return true;
    }

    private static bool HasKey(RaftEntryKind kind) =>
        kind is RaftEntryKind.Put or RaftEntryKind.Delete or RaftEntryKind.CompareAndSet;

    private static int MaxValueBytes(RaftEntryKind kind) => kind switch
    {
        RaftEntryKind.Put or RaftEntryKind.CompareAndSet => Limits.ValueBytes,
        RaftEntryKind.Configuration => ConfigurationBytes,
        RaftEntryKind.OpenSession => KvRequest.NonceBytes,
        _ => 0,
    };
}
