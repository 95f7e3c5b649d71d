using System.Buffers.Binary;
using Testbed.Wire;

namespace Testbed.Simulator;

/// <summary>Packs messages into frames in the same way as the production transport.</summary>
internal sealed class FrameBuilder
{
    private readonly List<byte[]> _sealed = [];
    private byte[] _buffer = new byte[512];
    private int _used;

    public Span<byte> Begin(int maxBytes)
    {
        var needed = FrameReader.PrefixBytes + maxBytes;
        if (_used > 0 && _used + needed > Limits.FrameTargetBytes)
        {
            Seal();
        }

        if (_used + needed > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(_used + needed, 2 * _buffer.Length));
        }

        return _buffer.AsSpan(_used + FrameReader.PrefixBytes, maxBytes);
    }

    /// <summary>Completes the current message. A length of 0 discards it.</summary>
    public void End(int writtenBytes)
    {
        if (writtenBytes > 0)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(_buffer.AsSpan(_used), (uint)writtenBytes);
            _used += FrameReader.PrefixBytes + writtenBytes;
        }
    }

    /// <summary>
    /// Returns the frames built since the last call. The caller must clear the list. Each frame is a separate array,
    /// because the receiving protocol code keeps references into it.
    /// </summary>
    public List<byte[]> Take()
    {
        Seal();
        return _sealed;
    }

    private void Seal()
    {
        if (_used > 0)
        {
            _sealed.Add(_buffer.AsSpan(0, _used).ToArray());
            _used = 0;
        }
    }
}
