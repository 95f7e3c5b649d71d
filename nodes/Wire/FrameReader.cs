using System.Buffers.Binary;

namespace Testbed.Wire;

/// <summary>
/// Iterates over the messages in a frame. A frame is one or more messages, each with a four-byte little-endian length
/// prefix. Concatenated frames therefore form a valid frame, which is how writers batch.
/// </summary>
public ref struct FrameReader(ReadOnlyMemory<byte> frame)
{
    /// <summary>The size of a message's length prefix.</summary>
    public const int PrefixBytes = 4;

    private readonly ReadOnlyMemory<byte> _frame = frame;
    private int _position;

    /// <summary>
    /// Validates a frame. Returns a constant error message, or null if the frame is well formed. It is called before
    /// any message is handled, so a malformed frame has no effect.
    /// </summary>
    public static string? Refusal(ReadOnlySpan<byte> frame)
    {
        if (frame.IsEmpty)
        {
            return "empty frame";
        }

        if (frame.Length > Limits.FrameBytes)
        {
            return "frame exceeds the maximum size";
        }

        while (!frame.IsEmpty)
        {
            if (frame.Length < PrefixBytes)
            {
                return "frame ends inside a length prefix";
            }

            var length = BinaryPrimitives.ReadUInt32LittleEndian(frame);
            frame = frame[PrefixBytes..];
            if (length == 0)
            {
                return "empty message";
            }

            if (length > Limits.MessageBytes)
            {
                return "message exceeds the maximum size";
            }

            if (length > (uint)frame.Length)
            {
                return "frame ends inside a message";
            }

            frame = frame[(int)length..];
        }

        return null;
    }

    /// <summary>
    /// Gets the next message as a slice of the frame. Returns false at the end, or on malformed data in a frame that
    /// was not checked with <see cref="Refusal"/>.
    /// </summary>
    public bool TryNext(out ReadOnlyMemory<byte> message)
    {
        message = default;
        var left = _frame.Length - _position;
        if (left < PrefixBytes)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadUInt32LittleEndian(_frame.Span[_position..]);
        if (length is 0 or > Limits.MessageBytes || length > (uint)(left - PrefixBytes))
        {
            return false;
        }

        message = _frame.Slice(_position + PrefixBytes, (int)length);
        _position += PrefixBytes + (int)length;
        return true;
    }
}

public static class FrameWriter
{
    /// <summary>
    /// Builds a frame with one message. <paramref name="write"/> writes the message and returns its length.
    /// </summary>
    public static ArraySegment<byte> Of(int maxBytes, Func<Span<byte>, int> write)
    {
        var buffer = new byte[FrameReader.PrefixBytes + maxBytes];
        var length = write(buffer.AsSpan(FrameReader.PrefixBytes));
        BinaryPrimitives.WriteInt32LittleEndian(buffer, length);
        return new ArraySegment<byte>(buffer, 0, FrameReader.PrefixBytes + length);
    }
}
