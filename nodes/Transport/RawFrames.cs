using System.Buffers.Binary;
using System.Text;
using Testbed.Wire;

namespace Testbed.Transport;

/// <summary>
/// Splits the bytes of a <see cref="RawStream"/> into frames. The reader repeatedly takes all complete frames, reads
/// into <see cref="Free"/>, and reports the number of bytes read.
/// </summary>
internal sealed class RawFrames
{
    /// <summary>The size of each frame's length prefix.</summary>
    public const int LengthBytes = sizeof(int);

    /// <summary>A buffer size that lets a typical frame be read or written in one call.</summary>
    public const int BufferBytes = LengthBytes + Limits.FrameTargetBytes;

    private const int MaxReasonBytes = 64 * 1024;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
    private int _start;
    private int _end;

    // The length prefix of the incomplete frame, or 0 if there is none. The rest of that frame is read directly into
    // its final buffer.
    private int _length;
    private byte[]? _begun;
    private int _begunBytes;
    private bool _isPastHandshake;

    /// <summary>The total and received sizes of the incomplete frame, or zeros if there is none.</summary>
    public (int Bytes, int Came) Unfinished => (Math.Abs(_length), _begunBytes);

    /// <summary>
    /// Returns the buffer for the next read. An incomplete frame's memory is not allocated until this call.
    /// </summary>
    public Memory<byte> Free() => _length == 0 ? _buffer.AsMemory(_end) : Begun().AsMemory(_begunBytes);

    /// <summary>Records that bytes were read into <see cref="Free"/>.</summary>
    public void Came(int bytes)
    {
        if (_begun is null)
        {
            _end += bytes;
        }
        else
        {
            _begunBytes += bytes;
        }
    }

    /// <summary>
    /// Returns all complete frames concatenated into one, or null if there are none. Throws <c>StreamEndedException</c>
    /// if the peer ended the stream with a reason.
    /// </summary>
    public byte[]? Take()
    {
        if (_length == 0)
        {
            if (Joined() is { } whole)
            {
                _isPastHandshake = true;
                return whole;
            }

            Begin();
        }

        if (_length == 0 || _begunBytes < Math.Abs(_length))
        {
            return null;
        }

        var (payload, isReason) = (Begun(), _length < 0);
        Forget();
        _isPastHandshake = true;
        return isReason
            ? throw new StreamEndedException(
                (StreamEnd)payload[0], Encoding.UTF8.GetString(payload.AsSpan(1)))
            : payload;
    }

    /// <summary>Discards the incomplete frame.</summary>
    public void Forget() => (_length, _begun, _begunBytes) = (0, null, 0);

    // Concatenates the complete frames, skipping heartbeats. The first frame, the handshake, is returned on its own.
    private byte[]? Joined()
    {
        var (next, bytes) = (_start, 0);
        while ((_isPastHandshake || bytes == 0) && _end - next >= LengthBytes
            && LengthAt(next) is >= 0 and var length && length <= _end - next - LengthBytes)
        {
            bytes += length;
            next += LengthBytes + length;
        }

        // Allocate an exact-size array, because cores may retain slices of it indefinitely.
        var payload = bytes > 0 ? GC.AllocateUninitializedArray<byte>(bytes) : null;
        for (var copied = 0; copied < bytes;)
        {
            var length = LengthAt(_start);
            _buffer.AsSpan(_start + LengthBytes, length).CopyTo(payload.AsSpan(copied));
            _start += LengthBytes + length;
            copied += length;
        }

        _start = next;
        return payload;
    }

    // Starts a partial frame. Called when the buffer has no complete frame left.
    private void Begin()
    {
        var waiting = _buffer.AsSpan(_start.._end);
        if (waiting.Length < LengthBytes)
        {
            waiting.CopyTo(_buffer);
            (_start, _end) = (0, waiting.Length);
            return;
        }

        _length = LengthAt(_start) is >= -MaxReasonBytes and <= Limits.FrameBytes and var length
            ? length : throw new StreamEndedException(StreamEnd.Malformed, "frame exceeds the maximum size");
        _begunBytes = Math.Min(Math.Abs(_length), waiting.Length - LengthBytes);
    }

    private byte[] Begun()
    {
        if (_begun is null)
        {
            _begun = GC.AllocateUninitializedArray<byte>(Math.Abs(_length));
            _buffer.AsSpan(_start + LengthBytes, _begunBytes).CopyTo(_begun);
            (_start, _end) = (0, 0);
        }

        return _begun;
    }

    private int LengthAt(int place) => BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(place));
}
