namespace Testbed.Wire;

/// <summary>Limits that apply to every stream. If a peer or client exceeds one, only that stream is closed.</summary>
public static class Limits
{
    /// <summary>The maximum key length in bytes. The minimum is 1.</summary>
    public const int KeyBytes = 1024;

    public const int ValueBytes = 16 * 1024 * 1024;

    /// <summary>The maximum message size, which fits the largest value plus a key and headers.</summary>
    public const int MessageBytes = ValueBytes + 64 * 1024;

    /// <summary>The maximum frame size, which fits one message of the maximum size.</summary>
    public const int FrameBytes = MessageBytes + 64;

    /// <summary>
    /// A frame is sent once it reaches this size; a single larger message makes a larger frame.
    /// </summary>
    public const int FrameTargetBytes = 64 * 1024;

    /// <summary>The maximum number of keys that a scan may request.</summary>
    public const int ScanKeys = 10_000;

    /// <summary>
    /// Maximum bytes of keys and values in one scan reply, unless a single entry is larger. This is gRPC's default
    /// receive limit of 4 MiB, minus protobuf overhead.
    /// </summary>
    public const int ScanAnswerBytes = 4 * 1024 * 1024 - 128 * 1024;

    /// <summary>
    /// The size of a session's sliding window. A write is sent only if its sequence number is less than this far ahead
    /// of the oldest unanswered write.
    /// </summary>
    public const int SessionWindow = 16_384;

    /// <summary>
    /// The default limit on the data that a node without state receives, equal for both stores so that their times to
    /// catch up can be compared.
    /// </summary>
    public const long CatchUpBytesPerSecond = 400L * 1024 * 1024;

    public const int Nodes = 32;
}

/// <summary>
/// The message types, stored in the first byte of a message: 1-15 are common, 16-47 are Raft, and 48-95 are ECC.
/// </summary>
public static class MessageTypes
{
    public const byte KvRequest = 1;
    public const byte KvReply = 2;
    public const byte Hello = 3;

    /// <summary>The first message type reserved for Raft (16-47).</summary>
    public const byte RaftFirst = 16;

    /// <summary>The first message type reserved for ECC (48-95).</summary>
    public const byte EccFirst = 48;
}
