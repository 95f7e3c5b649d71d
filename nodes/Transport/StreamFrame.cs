namespace Testbed.Transport;

/// <summary>A segment of a frame, stored in the first <c>Length</c> bytes of a pooled buffer.</summary>
internal readonly record struct FramePart(byte[] Buffer, int Length);

/// <summary>An outgoing frame, made up of buffer segments that each contain complete messages.</summary>
internal sealed class StreamFrame
{
    private readonly List<FramePart> _parts = [];

    public IReadOnlyList<FramePart> Parts => _parts;

    public int Bytes { get; private set; }

    public static StreamFrame Of(byte[] payload)
    {
        var frame = new StreamFrame();
        frame.Add(new FramePart(payload, payload.Length));
        return frame;
    }

    public void Add(FramePart part)
    {
        _parts.Add(part);
        Bytes += part.Length;
    }

    public void CopyTo(Span<byte> buffer)
    {
        foreach (var part in _parts)
        {
            part.Buffer.AsSpan(0, part.Length).CopyTo(buffer);
            buffer = buffer[part.Length..];
        }
    }

    public void ReturnTo(FrameBuffers pool)
    {
        foreach (var part in _parts)
        {
            pool.Return(part.Buffer);
        }

        _parts.Clear();
        Bytes = 0;
    }
}
