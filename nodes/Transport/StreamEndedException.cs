using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>The reason a stream ended. The values are gRPC status codes, and both transports use them.</summary>
internal enum StreamEnd : byte
{
    Cancelled = 1,
    Malformed = 3,
    TimedOut = 4,
    NoRoom = 8,

    /// <summary>The node rejected the handshake, so retrying will not help.</summary>
    Refused = 9,
    Unavailable = 14,
}

/// <summary>Thrown when either side ends a stream with a status and a reason.</summary>
internal sealed class StreamEndedException(StreamEnd end, string reason) : Exception(reason)
{
    public StreamEnd End { get; } = end;

    /// <summary>Returns the frame if it consists of complete messages, and throws otherwise.</summary>
    public static ReadOnlyMemory<byte> UnlessWellFormed(ReadOnlyMemory<byte> frame) =>
        FrameReader.Refusal(frame.Span) is { } refusal
            ? throw new StreamEndedException(StreamEnd.Malformed, refusal) : frame;

    public static StreamEndedException NoHandshake() =>
        new(StreamEnd.Malformed, "the first frame is not a handshake");
}
