namespace Testbed.Wire;

/// <summary>The message types of the ECC strategy. The type is the first byte of a message.</summary>
public static class EccTypes
{
    public const byte PreWrite = MessageTypes.EccFirst;
    public const byte PreWriteAck = MessageTypes.EccFirst + 1;

    /// <summary>An <see cref="EccFetch"/> that finalises a version.</summary>
    public const byte Finalize = MessageTypes.EccFirst + 2;

    /// <summary>An <see cref="EccFetch"/> that only reads.</summary>
    public const byte Read = MessageTypes.EccFirst + 3;

    public const byte FetchReply = MessageTypes.EccFirst + 4;
    public const byte Scan = MessageTypes.EccFirst + 5;
    public const byte ScanReply = MessageTypes.EccFirst + 6;
    public const byte Retract = MessageTypes.EccFirst + 7;
    public const byte Digest = MessageTypes.EccFirst + 8;
    public const byte DigestReply = MessageTypes.EccFirst + 9;
    public const byte DigestPush = MessageTypes.EccFirst + 10;
    public const byte Register = MessageTypes.EccFirst + 11;
    public const byte RegisterReply = MessageTypes.EccFirst + 12;
    public const byte SlotScan = MessageTypes.EccFirst + 13;
    public const byte SlotScanReply = MessageTypes.EccFirst + 14;
    public const byte Pull = MessageTypes.EccFirst + 15;
    public const byte PullReply = MessageTypes.EccFirst + 16;
    public const byte Refusal = MessageTypes.EccFirst + 17;
    public const byte Reset = MessageTypes.EccFirst + 18;
    public const byte Fence = MessageTypes.EccFirst + 19;
    public const byte FenceReply = MessageTypes.EccFirst + 20;

    /// <summary>
    /// Extracts the key from a pre-write or fetch message without parsing the rest; the key has the same offset in
    /// both. The result is empty for other messages.
    /// </summary>
    public static ReadOnlyMemory<byte> KeyOf(ReadOnlyMemory<byte> message)
    {
        var reader = new WireReader(message);
        if (reader.U8() is not (PreWrite or Finalize or Read))
        {
            return default;
        }

        reader.U64();
        return reader.Short(Limits.KeyBytes);
    }
}
