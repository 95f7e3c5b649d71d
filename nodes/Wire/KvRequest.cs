namespace Testbed.Wire;

/// <summary>
/// A complete operation sent to one node, in either strategy. A Raft leader executes it; an ECC node coordinates it on
/// behalf of a thin client.
/// </summary>
/// <param name="CorrelationId">An id chosen by the sender and echoed in the reply.</param>
/// <param name="Key">The key, of 1 to <see cref="Limits.KeyBytes"/> bytes. For a scan it is the start key and may be
/// empty. Empty when opening a session.</param>
/// <param name="Value">The value for a put or compare-and-set, or the client's eight-byte nonce when opening a session.
/// Empty otherwise.</param>
/// <param name="ScanLimit">The maximum number of keys for a scan, or 0 for other operations.</param>
/// <param name="TimeoutMicros">The client's timeout, after which the node may abandon the request.</param>
public readonly record struct KvRequest(
    ulong CorrelationId, KvKind Kind, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, int ScanLimit,
    uint TimeoutMicros)
{
    /// <summary>
    /// The size of the nonce in an open-session request. The nonce is any value that other clients are unlikely to
    /// choose.
    /// </summary>
    public const int NonceBytes = 8;

    private const int HeadBytes = 24;

    /// <summary>The session and sequence number used to deduplicate a write.</summary>
    public SessionStamp Stamp { get; init; }

    /// <summary>
    /// True if a compare-and-set requires the value <see cref="Expected"/>. False if it requires the key to be absent.
    /// </summary>
    public bool ExpectsValue { get; init; }

    /// <summary>The value that a compare-and-set expects. Empty unless <c>ExpectsValue</c> is true.</summary>
    public ReadOnlyMemory<byte> Expected { get; init; }

    /// <summary>True if the request can modify a key.</summary>
    public bool IsWrite => Kind is KvKind.Put or KvKind.Delete or KvKind.CompareAndSet;

    /// <summary>An upper bound on the bytes that <see cref="Write"/> writes.</summary>
    public int MaxBytes => HeadBytes + SessionStamp.Bytes + Key.Length + Value.Length
        + (Kind == KvKind.CompareAndSet ? 1 + 4 + Expected.Length : 0);

    /// <summary>Writes the message and returns its length.</summary>
    public int Write(Span<byte> destination)
    {
        var writer = new WireWriter(destination);
        writer.U8(MessageTypes.KvRequest);
        writer.U64(CorrelationId);
        writer.U8((byte)((byte)Kind | (Stamp.IsNone ? 0 : SessionStamp.Flag)));
        writer.U32((uint)ScanLimit);
        writer.U32(TimeoutMicros);
        if (!Stamp.IsNone)
        {
            Stamp.Write(ref writer);
        }

        writer.Short(Key.Span);
        writer.Long(Value.Span);
        if (Kind == KvKind.CompareAndSet)
        {
            writer.U8(ExpectsValue ? (byte)1 : (byte)0);
            writer.Long(ExpectsValue ? Expected.Span : default);
        }

        return writer.Position;
    }

    /// <summary>Parses a message. Returns false if it is malformed or exceeds a limit.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> message, out KvRequest request)
    {
        var reader = new WireReader(message);
        var type = reader.U8();
        var correlationId = reader.U64();
        var kind = reader.U8();
        var isStamped = (kind & SessionStamp.Flag) != 0;
        var scanLimit = (int)Math.Min(reader.U32(), int.MaxValue);
        var timeoutMicros = reader.U32();
        var stamp = isStamped ? SessionStamp.Of(reader.U64(), reader.U64(), reader.U16()) : default;
        request = new KvRequest(
            correlationId, (KvKind)(kind & ~SessionStamp.Flag), reader.Short(Limits.KeyBytes),
            reader.Long(Limits.ValueBytes), scanLimit, timeoutMicros)
        {
            Stamp = stamp,
        };
        var isSane = true;
        if (request.Kind == KvKind.CompareAndSet)
        {
            var presence = reader.U8();
            var expected = reader.Long(Limits.ValueBytes - request.Value.Length);
            isSane = presence == 1 || (presence == 0 && expected.IsEmpty);
            request = request with { ExpectsValue = presence == 1, Expected = expected };
        }

        return reader.Complete && isSane && type == MessageTypes.KvRequest && request.IsSane(isStamped);
    }

    private bool IsSane(bool isStamped) => Kind <= KvKind.OpenSession && ScanLimit <= Limits.ScanKeys
        && (!isStamped || (IsWrite && Stamp.IsSane))
        && (Kind == KvKind.OpenSession ? Key.IsEmpty && Value.Length == NonceBytes
            : Kind == KvKind.Scan || !Key.IsEmpty);
}
