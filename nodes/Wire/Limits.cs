namespace Testbed.Wire;

/// <summary>Limits that apply to every stream. If a peer or client exceeds one, only that stream is closed.</summary>
public static class Limits
{
    /// <summary>Longest key in bytes; the shortest is 1.</summary>
    public const int KeyBytes = 1024;

    public const int ValueBytes = 16 * 1024 * 1024;

    /// <summary>Largest message: one value, one key and room for headers.</summary>
    public const int MessageBytes = ValueBytes + 64 * 1024;

    /// <summary>Largest frame: one message of the largest size.</summary>
    public const int FrameBytes = MessageBytes + 64;

    /// <summary>
    /// A frame is sent once it reaches this size; a single larger message makes a larger frame.
    /// </summary>
    public const int FrameTargetBytes = 64 * 1024;

    /// <summary>Maximum keys one scan may ask for.</summary>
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

    /// <summary>First type of the Raft range (16-47).</summary>
    public const byte RaftFirst = 16;

    /// <summary>First type of the ECC range (48-95).</summary>
    public const byte EccFirst = 48;
}
